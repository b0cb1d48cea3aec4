package io.milena.http.produce;

import io.milena.common.Clock;
import io.milena.common.notation.NewRecord;
import io.milena.common.protocol.KeyedLists;
import io.milena.http.Exchange;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.metadata.image.TopicImage;
import io.milena.security.quota.QuotaType;
import io.milena.storage.batch.BatchLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Produces the records of HTTP clients. It batches them by partition and sends them to the
 * partition leaders with {@code acks=all}. During a leader change it retries like an idempotent
 * producer, so each record is appended once.
 */
public final class RecordProducer {

  /** The last Produce version that identifies topics by name instead of ID. */
  private static final short VERSION = 12;

  private static final short ACKS_ALL = -1;
  private static final int TIMEOUT_MS = 30_000;

  /** How long a batch is retried while its partition has no leader. */
  private static final Duration RETRY = Duration.ofSeconds(30);

  private static final Duration PAUSE = Duration.ofMillis(50);

  /**
   * The size at which a new batch starts, so that many small records never form an oversized one.
   */
  private static final int BATCH_BYTES = 512 * 1024;

  private final KafkaApis apis;
  private final Lanes lanes;
  private final Clock clock;
  private final AtomicInteger nextPartition;

  public RecordProducer(HttpNode node, KafkaApis apis) {
    this(apis, new ProducerLanes(apis), node.clock(), new AtomicInteger());
  }

  private RecordProducer(KafkaApis apis, Lanes lanes, Clock clock, AtomicInteger nextPartition) {
    this.apis = apis;
    this.lanes = lanes;
    this.clock = clock;
    this.nextPartition = nextPartition;
  }

  /** Returns a producer that uses the permissions of the request's client. */
  public RecordProducer of(Exchange exchange) {
    return new RecordProducer(exchange.apis(), lanes, clock, nextPartition);
  }

  /** Returns a producer for the records of one transaction. */
  RecordProducer within(TransactionLanes transaction) {
    return new RecordProducer(apis, transaction, clock, nextPartition);
  }

  /** The batches of one partition, each a list of record indexes. */
  private static final class PartitionBatches {
    final List<List<Integer>> batches = new ArrayList<>();
    int bytes = BATCH_BYTES;

    void add(int index, int sizeBytes) {
      if (bytes + sizeBytes > BATCH_BYTES) {
        batches.add(new ArrayList<>());
        bytes = 0;
      }
      bytes += sizeBytes;
      batches.getLast().add(index);
    }
  }

  /**
   * Produces records, preserving their order within each partition.
   *
   * @return the result of each record, in input order; the stage never fails
   */
  public CompletionStage<List<ProduceResult>> produce(TopicImage topic, List<NewRecord> records) {
    ProduceResult[] outcomes = new ProduceResult[records.size()];
    int partitions = topic.partitions().size();
    int any = Math.floorMod(nextPartition.getAndIncrement(), partitions);
    Map<Integer, PartitionBatches> lots = new TreeMap<>();
    long allBytes = 0;
    for (int i = 0; i < records.size(); i++) {
      NewRecord record = records.get(i);
      int partition = partition(record, partitions, any);
      if (partition < 0 || partition >= partitions) {
        outcomes[i] =
            ProduceResult.rejected(
                partition,
                Errors.UNKNOWN_TOPIC_OR_PARTITION,
                "Partition not found: there are partitions 0 to " + (partitions - 1));
      } else {
        int sizeBytes = record.sizeBytes();
        lots.computeIfAbsent(partition, _ -> new PartitionBatches()).add(i, sizeBytes);
        allBytes += sizeBytes;
      }
    }
    apis.count(QuotaType.PRODUCER_BYTE_RATE, allBytes);
    return sendFrom(0, topic, records, lots, outcomes).thenApply(_ -> Arrays.asList(outcomes));
  }

  /** Sends the rounds sequentially, so that no batch overtakes an unacknowledged one. */
  private CompletionStage<Void> sendFrom(
      int round,
      TopicImage topic,
      List<NewRecord> records,
      Map<Integer, PartitionBatches> lots,
      ProduceResult[] outcomes) {
    for (PartitionBatches lot : lots.values()) {
      if (round < lot.batches.size()) {
        return send(topic, records, lots, round, outcomes)
            .thenCompose(_ -> sendFrom(round + 1, topic, records, lots, outcomes));
      }
    }
    return CompletableFuture.completedFuture(null);
  }

  private static int partition(NewRecord record, int partitions, int any) {
    if (record.partition() != null) {
      return record.partition();
    }
    return record.key() == null
        ? any
        : BuiltInPartitioner.partitionForKey(Utils.toArray(record.key()), partitions);
  }

  /** An in-flight batch for one partition. */
  private static final class InFlightBatch {
    final List<Integer> indexes;
    final Lanes.Lane lane;
    final MemoryRecords batch;
    PartitionProduceResponse response;

    InFlightBatch(
        List<Integer> indexes,
        Lanes.Lane lane,
        MemoryRecords batch,
        PartitionProduceResponse response) {
      this.indexes = indexes;
      this.lane = lane;
      this.batch = batch;
      this.response = response;
    }
  }

  /** Sends the batches of one round, at most one of each partition. */
  private CompletionStage<Void> send(
      TopicImage topic,
      List<NewRecord> records,
      Map<Integer, PartitionBatches> lots,
      int round,
      ProduceResult[] outcomes) {
    long now = clock.wallClockMs();
    Map<Integer, InFlightBatch> pendingSends = new TreeMap<>();
    CompletionStage<?> prepared = CompletableFuture.completedFuture(null);
    for (Map.Entry<Integer, PartitionBatches> each : lots.entrySet()) {
      if (round < each.getValue().batches.size()) {
        int partition = each.getKey();
        List<Integer> indexes = each.getValue().batches.get(round);
        prepared =
            prepared.thenCombine(
                lanes.take(new Lanes.PartitionKey(topic.id(), partition)),
                (_, lane) ->
                    pendingSends.put(partition, sending(partition, indexes, lane, records, now)));
      }
    }
    long deadlineNanos = clock.monotonicNanos() + RETRY.toNanos();
    return prepared
        .thenCompose(_ -> send(topic.name(), pendingSends, deadlineNanos))
        .handle((_, failure) -> {
          lots.forEach((partition, lot) -> {
            if (round < lot.batches.size()) {
              InFlightBatch sent = pendingSends.get(partition);
              PartitionProduceResponse response =
                  sent == null || failure != null ? failed(partition, failure) : sent.response;
              List<Integer> batch = lot.batches.get(round);
              fill(batch, records, now, response, outcomes);
              lot.batches.addAll(round + 1, RejectedBatch.others(batch, response));
              if (sent != null) {
                settle(sent);
              }
            }
          });
          return null;
        });
  }

  private InFlightBatch sending(
      int partition, List<Integer> indexes, Lanes.Lane lane, List<NewRecord> records, long now) {
    SimpleRecord[] batch = new SimpleRecord[indexes.size()];
    Arrays.setAll(batch, i -> simple(records.get(indexes.get(i)), now));
    return new InFlightBatch(
        indexes,
        lane,
        lanes.transactionalId() == null
            ? MemoryRecords.withIdempotentRecords(
                Compression.NONE, lane.producerId, lane.producerEpoch, lane.sequence, batch)
            : MemoryRecords.withTransactionalRecords(
                Compression.NONE, lane.producerId, lane.producerEpoch, lane.sequence, batch),
        failed(partition, Errors.LEADER_NOT_AVAILABLE.exception()));
  }

  /** Releases the lane if its next sequence number is certain, and otherwise discards it. */
  private void settle(InFlightBatch sent) {
    switch (Errors.forCode(sent.response.errorCode())) {
      case NONE -> {
        sent.lane.sequence =
            DefaultRecordBatch.incrementSequence(sent.lane.sequence, sent.indexes.size());
        lanes.release(sent.lane);
      }
      // These batches were rejected for their content, before anything was appended.
      case MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, INVALID_RECORD, INVALID_TIMESTAMP ->
          lanes.release(sent.lane);
      default -> {}
    }
  }

  /** Sends each batch to its partition's leader, and retries during leader changes. */
  private CompletionStage<Void> send(
      String topic, Map<Integer, InFlightBatch> pendingSends, long deadlineNanos) {
    Map<Integer, ProduceRequestData> requests = new HashMap<>();
    pendingSends.forEach((partition, sending) ->
        apis.leader(new TopicPartition(topic, partition))
            .ifPresent(leader ->
                requests
                    .computeIfAbsent(leader, _ -> requestTo(topic))
                    .topicData()
                    .iterator()
                    .next()
                    .partitionData()
                    .add(
                        new PartitionProduceData().setIndex(partition).setRecords(sending.batch))));
    CompletionStage<?> all = CompletableFuture.completedFuture(null);
    for (Map.Entry<Integer, ProduceRequestData> each : requests.entrySet()) {
      all =
          all.thenCombine(sendToLeader(each.getKey(), each.getValue(), pendingSends), (_, _) -> "");
    }
    return all.thenCompose(_ -> {
      Map<Integer, InFlightBatch> again = new TreeMap<>();
      pendingSends.forEach((partition, sending) -> {
        if (isRetriable(Errors.forCode(sending.response.errorCode()))
            && apis.isTopic(sending.lane.partitionKey.topicId())) {
          // A former leader in this JVM may already have assigned an offset in this buffer.
          sending.batch.buffer().putLong(BatchLayout.BASE_OFFSET, 0);
          again.put(partition, sending);
        }
      });
      CompletableFuture<Void> done = new CompletableFuture<>();
      if (again.isEmpty() || clock.monotonicNanos() - deadlineNanos > 0) {
        done.complete(null);
      } else {
        apis.after(
            PAUSE,
            () ->
                send(topic, again, deadlineNanos)
                    .whenComplete((_, failure) -> {
                      if (failure == null) {
                        done.complete(null);
                      } else {
                        done.completeExceptionally(failure);
                      }
                    }));
      }
      return done;
    });
  }

  private ProduceRequestData requestTo(String topic) {
    ProduceRequestData request =
        new ProduceRequestData()
            .setTransactionalId(lanes.transactionalId())
            .setAcks(ACKS_ALL)
            .setTimeoutMs(TIMEOUT_MS);
    KeyedLists.add(request.topicData(), new TopicProduceData().setName(topic));
    return request;
  }

  private CompletionStage<?> sendToLeader(
      int leader, ProduceRequestData request, Map<Integer, InFlightBatch> pendingSends) {
    return apis.callAt(leader, ApiKeys.PRODUCE, VERSION, request, ProduceResponseData.class)
        .handle((response, failure) -> {
          if (failure == null) {
            response
                .responses()
                .forEach(topic ->
                    topic
                        .partitionResponses()
                        .forEach(result -> take(pendingSends, result.index(), result)));
          } else {
            request
                .topicData()
                .forEach(topic ->
                    topic
                        .partitionData()
                        .forEach(data ->
                            take(pendingSends, data.index(), failed(data.index(), failure))));
          }
          return "";
        });
  }

  private static void take(
      Map<Integer, InFlightBatch> pendingSends, int partition, PartitionProduceResponse response) {
    InFlightBatch sending = pendingSends.get(partition);
    if (sending != null) {
      sending.response = response;
    }
  }

  /** Returns whether the error is retriable, for example once a new leader is elected. */
  private boolean isRetriable(Errors error) {
    return switch (error) {
      case NOT_LEADER_OR_FOLLOWER,
          LEADER_NOT_AVAILABLE,
          NETWORK_EXCEPTION,
          FENCED_LEADER_EPOCH,
          UNKNOWN_TOPIC_OR_PARTITION ->
          true;
      // These also occur while the transaction coordinator moves to another node.
      case NOT_ENOUGH_REPLICAS, CONCURRENT_TRANSACTIONS -> lanes.transactionalId() != null;
      default -> false;
    };
  }

  private static SimpleRecord simple(NewRecord record, long now) {
    return new SimpleRecord(
        record.timestampMs() == null ? now : record.timestampMs(),
        record.key(),
        record.value(),
        record.headers().toArray(Header[]::new));
  }

  private static PartitionProduceResponse failed(int partition, @Nullable Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return new PartitionProduceResponse()
        .setIndex(partition)
        .setErrorCode(Errors.forException(cause).code())
        .setErrorMessage(cause == null ? null : cause.getMessage());
  }

  private static void fill(
      List<Integer> indexes,
      List<NewRecord> records,
      long now,
      PartitionProduceResponse response,
      ProduceResult[] outcomes) {
    Errors error = Errors.forCode(response.errorCode());
    for (int i = 0; i < indexes.size(); i++) {
      int index = indexes.get(i);
      if (error != Errors.NONE) {
        outcomes[index] =
            ProduceResult.rejected(response.index(), error, RejectedBatch.reason(i, response));
        continue;
      }
      Long own = records.get(index).timestampMs();
      long timestamp =
          response.logAppendTimeMs() >= 0 ? response.logAppendTimeMs() : own == null ? now : own;
      outcomes[index] =
          new ProduceResult(
              response.index(), response.baseOffset() + i, timestamp, Errors.NONE, "");
    }
  }
}
