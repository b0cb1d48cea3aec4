package io.milena.schema.store;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.budget.StateAccount;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.SchemaValidation;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.schema.Registry;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.segment.RegionReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An in-memory copy of the {@code _schemas} topic, kept current by one long-polling fetch from its
 * leader. It can be read from any thread, and is updated only on the thread of {@link
 * PartitionLeaderClient}.
 */
final class SchemaLog implements MetadataService.MetadataListener {

  static final TopicPartition PARTITION = new TopicPartition(SchemaValidation.TOPIC, 0);

  private static final Logger LOG = LoggerFactory.getLogger(SchemaLog.class);
  private static final int PAUSE_MS = 100;
  private static final int WAIT_MS = 30_000;
  private static final int FETCH_BYTES = 1024 * 1024;
  private static final int TIMEOUT_MS = 10_000;
  private static final int NO_SESSION = -1;
  private static final long LATEST = -1;

  private final PartitionLeaderClient leaders;
  private final MetadataService metadata;
  private final StateAccount heap;
  private final Clock clock;

  /** Futures that complete when the log has been applied up to their offset. */
  private final ConcurrentSkipListMap<Long, CompletableFuture<Void>> awaited =
      new ConcurrentSkipListMap<>();

  private volatile State state = new State(Uuid.ZERO_UUID, 0, Registry.EMPTY);

  /** Completes when the initial load has reached the end of the log. */
  private final CompletableFuture<Void> loaded = new CompletableFuture<>();

  /** Shared by all callers that wait for the next end offset query, or null if there are none. */
  private @Nullable CompletableFuture<Long> nextEnd;

  private boolean isEndQueryInFlight;

  private Source source = Source.NONE;

  /** Whether a fetch has reached the end of the log, so that the following ones may wait. */
  private boolean hasReachedEnd;

  /**
   * A snapshot of the applied log.
   *
   * @param topicId the ID of the topic that was read, or zero while it does not exist
   * @param position the offset up to which it was read, exclusive
   */
  record State(Uuid topicId, long position, Registry registry) {}

  /**
   * The leader to fetch from. When it changes, fetching restarts without waiting for the pending
   * fetch.
   */
  private record Source(Uuid topicId, int leader, int leaderEpoch) {
    static final Source NONE = new Source(Uuid.ZERO_UUID, ReplicaSetImage.NO_LEADER, -1);
  }

  /** Starts reading the log. */
  SchemaLog(
      PartitionLeaderClient leaders, MetadataService metadata, StateAccount heap, Clock clock) {
    this.heap = heap;
    this.leaders = leaders;
    this.metadata = metadata;
    this.clock = clock;
    metadata.subscribe(this);
    leaders.after(0, this::follow);
  }

  State state() {
    return state;
  }

  boolean isLoaded() {
    return loaded.isDone();
  }

  /** Returns a future that completes after the initial load, or fails on a timeout. */
  CompletableFuture<Void> loaded() {
    return loaded.isDone() ? loaded : withTimeout(loaded);
  }

  private CompletableFuture<Void> withTimeout(CompletableFuture<Void> awaited) {
    return clock
        .orTimeout(awaited.copy(), Durations.ofMillis(TIMEOUT_MS))
        .exceptionally(_ -> {
          throw new LeaderNotAvailableException(
              PARTITION + " is unavailable: check the cluster with bin/milena cluster, then retry");
        });
  }

  /**
   * Returns a future that completes once all records below an offset are applied, or fails on a
   * timeout.
   */
  CompletableFuture<Void> reaches(long offset) {
    CompletableFuture<Void> reached =
        awaited.computeIfAbsent(offset, _ -> new CompletableFuture<>());
    completeWaiters();
    return withTimeout(reached);
  }

  private void completeWaiters() {
    Map<Long, CompletableFuture<Void>> done = awaited.headMap(state.position(), true);
    for (Long offset : List.copyOf(done.keySet())) {
      CompletableFuture<Void> reached = awaited.remove(offset);
      if (reached != null) {
        reached.complete(null);
      }
    }
  }

  /** Reads up to the log's current end, to pick up changes made through other nodes. */
  CompletableFuture<Void> catchUp() {
    if (metadata.image().topic(PARTITION.topic()) == null) {
      return CompletableFuture.completedFuture(null);
    }
    return withTimeout(end().thenCompose(this::reaches));
  }

  /**
   * Queries the end offset. At most one query is in flight, regardless of the number of callers.
   */
  private synchronized CompletableFuture<Long> end() {
    CompletableFuture<Long> end = nextEnd == null ? new CompletableFuture<>() : nextEnd;
    nextEnd = end;
    if (!isEndQueryInFlight) {
      queryNextEnd();
    }
    return end;
  }

  private synchronized void queryNextEnd() {
    CompletableFuture<Long> end = nextEnd;
    nextEnd = null;
    isEndQueryInFlight = end != null;
    if (end != null) {
      queryEnd()
          .whenComplete((offset, failure) -> {
            queryNextEnd();
            var _ = failure == null ? end.complete(offset) : end.completeExceptionally(failure);
          });
    }
  }

  private CompletionStage<Long> queryEnd() {
    ListOffsetsRequestData.ListOffsetsTopic topic =
        new ListOffsetsRequestData.ListOffsetsTopic()
            .setName(PARTITION.topic())
            .setPartitions(
                List.of(
                    new ListOffsetsRequestData.ListOffsetsPartition()
                        .setPartitionIndex(PARTITION.partition())
                        .setTimestamp(LATEST)));
    return leaders
        .call(
            PARTITION,
            new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setIsolationLevel(IsolationLevel.READ_COMMITTED.id())
                .setTopics(List.of(topic)),
            ListOffsetsResponseData.class)
        .thenApply(response -> {
          var end = response.topics().getFirst().partitions().getFirst();
          Errors.forCode(end.errorCode()).maybeThrow();
          return end.offset();
        });
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    if (!delta.topics().isEmpty() || !delta.replicaSets().isEmpty()) {
      // Switch threads, so that the image publisher does not wait for records to be read.
      leaders.after(0, this::follow);
    }
  }

  private void follow() {
    MetadataImage image = metadata.image();
    TopicImage topic = image.topic(PARTITION.topic());
    if (topic == null) {
      source = Source.NONE;
      state = new State(Uuid.ZERO_UUID, 0, Registry.EMPTY);
      heap.set(0);
      loaded.complete(null);
      return;
    }
    ReplicaSetImage set = image.replicaSetOf(topic.partitions().getFirst());
    Source next = new Source(topic.id(), set.leader(), set.leaderEpoch());
    if (!next.equals(source)) {
      source = next;
      if (!state.topicId().equals(topic.id())) {
        state = new State(topic.id(), 0, Registry.EMPTY);
      }
      poll(next);
    }
  }

  private void poll(Source from) {
    if (!from.equals(source) || from.leader() == ReplicaSetImage.NO_LEADER) {
      return;
    }
    long position = state.position();
    FetchRequestData.FetchTopic topic =
        new FetchRequestData.FetchTopic()
            .setTopicId(from.topicId())
            .setPartitions(
                List.of(
                    new FetchRequestData.FetchPartition()
                        .setPartition(PARTITION.partition())
                        .setFetchOffset(position)
                        .setPartitionMaxBytes(FETCH_BYTES)));
    FetchRequestData request =
        new FetchRequestData()
            .setMaxWaitMs(hasReachedEnd ? WAIT_MS : 0)
            .setMinBytes(1)
            .setIsolationLevel(IsolationLevel.READ_COMMITTED.id())
            .setMaxBytes(FETCH_BYTES)
            .setSessionEpoch(NO_SESSION)
            .setTopics(List.of(topic));
    leaders
        .call(PARTITION, request, FetchResponseData.class)
        .thenAccept(response -> take(from, position, response))
        .whenComplete((_, failure) -> {
          if (failure == null) {
            poll(from);
          } else {
            LOG.debug("Failed to fetch {} from node {}", PARTITION, from.leader(), failure);
            leaders.after(PAUSE_MS, () -> poll(from));
          }
        });
  }

  private void take(Source from, long position, FetchResponseData response) {
    if (!from.equals(source)) {
      return;
    }
    Errors.forCode(response.errorCode()).maybeThrow();
    PartitionData data = response.responses().getFirst().partitions().getFirst();
    if (data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
      // Records were deleted or the log was truncated, so reload what remains.
      long start = Math.max(0, data.logStartOffset());
      state = new State(from.topicId(), start, Registry.EMPTY.skip(start));
      return;
    }
    Errors.forCode(data.errorCode()).maybeThrow();
    MemoryRecords records = RegionReader.inMemory(data.records());
    Registry registry = state.registry();
    long next = position;
    List<AbortedTransaction> aborted =
        new ArrayList<>(Objects.requireNonNullElse(data.abortedTransactions(), List.of()));
    for (RecordBatch batch : records.batches()) {
      // A corrupt record would be skipped as invalid for good. A failed fetch is repeated instead.
      batch.ensureValid();
      if (counts(batch, aborted)) {
        try (BatchReader reader = BatchReader.open(batch)) {
          while (reader.advanceTo(position)) {
            Record record = reader.read();
            registry = applied(registry.skip(record.offset() - next), record);
            next = record.offset() + 1;
          }
        }
        registry = registry.skip(batch.nextOffset() - next);
      } else {
        registry = registry.skip(batch.baseOffset() - next);
      }
      next = Math.max(next, batch.nextOffset());
    }
    if (records.sizeInBytes() == 0) { // Compaction may have removed all records up to the end.
      registry = registry.skip(data.lastStableOffset() - next);
      next = Math.max(next, data.lastStableOffset());
    }
    if (data.records() != null && data.records().sizeInBytes() > 0) {
      heap.set(registry.textLength() + registry.settingsLength() * SchemaStore.SETTINGS_WEIGHT);
    }
    state = new State(from.topicId(), next, registry);
    completeWaiters();
    if (next >= data.lastStableOffset() && !hasReachedEnd) {
      hasReachedEnd = true;
      completeLoad();
    }
  }

  /**
   * A new leader's high watermark may be below records that are already committed, so the end of a
   * fetch does not prove that the load is complete. ListOffsets fails in that state (KIP-207).
   */
  private void completeLoad() {
    var _ =
        end()
            .thenCompose(this::reaches)
            .whenComplete((_, failure) -> {
              if (failure == null) {
                loaded.complete(null);
              } else if (!loaded.isDone()) {
                leaders.after(PAUSE_MS, this::completeLoad);
              }
            });
  }

  /**
   * Returns whether a batch contains data that is not aborted.
   *
   * @param aborted the aborted transactions whose markers have not been read yet
   */
  private static boolean counts(RecordBatch batch, List<AbortedTransaction> aborted) {
    Predicate<AbortedTransaction> isItsOwn =
        each -> each.producerId() == batch.producerId() && each.firstOffset() <= batch.lastOffset();
    if (batch.isControlBatch()) {
      aborted.removeIf(isItsOwn);
      return false;
    }
    return aborted.stream().noneMatch(isItsOwn);
  }

  private static Registry applied(Registry registry, Record record) {
    if (!record.hasKey()) {
      return registry;
    }
    try {
      return registry.apply(
          text(Utils.toArray(record.key())),
          record.hasValue() ? text(Utils.toArray(record.value())) : null,
          record.timestamp());
    } catch (RuntimeException unreadable) {
      LOG.warn(
          "Skipping invalid schema registry record in {} at offset {}: {}",
          PARTITION,
          record.offset(),
          unreadable.toString());
      return registry;
    }
  }

  private static String text(byte[] utf8) {
    return new String(utf8, StandardCharsets.UTF_8);
  }
}
