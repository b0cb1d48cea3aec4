package io.milena.link.copy;

import io.milena.link.CommittedRecords;
import io.milena.link.NotReadyException;
import io.milena.link.RangeChecksums;
import io.milena.link.ReturnPlan;
import io.milena.link.client.Brokers;
import io.milena.link.client.LogBound;
import io.milena.replication.Replica;
import io.milena.storage.batch.Fillers;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Writes the committed records of promoted partitions back to one broker of the source.
 *
 * <p>Kafka has no conditional append, so each round starts from the broker's log end offset.
 * Sequence numbers keep a delayed batch of an earlier attempt from being written twice. Markers
 * have none, so a writer waits for such requests before it starts, and verifies the offset of each
 * batch.
 */
final class ReturnWriter extends BrokerTransfer {

  private static final long IDLE_MS = 50;
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long END_CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int TIMEOUT_MS = 20_000;

  /** The end of the broker's log, and the sequence number that continues it. */
  private record Position(long offset, int sequence) {}

  private record Planned(LedPartition partition, ReturnPlan plan, long stableOffset) {}

  /** The positions that are certain. A partition has none while it has writes outstanding. */
  private final Map<Replica, Position> positions = new HashMap<>();

  /** The monotonic time since which the position of each other partition has been unknown. */
  private final Map<Replica, Long> unknownSince = new HashMap<>();

  private long endsCheckedNanos = nowNanos();

  ReturnWriter(LinkCopier copier, Node broker) {
    super(copier, broker);
  }

  @Override
  long transfer(List<LedPartition> partitions, long bytesMax) {
    Set<Replica> current =
        partitions.stream().map(LedPartition::replica).collect(Collectors.toSet());
    positions.keySet().retainAll(current);
    unknownSince.keySet().retainAll(current);
    checkEnds();
    long startMs = local.nowMs();
    Map<TopicPartition, Planned> round = new LinkedHashMap<>();
    for (LedPartition partition : partitions) {
      attempt(
          partition,
          () -> plan(partition, startMs).ifPresent(planned -> round.put(partition.id(), planned)));
      if ((long) round.size() * ReturnPlan.BYTES_MAX >= bytesMax) {
        continueAfter(partition);
        break;
      }
    }
    if (round.isEmpty()) {
      return IDLE_MS;
    }
    Map<TopicPartition, Long> ends =
        LogBound.END.read(source(), Map.of(broker.id(), List.copyOf(round.keySet())));
    round
        .values()
        .removeIf(each ->
            each.plan().writes().getFirst().offset()
                != ends.getOrDefault(each.partition().id(), -1L));
    while (!round.isEmpty()) {
      round.values().removeIf(each -> !isCurrent(each.partition()));
      writeBatches(round);
      writeMarkers(round);
      for (Planned each : List.copyOf(round.values())) {
        each.plan().writes().removeFirst();
        if (each.plan().writes().isEmpty()) {
          round.remove(each.partition().id());
          positions.put(
              each.partition().replica(),
              new Position(each.plan().endOffset(), each.plan().endSequence()));
          each.partition()
              .progress()
              .onCopied(each.plan().endOffset(), each.stableOffset(), startMs, -1);
        }
      }
    }
    return 0;
  }

  /** Notices another producer's writes to the source even while there is nothing to write back. */
  private void checkEnds() {
    if (positions.isEmpty() || nowNanos() - endsCheckedNanos < END_CHECK_NANOS) {
      return;
    }
    endsCheckedNanos = nowNanos();
    Map<TopicPartition, Long> ends =
        LogBound.END.read(
            source(),
            Map.of(broker.id(), positions.keySet().stream().map(Replica::partition).toList()));
    positions
        .entrySet()
        .removeIf(
            each -> each.getValue().offset() != ends.getOrDefault(each.getKey().partition(), -1L));
  }

  private Optional<Planned> plan(LedPartition partition, long startMs) {
    Replica replica = partition.replica();
    Position position = positions.get(replica);
    if (position == null) {
      if (nowNanos() - unknownSince.computeIfAbsent(replica, _ -> nowNanos()) < SETTLE_NANOS) {
        return Optional.empty();
      }
      position = locate(partition);
      unknownSince.remove(replica);
      positions.put(replica, position);
    }
    long stableOffset = replica.view().lastStableOffset();
    if (position.offset() >= stableOffset) {
      partition.progress().onCopied(position.offset(), stableOffset, startMs, -1);
      return Optional.empty();
    }
    partition.progress().onOriginalEnd(stableOffset);
    PartitionData records = readLocal(partition, position.offset());
    if (position.offset() < replica.view().log().compaction().purgedOffset()) {
      throw stopTopic(
          partition, "compaction may have removed tombstones before they were written back");
    }
    ReturnPlan plan =
        new ReturnPlan(
            records, position.offset(), position.sequence(), partition.config().maxMessageBytes());
    if (plan.writes().isEmpty()) {
      return Optional.empty();
    }
    positions.remove(replica);
    return Optional.of(new Planned(partition, plan, stableOffset));
  }

  private PartitionData readLocal(LedPartition partition, long offset) {
    long start = partition.logStartOffset();
    if (offset >= start) {
      return local.fetch(
          local.node().nodeId(),
          partition.id(),
          offset,
          ReturnPlan.BYTES_MAX,
          IsolationLevel.READ_COMMITTED);
    }
    // Deleted records become markers. Kafka Streams deletes records as soon as it has read them.
    return new PartitionData().setRecords(Fillers.of(offset, start, 0).getFirst());
  }

  /** Finds the end of the broker's log, and verifies that a link has written its last batch. */
  private Position locate(LedPartition partition) {
    // A batch that arrives between these requests must not make the offset stale.
    int sequence = nextSequence(partition.id());
    long end = LogBound.END.read(source(), broker.id(), partition.id());
    long switchOffset = partition.topic().mirror().switchOffset(partition.id().partition());
    if (end < switchOffset
        || end > partition.replica().view().log().logEndOffset()
        || (end > switchOffset
            && end > LogBound.START.read(source(), broker.id(), partition.id())
            && !isWrittenByLink(partition, end - 1))) {
      throw stopTopic(
          partition,
          "the source has other records than this cluster: it ends at offset %d, and the topic was promoted at %d"
              .formatted(end, switchOffset));
    }
    return new Position(end, sequence);
  }

  private boolean isWrittenByLink(LedPartition partition, long offset) {
    PartitionData theirs =
        source().fetch(broker.id(), partition.id(), offset, 1, IsolationLevel.READ_UNCOMMITTED);
    RecordBatch batch = CommittedRecords.recordsOf(theirs).firstBatch();
    if (batch != null && batch.producerId() < ReturnPlan.RECORD_PRODUCER_ID) {
      return false;
    }
    RangeChecksums own =
        RangeChecksums.of(
            readLocal(partition, offset), offset, RangeChecksums.Scope.COMMITTED_RECORDS);
    if (batch == null || own.endOffset() == offset) {
      throw new NotReadyException("the end of " + partition.id() + " is not committed yet");
    }
    boolean isRemovedHere =
        !own.byOffset().containsKey(offset)
            && (partition.config().compact() || offset < partition.logStartOffset());
    return own.compare(
                RangeChecksums.of(theirs, offset, RangeChecksums.Scope.COMMITTED_RECORDS),
                offset + 1,
                isRemovedHere)
            .firstDifference()
        < 0;
  }

  private int nextSequence(TopicPartition partition) {
    DescribeProducersRequestData request = new DescribeProducersRequestData();
    request
        .topics()
        .add(
            new DescribeProducersRequestData.TopicRequest()
                .setName(partition.topic())
                .setPartitionIndexes(List.of(partition.partition())));
    var result =
        source()
            .call(broker.id(), request, 0, DescribeProducersResponseData.class)
            .topics()
            .getFirst()
            .partitions()
            .getFirst();
    Brokers.check(result.errorCode(), "describe the producers of " + partition);
    return result.activeProducers().stream()
        .filter(producer -> producer.producerId() == ReturnPlan.RECORD_PRODUCER_ID)
        .mapToInt(producer -> DefaultRecordBatch.incrementSequence(producer.lastSequence(), 1))
        .findFirst()
        .orElse(0);
  }

  /** Sends the first write of each plan if it is a batch, and removes the plans that fail. */
  private void writeBatches(Map<TopicPartition, Planned> round) {
    ProduceRequestData request =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs(TIMEOUT_MS);
    Map<String, TopicProduceData> topics = new HashMap<>();
    round.forEach((id, planned) -> {
      MemoryRecords batch = planned.plan().writes().getFirst().batch();
      if (batch != null) {
        copier.throttle.record(batch.sizeInBytes(), nowNanos());
        topics
            .computeIfAbsent(id.topic(), name -> new TopicProduceData().setName(name))
            .partitionData()
            .add(new PartitionProduceData().setIndex(id.partition()).setRecords(batch));
      }
    });
    if (!request.topicData().addAll(topics.values())) {
      return;
    }
    for (var topic :
        source().call(broker.id(), request, 9, ProduceResponseData.class).responses()) {
      for (var result : topic.partitionResponses()) {
        check(
            round,
            new TopicPartition(topic.name(), result.index()),
            planned -> {
              checkWrite(result.errorCode(), "records");
              long expected = planned.plan().writes().getFirst().offset();
              if (result.baseOffset() > expected) {
                throw stopTopic(
                    planned.partition(),
                    "the source stored the record of offset %d at offset %d, because something else has written to it"
                        .formatted(expected, result.baseOffset()));
              }
              if (result.baseOffset() < expected) {
                throw new NotReadyException(
                    "the source has received a batch of an earlier attempt");
              }
            });
      }
    }
  }

  /**
   * Sends the first write of each plan if it consists of markers, and removes the plans that fail.
   */
  private void writeMarkers(Map<TopicPartition, Planned> round) {
    WriteTxnMarkersRequestData request = new WriteTxnMarkersRequestData();
    Map<TopicPartition, Long> expectedEnds = new HashMap<>();
    round.forEach((id, planned) -> {
      ReturnPlan.Write write = planned.plan().writes().getFirst();
      if (write.batch() == null) {
        WritableTxnMarker marker =
            new WritableTxnMarker()
                .setProducerId(ReturnPlan.MARKER_PRODUCER_ID)
                .setTopics(
                    List.of(
                        new WritableTxnMarkerTopic()
                            .setName(id.topic())
                            .setPartitionIndexes(List.of(id.partition()))));
        request.markers().addAll(Collections.nCopies(write.count(), marker));
        expectedEnds.put(id, write.offset() + write.count());
      }
    });
    if (expectedEnds.isEmpty()) {
      return;
    }
    for (var marker :
        source().call(broker.id(), request, 1, WriteTxnMarkersResponseData.class).markers()) {
      for (var topic : marker.topics()) {
        for (var result : topic.partitions()) {
          check(
              round,
              new TopicPartition(topic.name(), result.partitionIndex()),
              _ -> checkWrite(result.errorCode(), "transaction markers"));
        }
      }
    }
    // Kafka returns only one result for all markers of a producer, and no offsets.
    Map<TopicPartition, Long> ends =
        LogBound.END.read(source(), Map.of(broker.id(), List.copyOf(expectedEnds.keySet())));
    round.keySet().removeIf(id -> !Objects.equals(ends.get(id), expectedEnds.get(id)));
  }

  private void check(
      Map<TopicPartition, Planned> round, TopicPartition id, Consumer<Planned> check) {
    Planned planned = round.get(id);
    if (planned != null && !attempt(planned.partition(), () -> check.accept(planned))) {
      round.remove(id);
    }
  }

  private static void checkWrite(short errorCode, String content) {
    String condition =
        switch (Errors.forCode(errorCode)) {
          case INVALID_TIMESTAMP -> " until you raise the topic's message.timestamp.*.max.ms there";
          case MESSAGE_TOO_LARGE -> " until you raise the topic's max.message.bytes there";
          case RECORD_LIST_TOO_LARGE -> " until you raise the topic's segment.bytes there";
          case INVALID_RECORD -> " until the topic has the same cleanup.policy there";
          case TOPIC_AUTHORIZATION_FAILED ->
              " until the link's user has WRITE; then repeat 'link reverse'";
          case CLUSTER_AUTHORIZATION_FAILED -> " until the link's user has CLUSTER_ACTION";
          default -> "";
        };
    Brokers.check(errorCode, "write " + content + " to the source" + condition);
  }
}
