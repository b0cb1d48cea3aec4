package io.milena.http;

import io.milena.common.notation.StartOffset;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Queries partition leaders for start offsets, end offsets and offsets by timestamp. */
public final class PartitionOffsets {

  /** The special timestamp for the end offset that is visible to consumers. */
  public static final long LATEST = -1;

  /** The special timestamp for the log start offset. */
  public static final long EARLIEST = -2;

  private static final Logger LOG = LoggerFactory.getLogger(PartitionOffsets.class);
  private static final int CONSUMER = -1;

  private final KafkaApis apis;

  public PartitionOffsets(KafkaApis apis) {
    this.apis = apis;
  }

  /**
   * Returns the offset of the first record at or after a timestamp in each partition, or its end
   * offset if there is no such record.
   *
   * @param time the timestamp in milliseconds, {@link #EARLIEST} or {@link #LATEST}
   * @param committedOnly whether the end is the last stable offset instead of the high watermark
   * @return the offsets; fails with 503 if a partition still has no leader after retries
   */
  public CompletionStage<Map<TopicPartition, Long>> at(
      Collection<TopicPartition> partitions, long time, boolean committedOnly) {
    return apis.retrying(() -> once(partitions, time, committedOnly))
        .thenCompose(found -> {
          List<TopicPartition> without =
              partitions.stream().filter(each -> !found.containsKey(each)).toList();
          return without.isEmpty() || time == LATEST
              ? CompletableFuture.completedFuture(found)
              : at(without, LATEST, committedOnly)
                  .thenApply(ends -> {
                    found.putAll(ends);
                    return found;
                  });
        });
  }

  /**
   * Resolves a position in each partition.
   *
   * @return the offsets, clamped to each partition's range; fails like {@link #at(Collection, long,
   *     boolean)}
   */
  public CompletionStage<Map<TopicPartition, Long>> at(
      Collection<TopicPartition> partitions, StartOffset position, boolean committedOnly) {
    if (partitions.isEmpty()) {
      return CompletableFuture.completedFuture(Map.of());
    }
    return switch (position) {
      case StartOffset.Earliest _ -> at(partitions, EARLIEST, committedOnly);
      case StartOffset.Latest _ -> at(partitions, LATEST, committedOnly);
      case StartOffset.AtTime(long timestampMs) -> at(partitions, timestampMs, committedOnly);
      case StartOffset.At _, StartOffset.BeforeEnd _ ->
          at(partitions, EARLIEST, committedOnly)
              .thenCombine(
                  at(partitions, LATEST, committedOnly),
                  (starts, ends) -> position.resolve(starts, ends, Map.of()));
    };
  }

  /**
   * The offset range of a partition.
   *
   * @param first the log start offset
   * @param end the end offset that is visible to consumers, exclusive
   */
  public record Ends(long first, long end) {}

  /** Returns the offset range of a partition. Fails like {@link #at}. */
  public CompletionStage<Ends> ends(TopicPartition partition) {
    List<TopicPartition> one = List.of(partition);
    return at(one, EARLIEST, false)
        .thenCombine(
            at(one, LATEST, false),
            (first, end) ->
                new Ends(first.getOrDefault(partition, 0L), end.getOrDefault(partition, 0L)));
  }

  /**
   * Queries all leaders concurrently, without retries.
   *
   * @param found receives each leader's offsets as they arrive; partitions without a leader or with
   *     an error are omitted
   * @return a stage that completes when all leaders have responded or failed; it never fails
   */
  public CompletionStage<Void> now(
      Collection<TopicPartition> partitions,
      long time,
      boolean committedOnly,
      Consumer<Map<TopicPartition, Long>> found) {
    Map<Integer, List<TopicPartition>> byLeader = byLeader(partitions);
    byLeader.remove(ReplicaSetImage.NO_LEADER);
    return CompletableFuture.allOf(
        byLeader.entrySet().stream()
            .map(each ->
                listOffsets(each.getKey(), each.getValue(), time, committedOnly)
                    .thenAccept(response -> found.accept(offsets(response)))
                    .exceptionally(failure -> {
                      LOG.debug(
                          "Failed to list offsets on node {}: {}",
                          each.getKey(),
                          failure.toString());
                      return null;
                    })
                    .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }

  private Map<Integer, List<TopicPartition>> byLeader(Collection<TopicPartition> partitions) {
    return partitions.stream()
        .collect(
            Collectors.groupingBy(
                partition -> apis.leader(partition).orElse(ReplicaSetImage.NO_LEADER)));
  }

  private CompletionStage<Map<TopicPartition, Long>> once(
      Collection<TopicPartition> partitions, long time, boolean committedOnly) {
    Map<Integer, List<TopicPartition>> byLeader = byLeader(partitions);
    List<TopicPartition> without = byLeader.get(ReplicaSetImage.NO_LEADER);
    if (without != null) {
      throw HttpFailure.of(Errors.LEADER_NOT_AVAILABLE, without.getFirst() + " has no leader now");
    }
    CompletionStage<Map<TopicPartition, Long>> all =
        CompletableFuture.completedFuture(new HashMap<>());
    for (Map.Entry<Integer, List<TopicPartition>> each : byLeader.entrySet()) {
      all =
          all.thenCombine(
              listOffsets(each.getKey(), each.getValue(), time, committedOnly)
                  .thenApply(response -> {
                    check(response);
                    return offsets(response);
                  }),
              (some, more) -> {
                some.putAll(more);
                return some;
              });
    }
    return all;
  }

  private CompletionStage<ListOffsetsResponseData> listOffsets(
      int leader, List<TopicPartition> partitions, long time, boolean committedOnly) {
    ListOffsetsRequestData request =
        new ListOffsetsRequestData()
            .setReplicaId(CONSUMER)
            .setIsolationLevel((byte) (committedOnly ? 1 : 0));
    partitions.stream()
        .collect(Collectors.groupingBy(TopicPartition::topic))
        .forEach((topic, ofTopic) ->
            request
                .topics()
                .add(
                    new ListOffsetsRequestData.ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(
                            ofTopic.stream()
                                .map(each ->
                                    new ListOffsetsRequestData.ListOffsetsPartition()
                                        .setPartitionIndex(each.partition())
                                        .setCurrentLeaderEpoch(-1)
                                        .setTimestamp(time))
                                .toList())));
    return apis.callAt(leader, ApiKeys.LIST_OFFSETS, request, ListOffsetsResponseData.class);
  }

  private static void check(ListOffsetsResponseData response) {
    response
        .topics()
        .forEach(topic ->
            topic
                .partitions()
                .forEach(each -> {
                  Errors error = Errors.forCode(each.errorCode());
                  if (error != Errors.NONE) {
                    throw HttpFailure.of(
                        error,
                        "offsets of %s-%d: %s"
                            .formatted(topic.name(), each.partitionIndex(), error.message()));
                  }
                }));
  }

  /** Returns the offsets in a response, omitting partitions with errors. */
  private static Map<TopicPartition, Long> offsets(ListOffsetsResponseData response) {
    Map<TopicPartition, Long> found = new HashMap<>();
    response
        .topics()
        .forEach(topic ->
            topic
                .partitions()
                .forEach(each -> {
                  if (each.offset() >= 0) {
                    found.put(
                        new TopicPartition(topic.name(), each.partitionIndex()), each.offset());
                  }
                }));
    return found;
  }
}
