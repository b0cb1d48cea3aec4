package io.milena.http.rest;

import io.milena.http.HttpFailure;
import io.milena.http.group.GroupMember;
import io.milena.http.group.Groups.Committed;
import io.milena.http.stream.Feed;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * A consumer of version 2: lives in the node between the requests of its client. It has the
 * partitions that its group gives it, or those it was assigned by hand, and a position in each.
 *
 * <p>Between two requests it holds positions and, in a group, a membership; no thread and no
 * records.
 */
final class ConsumerInstance implements GroupMember.Listener {

  /** What of it may be used. */
  interface Surroundings {
    /** The present id of a topic by its name, null while there is none. */
    @Nullable Uuid topicId(String topic);

    /** The partition to read, or null when there is none. */
    @Nullable Feed feed(TopicPartition partition);

    /** Where partitions begin, or end. */
    CompletionStage<Map<TopicPartition, Long>> edges(
        Collection<TopicPartition> partitions, boolean first);

    /** A member of the instance's group, which reads what the topics are at any time. */
    GroupMember member(ConsumerInstance instance, Supplier<List<String>> topics);

    /** Commits from outside of a group. */
    CompletionStage<Void> commit(String group, Map<TopicPartition, Committed> offsets);

    /** Runs requests for records. */
    Executor executor();
  }

  private static final long AUTO_COMMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Until it is asked again where partitions begin. */
  private static final long BEGIN_PAUSE_MS = 500;

  /** How long a request for records waits whose client has not said it. */
  private static final long TIMEOUT_MS = 1_000;

  /** How long such a request waits before that until the group has given partitions. */
  private static final long JOIN_TIMEOUT_MS = 10_000;

  final String group;
  final String name;
  final EmbeddedFormat format;

  /** Of a request for records that names none, if the client has said it. */
  final OptionalLong timeoutMs;

  private final boolean autoCommit;
  private final int minBytes;
  private final Surroundings surroundings;
  private final ConsumerAssignment assignment;

  private Supplier<List<String>> subscription = List::of;
  private @Nullable GroupMember member;
  private boolean assignedByHand;

  /** Once the last request for records has been answered. */
  private CompletableFuture<Void> polled = CompletableFuture.completedFuture(null);

  /** Once the last commit has ended. */
  private CompletableFuture<Void> committing = CompletableFuture.completedFuture(null);

  private long committedNanos;
  private volatile long usedNanos;

  ConsumerInstance(
      String group,
      String name,
      ConsumerSettings settings,
      ConsumerAssignment.Beginnings beginnings,
      long nowNanos,
      Surroundings surroundings) {
    this.group = group;
    this.name = name;
    this.format = settings.format();
    this.autoCommit = settings.autoCommit();
    this.minBytes = settings.minBytes();
    this.timeoutMs = settings.timeoutMs();
    this.committedNanos = nowNanos;
    this.usedNanos = nowNanos;
    this.surroundings = surroundings;
    this.assignment =
        new ConsumerAssignment(
            surroundings::topicId,
            beginnings,
            CompletableFuture.delayedExecutor(
                BEGIN_PAUSE_MS, TimeUnit.MILLISECONDS, surroundings.executor()));
  }

  void used(long nowNanos) {
    usedNanos = nowNanos;
  }

  boolean isUnusedFor(long nanos, long nowNanos) {
    return nowNanos - usedNanos > nanos;
  }

  // ---- what it reads

  synchronized List<String> subscription() {
    return subscription.get();
  }

  void subscribe(Supplier<List<String>> topics) {
    GroupMember before;
    GroupMember joining = surroundings.member(this, topics);
    synchronized (this) {
      if (assignedByHand) {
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
      assignedByHand = false;
    }
    leave(before);
    assignment.clear();
  }

  /** Not while this is locked: members call back. Once it has left, it does no longer. */
  private static void leave(@Nullable GroupMember before) {
    if (before != null) {
      var _ = before.leave(); // Whether the group hears of it or not: its session ends.
    }
  }

  /** Takes partitions by hand; each begins where the group's offset is. */
  CompletionStage<Void> assign(List<TopicPartition> partitions) {
    synchronized (this) {
      if (member != null) {
        throw new HttpFailure(
            409,
            40903,
            "Subscription to topics, partitions and pattern are mutually exclusive: the consumer is"
                + " subscribed; unsubscribe first");
      }
      assignedByHand = true;
    }
    return assignment.assign(partitions);
  }

  List<TopicPartition> assignment() {
    return assignment.partitions();
  }

  @Override
  public void assigned(List<TopicPartition> partitions) {
    var _ = assignment.assign(partitions); // Tries again by itself when it fails.
  }

  @Override
  public CompletionStage<?> revoked() {
    Map<TopicPartition, Long> last = assignment.suspend();
    return autoCommit ? commit(committed(last)) : CompletableFuture.completedFuture(null);
  }

  /** Begins where the group is, as anybody else would. */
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
    return surroundings.edges(partitions, first).thenAccept(this::seek);
  }

  /** Commits where it is in every partition. */
  CompletionStage<Void> commitPositions() {
    return commit(committed(assignment.positions()));
  }

  private static Map<TopicPartition, Committed> committed(Map<TopicPartition, Long> positions) {
    Map<TopicPartition, Committed> offsets = new HashMap<>();
    positions.forEach((partition, next) -> offsets.put(partition, new Committed(next, "")));
    return offsets;
  }

  /** Commits, once what was to be committed before has been: late, it would undo this. */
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
        .thenCompose(
            _ -> joined == null ? surroundings.commit(group, offsets) : joined.commit(offsets))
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
   * Reads on. Of several requests at once each is served when those before it are, if its time is
   * not up by then.
   *
   * @param timeoutMs how long to wait for records; if the client has not said it, a second from
   *     when the group has given partitions
   * @param maxBytes of keys and values; one record is returned even when it is larger
   * @param gone completes when nobody waits for the answer any more: then nothing is read
   * @param take makes an element of a record, given its partition
   * @return the records, once they amount to {@code fetch.min.bytes} or the timeout has expired
   */
  <T> CompletionStage<List<T>> poll(
      OptionalLong timeoutMs,
      int maxBytes,
      long nowNanos,
      CompletableFuture<Void> gone,
      BiFunction<TopicPartition, Record, T> take) {
    CompletableFuture<Void> before;
    CompletableFuture<Void> answered = new CompletableFuture<>();
    CompletableFuture<Void> joined;
    synchronized (this) {
      before = polled;
      polled = answered;
      joined = assignment.settled();
    }
    CompletableFuture<Void> timeUp =
        timeoutMs.isPresent()
            ? after(timeoutMs.getAsLong())
            : joined
                .completeOnTimeout(null, JOIN_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .thenCompose(_ -> after(TIMEOUT_MS));
    ConsumerPoll<T> poll =
        new ConsumerPoll<>(
            assignment,
            surroundings::feed,
            surroundings.executor(),
            timeUp,
            gone,
            minBytes,
            maxBytes,
            take);
    return CompletableFuture.anyOf(before, timeUp, gone)
        .thenComposeAsync(
            _ -> {
              if (!before.isDone()) {
                return CompletableFuture.completedFuture(List.<T>of());
              }
              commitIfDue(nowNanos);
              return poll.read();
            },
            surroundings.executor())
        // Whoever comes after one that has given up waits for those before it all the same.
        .whenComplete((_, _) -> before.thenRun(() -> answered.complete(null)));
  }

  private static CompletableFuture<Void> after(long delayMs) {
    return new CompletableFuture<Void>().completeOnTimeout(null, delayMs, TimeUnit.MILLISECONDS);
  }

  /** No request waits for it, as with Kafka's consumers. */
  private void commitIfDue(long nowNanos) {
    synchronized (this) {
      if (!autoCommit || !committing.isDone() || nowNanos - committedNanos <= AUTO_COMMIT_NANOS) {
        return;
      }
      committedNanos = nowNanos;
    }
    var _ = commitPositions(); // If it fails, the next one commits as much and more.
  }
}
