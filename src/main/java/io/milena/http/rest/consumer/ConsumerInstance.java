package io.milena.http.rest.consumer;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.http.HttpFailure;
import io.milena.http.group.GroupMember;
import io.milena.http.group.Groups.Committed;
import io.milena.http.rest.EmbeddedFormat;
import io.milena.http.stream.Feed;
import io.milena.http.transport.ResponseMemory;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A REST v2 consumer instance, which the node retains between the requests of its client. Its
 * partitions are assigned by its group or manually, and it has a position in each.
 *
 * <p>Between requests it holds only its positions and group membership, but no thread and no
 * records.
 */
final class ConsumerInstance implements GroupMember.Listener {

  /** The node services that an instance uses. */
  interface Context {
    /** Returns the tenant that created the instance. */
    String tenant();

    /** Returns an empty share of the tenant's memory for records. */
    ResponseMemory newShare();

    /** Returns the current ID of a topic, or null if the topic does not exist. */
    @Nullable Uuid topicId(String topic);

    /** Returns the feed of a partition, or null if the partition does not exist. */
    @Nullable Feed feed(TopicPartition partition);

    /**
     * Returns the start offsets of the partitions if {@code first}, otherwise their end offsets.
     */
    CompletionStage<Map<TopicPartition, Long>> edges(
        Collection<TopicPartition> partitions, boolean first);

    /**
     * Creates a member of the instance's group that follows the current value of {@code topics}.
     */
    GroupMember member(ConsumerInstance instance, Supplier<List<String>> topics);

    /** Commits offsets without being a member of the group. */
    CompletionStage<Void> commit(String group, Map<TopicPartition, Committed> offsets);

    /** Returns the executor that runs requests for records. */
    Executor executor();

    Clock clock();
  }

  private static final long AUTO_COMMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The backoff before a start offset lookup is retried. */
  private static final long BEGIN_PAUSE_MS = 500;

  /** The default timeout of a request for records. */
  private static final long TIMEOUT_MS = 1_000;

  /** How long a request without a timeout first waits for the group to assign partitions. */
  private static final long JOIN_TIMEOUT_MS = 10_000;

  final String group;
  final String name;
  final EmbeddedFormat format;

  /** The client's default timeout for requests for records, if it configured one. */
  final OptionalLong timeoutMs;

  private final boolean autoCommit;
  private final int minBytes;
  private final Context context;
  private final ConsumerAssignment assignment;

  private Supplier<List<String>> subscription = List::of;
  private @Nullable GroupMember member;
  private boolean isManuallyAssigned;

  /** Completes when the latest request for records has completed. */
  private CompletableFuture<Void> polled = CompletableFuture.completedFuture(null);

  /** Completes when the latest commit has finished. */
  private CompletableFuture<Void> committing = CompletableFuture.completedFuture(null);

  private long committedNanos;
  private volatile long usedNanos;

  ConsumerInstance(
      String group,
      String name,
      ConsumerSettings settings,
      ConsumerAssignment.StartOffsetLookup beginnings,
      long nowNanos,
      Context context) {
    this.group = group;
    this.name = name;
    this.format = settings.format();
    this.autoCommit = settings.autoCommit();
    this.minBytes = settings.minBytes();
    this.timeoutMs = settings.timeoutMs();
    this.committedNanos = nowNanos;
    this.usedNanos = nowNanos;
    this.context = context;
    this.assignment =
        new ConsumerAssignment(
            context::topicId,
            beginnings,
            context.clock().delayed(BEGIN_PAUSE_MS, context.executor()));
  }

  void used(long nowNanos) {
    usedNanos = nowNanos;
  }

  String tenant() {
    return context.tenant();
  }

  boolean isUnusedFor(long nanos, long nowNanos) {
    return nowNanos - usedNanos > nanos;
  }

  // ---- subscription and assignment

  synchronized List<String> subscription() {
    return subscription.get();
  }

  void subscribe(Supplier<List<String>> topics) {
    GroupMember before;
    GroupMember joining = context.member(this, topics);
    synchronized (this) {
      if (isManuallyAssigned) {
        throw new HttpFailure(
            409,
            40903,
            "Subscription to topics, partitions and pattern are mutually exclusive: the consumer"
                + " was assigned partitions; unsubscribe first");
      }
      before = member;
      member = joining;
      subscription = topics;
    }
    leave(before);
    assignment.await();
    joining.start();
  }

  void unsubscribe() {
    GroupMember before;
    synchronized (this) {
      before = member;
      member = null;
      subscription = List::of;
      isManuallyAssigned = false;
    }
    leave(before);
    assignment.clear();
  }

  /** Leaves the group. Do not hold this lock: a member calls back until it has left. */
  private static void leave(@Nullable GroupMember before) {
    if (before != null) {
      var _ = before.leave(); // If the request is lost, the session expires.
    }
  }

  /** Assigns partitions manually. Each starts at the group's committed offset. */
  CompletionStage<Void> assign(List<TopicPartition> partitions) {
    synchronized (this) {
      if (member != null) {
        throw new HttpFailure(
            409,
            40903,
            "Subscription to topics, partitions and pattern are mutually exclusive: the consumer is"
                + " subscribed; unsubscribe first");
      }
      isManuallyAssigned = true;
    }
    return assignment.assign(partitions);
  }

  List<TopicPartition> assignment() {
    return assignment.partitions();
  }

  @Override
  public void assigned(List<TopicPartition> partitions) {
    var _ = assignment.assign(partitions); // Retries automatically on failure.
  }

  @Override
  public CompletionStage<?> revoked() {
    Map<TopicPartition, Long> last = assignment.suspend();
    return autoCommit ? commit(committed(last)) : CompletableFuture.completedFuture(null);
  }

  /** Discards the positions, so that the next assignment starts at the committed offsets. */
  @Override
  public CompletionStage<?> lost() {
    assignment.await();
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void failed(HttpFailure failure) {
    assignment.fail(failure);
  }

  // ---- positions and offsets

  void seek(Map<TopicPartition, Long> offsets) {
    assignment.seek(offsets);
  }

  CompletionStage<Void> seekToEdge(Collection<TopicPartition> partitions, boolean first) {
    assignment.check(partitions);
    return context.edges(partitions, first).thenAccept(this::seek);
  }

  /** Commits the current position of every partition. */
  CompletionStage<Void> commitPositions() {
    return commit(committed(assignment.positions()));
  }

  private static Map<TopicPartition, Committed> committed(Map<TopicPartition, Long> positions) {
    Map<TopicPartition, Committed> offsets = new HashMap<>();
    positions.forEach((partition, next) -> offsets.put(partition, new Committed(next, "")));
    return offsets;
  }

  /**
   * Commits offsets after earlier commits have finished, so that they cannot overwrite this one.
   */
  CompletionStage<Void> commit(Map<TopicPartition, Committed> offsets) {
    if (offsets.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    CompletableFuture<Void> before;
    GroupMember joined;
    synchronized (this) {
      before = committing;
      committing = done;
      joined = member;
    }
    return before
        .thenCompose(_ -> joined == null ? context.commit(group, offsets) : joined.commit(offsets))
        .whenComplete((_, _) -> done.complete(null));
  }

  /** Leaves the group; with auto commit its positions are committed first. */
  CompletionStage<?> close() {
    CompletionStage<?> last =
        autoCommit ? commitPositions() : CompletableFuture.completedFuture(null);
    return last.handle((_, _) -> null)
        .thenCompose(_ -> {
          GroupMember joined;
          synchronized (this) {
            joined = member;
            member = null;
          }
          CompletionStage<Void> left =
              joined == null ? CompletableFuture.completedFuture(null) : joined.leave();
          assignment.clear();
          return left;
        });
  }

  // ---- reading

  /**
   * Reads the next records. Concurrent requests are served in order; one that times out while
   * waiting for its turn returns no records.
   *
   * @param timeoutMs how long to wait for records; if empty, one second after the group has
   *     assigned partitions
   * @param maxBytes the maximum size of keys and values; one record is returned even if it is
   *     larger
   * @param skipsGaps whether to pass offsets that were deleted unread, instead of failing with 410
   * @param disconnected completes when the client disconnects, in which case nothing is consumed
   * @param take converts a record of a partition to an element of the result
   * @return the records, once they amount to {@code fetch.min.bytes} or the timeout has expired
   */
  <T> CompletionStage<List<T>> poll(
      OptionalLong timeoutMs,
      int maxBytes,
      boolean skipsGaps,
      long nowNanos,
      CompletableFuture<Void> disconnected,
      ConsumerPoll.Converter<T> take) {
    CompletableFuture<Void> before;
    CompletableFuture<Void> response = new CompletableFuture<>();
    CompletableFuture<Void> joined;
    synchronized (this) {
      before = polled;
      polled = response;
      joined = assignment.settled();
    }
    CompletableFuture<Void> timeUp =
        timeoutMs.isPresent()
            ? after(timeoutMs.getAsLong())
            : context
                .clock()
                .completeOnTimeout(joined, null, Durations.ofMillis(JOIN_TIMEOUT_MS))
                .thenCompose(_ -> after(TIMEOUT_MS));
    ConsumerPoll<T> poll =
        new ConsumerPoll<>(
            context::newShare,
            assignment,
            context::feed,
            context.executor(),
            timeUp,
            disconnected,
            minBytes,
            maxBytes,
            skipsGaps,
            take);
    return CompletableFuture.anyOf(before, timeUp, disconnected)
        .thenComposeAsync(
            _ -> {
              if (!before.isDone()) {
                return CompletableFuture.completedFuture(List.<T>of());
              }
              commitIfDue(nowNanos);
              return poll.read();
            },
            context.executor())
        // Even if this request gave up, the next one must still wait for the earlier ones.
        .whenComplete((_, _) -> before.thenRun(() -> response.complete(null)));
  }

  private CompletableFuture<Void> after(long delayMs) {
    return context
        .clock()
        .completeOnTimeout(new CompletableFuture<Void>(), null, Durations.ofMillis(delayMs));
  }

  /** Auto-commits asynchronously if the interval has elapsed, as Kafka's consumer does. */
  private void commitIfDue(long nowNanos) {
    synchronized (this) {
      if (!autoCommit || !committing.isDone() || nowNanos - committedNanos <= AUTO_COMMIT_NANOS) {
        return;
      }
      committedNanos = nowNanos;
    }
    var _ = commitPositions(); // If it fails, the next commit covers these offsets.
  }
}
