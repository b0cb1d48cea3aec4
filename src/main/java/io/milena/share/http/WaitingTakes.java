package io.milena.share.http;

import io.milena.http.KafkaApis;
import io.milena.share.SharePartitionKey;
import io.milena.share.relay.GroupTopic;
import io.milena.share.relay.ShareRelayApi;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.function.BiConsumer;

/**
 * The takes that wait for jobs at this node. Only the oldest take of a queue is resumed at a time,
 * so the load on the leaders does not depend on the number of idle workers. It is resumed when a
 * leader reports jobs, when another take has found some, and periodically, in case a report was
 * lost or a leader has changed. This class is thread-safe.
 */
final class WaitingTakes {

  /** The argument of {@link Take#resume} if no partition is known to have jobs. */
  static final int ANY_PARTITION = -1;

  /** The interval between the rounds of an idle queue. */
  static final Duration POLL = ShareRelayApi.WATCH.dividedBy(3);

  /** The interval between the rounds of a queue that has an unavailable partition. */
  static final Duration RETRY = Duration.ofMillis(100);

  /** A take that can wait. */
  interface Take {
    /** Starts a round at a partition. This method must not block. */
    void resume(int partition);
  }

  private static final class Waiters {
    final SequencedSet<Take> waiting = new LinkedHashSet<>();

    /** The number of takes, including those that are running a round. */
    int takes;

    /** The number of reports that arrived while no take was waiting. */
    long missedWakes;

    /** Identifies the only timer that is still valid. */
    long timer;
  }

  private final BiConsumer<Duration, Runnable> timers;
  private final Map<GroupTopic, Waiters> byGroupTopic = new HashMap<>();

  /**
   * @param timers runs a task after a delay, like {@link KafkaApis#after}
   */
  WaitingTakes(BiConsumer<Duration, Runnable> timers) {
    this.timers = timers;
  }

  /** Registers a take. It must call {@link #remove} when it ends. */
  synchronized void add(GroupTopic id) {
    byGroupTopic.computeIfAbsent(id, _ -> new Waiters()).takes++;
  }

  synchronized void remove(GroupTopic id) {
    if (--waiters(id).takes == 0) {
      byGroupTopic.remove(id);
    }
  }

  private Waiters waiters(GroupTopic id) {
    return Objects.requireNonNull(byGroupTopic.get(id));
  }

  /** Returns the value that a take passes to {@link #await} after the round that it now starts. */
  synchronized long beginRound(GroupTopic id) {
    return waiters(id).missedWakes;
  }

  /**
   * Makes a take wait after a round without jobs. It is resumed at once if jobs may have arrived
   * during that round.
   *
   * @param keepsPosition whether the take has waited before, and is therefore older than the others
   */
  synchronized void await(GroupTopic id, Take take, long round, boolean keepsPosition) {
    Waiters waiters = waiters(id);
    if (keepsPosition) {
      waiters.waiting.addFirst(take);
    } else {
      waiters.waiting.addLast(take);
    }
    if (waiters.missedWakes != round) {
      resumeOldest(waiters, ANY_PARTITION);
    }
  }

  /** Ends the wait of a take, and returns false if it is not waiting. */
  synchronized boolean cancel(GroupTopic id, Take take) {
    Waiters waiters = byGroupTopic.get(id);
    return waiters != null && waiters.waiting.remove(take);
  }

  /** Schedules the next round of a queue, in place of any that was scheduled before. */
  synchronized void pollAfter(GroupTopic id, Duration delay) {
    Waiters waiters = waiters(id);
    long timer = ++waiters.timer;
    timers.accept(delay, () -> onTimer(waiters, timer));
  }

  private synchronized void onTimer(Waiters waiters, long timer) {
    if (waiters.timer == timer) {
      resumeOldest(waiters, ANY_PARTITION);
    }
  }

  /** Handles a leader's report that a partition may have jobs. */
  synchronized void wake(SharePartitionKey partition) {
    Waiters waiters = byGroupTopic.get(GroupTopic.of(partition));
    if (waiters != null) {
      resumeOldest(waiters, partition.partition());
    }
  }

  /** Resumes the next take, because the previous one may have left jobs behind. */
  synchronized void wakeNext(GroupTopic id) {
    Waiters waiters = waiters(id);
    if (!waiters.waiting.isEmpty()) {
      resumeOldest(waiters, ANY_PARTITION);
    }
  }

  private static void resumeOldest(Waiters waiters, int partition) {
    if (waiters.waiting.isEmpty()) {
      waiters.missedWakes++;
    } else {
      waiters.waiting.removeFirst().resume(partition);
    }
  }
}
