package io.milena.link.copy;

import static java.util.Objects.requireNonNull;

import io.milena.link.LinkedTopic;
import io.milena.link.MirrorFetch;
import io.milena.link.NotReadyException;
import io.milena.link.client.Brokers;
import io.milena.link.client.LogBound;
import io.milena.link.client.SourceClient;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.MirrorAppend;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

/** Fetches batches from one broker of the source, and appends them to the local leaders. */
final class MirrorFetcher extends BrokerTransfer {

  /** A response must arrive within the request timeout, even over a slow network. */
  private static final int RESPONSE_BYTES_MAX = 4 << 20;

  private static final int UNREPLICATED_BYTES_MAX = 16 << 20;
  private static final int WAIT_MS = 500;

  /** The wait while a partition is left out of the request, because it may be ready soon. */
  private static final int SHORT_WAIT_MS = 20;

  private record Pending(LedPartition partition, MirrorFetch fetch) {}

  private record Appending(LedPartition partition, CompletableFuture<Void> done) {}

  private final ResponseBuffer buffer = new ResponseBuffer();

  /** The log start offsets of the source for the mirrors that have no batch yet. */
  private final Map<Replica, Long> startOffsets = new WeakHashMap<>();

  MirrorFetcher(LinkCopier copier, Node broker) {
    super(copier, broker);
  }

  @Override
  protected SourceClient connect() {
    return new SourceClient(local.secrets().opened(link), buffer);
  }

  @Override
  protected void onStopped() {
    buffer.free();
  }

  @Override
  long transfer(List<LedPartition> partitions, long bytesMax) {
    Map<TopicPartition, Pending> pending = new LinkedHashMap<>();
    for (LedPartition partition : partitions) {
      attempt(
          partition,
          () ->
              nextFetch(partition)
                  .ifPresent(fetch -> pending.put(partition.id(), new Pending(partition, fetch))));
    }
    if (pending.isEmpty()) {
      return partitions.isEmpty() ? WAIT_MS : SHORT_WAIT_MS;
    }
    FetchRequestData request =
        request(pending.values(), (int) Math.min(bytesMax, RESPONSE_BYTES_MAX))
            .setMaxWaitMs(pending.size() < partitions.size() ? SHORT_WAIT_MS : WAIT_MS);
    Map<Uuid, String> names = new HashMap<>();
    request.topics().forEach(topic -> names.put(topic.topicId(), topic.topic()));
    long startMs = local.nowMs();
    FetchResponseData response =
        source()
            .call(
                broker.id(),
                request,
                12,
                names.containsKey(Uuid.ZERO_UUID) ? 12 : 13,
                FetchResponseData.class);
    Brokers.check(response.errorCode(), "fetch from the source");
    List<Appending> appends = new ArrayList<>();
    try {
      for (var topic : response.responses()) {
        String name = topic.topic().isEmpty() ? names.get(topic.topicId()) : topic.topic();
        for (PartitionData data : topic.partitions()) {
          Pending sent =
              requireNonNull(pending.get(new TopicPartition(name, data.partitionIndex())));
          attempt(
              sent.partition(),
              () -> onResponse(sent.partition(), sent.fetch(), data, startMs, appends));
        }
      }
    } finally {
      awaitAll(appends);
    }
    // Lagging partitions take turns at being first. Besides its size limit, Kafka may serve only
    // one partition from tiered storage per request (KAFKA-14915).
    int next = 1;
    while (next < partitions.size() && partitions.get(next).progress().lagOffsets() == 0) {
      next++;
    }
    continueAfter(partitions.get(next - 1));
    return 0;
  }

  private void awaitAll(List<Appending> appends) {
    try {
      for (Appending append : appends) {
        attempt(append.partition(), () -> local.await(append.done().copy()));
      }
    } finally {
      CompletableFuture<?>[] running =
          appends.stream()
              .map(Appending::done)
              .filter(done -> !done.isDone())
              .toArray(CompletableFuture<?>[]::new);
      if (running.length > 0) {
        buffer.freeAfter(CompletableFuture.allOf(running));
      }
    }
  }

  private Optional<MirrorFetch> nextFetch(LedPartition partition) {
    ReplicaView view = partition.replica().view();
    if (partition.sourceEpoch() < view.log().latestLeaderEpoch()) {
      // A deposed leader may lack the mirror's last batches, which would look like a truncation.
      throw new NotReadyException(
          "the leader epoch of %s in the source is older than the mirror's; if this persists, delete the mirror to copy it again"
              .formatted(partition.id()));
    }
    if (partition.sourceEpoch() > view.leaderEpoch()) {
      raiseEpoch(partition, partition.sourceEpoch());
      return Optional.empty();
    }
    // Followers that fell further behind would leave the ISR, which other topics share.
    return view.log().availableBytes(view.highWatermark(), Long.MAX_VALUE) > UNREPLICATED_BYTES_MAX
        ? Optional.empty()
        : Optional.of(MirrorFetch.next(view, startOffsets.getOrDefault(partition.replica(), 0L)));
  }

  private static FetchRequestData request(Collection<Pending> pending, int bytesMax) {
    List<FetchTopic> topics = new ArrayList<>();
    for (Pending each : pending) {
      LinkedTopic topic = each.partition().topic();
      if (topics.isEmpty() || !topics.getLast().topic().equals(topic.name())) {
        topics.add(
            new FetchTopic().setTopic(topic.name()).setTopicId(topic.mirror().sourceTopicId()));
      }
      topics
          .getLast()
          .partitions()
          .add(
              new FetchPartition()
                  .setPartition(each.partition().id().partition())
                  .setCurrentLeaderEpoch(each.partition().sourceEpoch())
                  .setFetchOffset(each.fetch().offset())
                  .setLastFetchedEpoch(each.fetch().lastFetchedEpoch())
                  .setPartitionMaxBytes(bytesMax));
    }
    return new FetchRequestData().setMinBytes(1).setMaxBytes(bytesMax).setTopics(topics);
  }

  private void onResponse(
      LedPartition partition,
      MirrorFetch fetch,
      PartitionData data,
      long startMs,
      List<Appending> appends) {
    if (data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
      long start = LogBound.START.read(source(), broker.id(), partition.id());
      fetch
          .onOutOfRange(start, LogBound.END.read(source(), broker.id(), partition.id()))
          .ifPresent(stop -> {
            throw stopTopic(partition, stop.reason());
          });
      if (start > fetch.offset()) {
        startOffsets.put(partition.replica(), start);
        return;
      }
    }
    Brokers.check(data.errorCode(), "fetch from the source");
    copier.throttle.record(FetchResponse.recordsSize(data), nowNanos());
    long lagMs =
        local.nowMs()
            - Math.max(partition.progress().completeAtMs(), partition.topic().mirror().sinceMs());
    switch (fetch.onResponse(
        data, partition.config().compact() && lagMs > partition.config().deleteRetentionMs())) {
      case MirrorFetch.Stop(String reason) -> throw stopTopic(partition, reason);
      case MirrorFetch.RaiseEpoch(int epoch) -> raiseEpoch(partition, epoch);
      case MirrorFetch.Append(MirrorAppend append, long endOffset, long timestampMs) -> {
        Runnable onCopied =
            () ->
                partition
                    .progress()
                    .onCopied(endOffset, data.highWatermark(), startMs, timestampMs);
        if (append.runs().isEmpty() && append.logStartOffset() <= partition.logStartOffset()) {
          onCopied.run();
        } else {
          appends.add(
              new Appending(
                  partition,
                  partition
                      .replica()
                      .appendMirrored(append)
                      .thenRun(onCopied)
                      .toCompletableFuture()));
        }
      }
    }
  }

  private void raiseEpoch(LedPartition partition, int sourceEpoch) {
    ReplicaSetImage set =
        local.node().lookup().leadership(partition.id().topic(), partition.id().partition());
    if (set != null && set.leaderEpoch() < sourceEpoch) {
      local.submit(new MetadataCommand.RaiseLeaderEpoch(set.id(), sourceEpoch));
    }
  }
}
