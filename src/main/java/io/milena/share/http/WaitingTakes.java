package io.milena.share.http;

import io.milena.api.share.jobs.JobApi;
import io.milena.api.share.jobs.QueueId;
import io.milena.broker.group.share.SharePartitionKey;
import io.milena.http.KafkaApis;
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
  static final Duration POLL = JobApi.WATCH.dividedBy(3);

  /** The interval between the rounds of a queue that has an unavailable partition. */
  static final Duration RETRY = Duration.ofMillis(100);

  /** A take that can wait. */
  interface Take {
    /** Starts a round at a partition. This method must not block. */
    void resume(int partition);
  }

  private static final class Queue {
    final SequencedSet<Take> waiting = new LinkedHashSet<>();

    /** The number of takes, including those that are running a round. */
    int takes;

    /** The number of reports that arrived while no take was waiting. */
    long missedWakes;

    /** Identifies the only timer that is still valid. */
    long timer;
  }

  private final BiConsumer<Duration, Runnable> timers;
  private final Map<QueueId, Queue> queues = new HashMap<>();

  /**
   * @param timers runs a task after a delay, like {@link KafkaApis#after}
   */
  WaitingTakes(BiConsumer<Duration, Runnable> timers) {
    this.timers = timers;
  }

  /** Registers a take. It must call {@link #remove} when it ends. */
  synchronized void add(QueueId id) {
    queues.computeIfAbsent(id, _ -> new Queue()).takes++;
  }

  synchronized void remove(QueueId id) {
    if (--queue(id).takes == 0) {
      queues.remove(id);
    }
  }

  private Queue queue(QueueId id) {
    return Objects.requireNonNull(queues.get(id));
  }

  /** Returns the value that a take passes to {@link #await} after the round that it now starts. */
  synchronized long beginRound(QueueId id) {
    return queue(id).missedWakes;
  }

  /**
   * Makes a take wait after a round without jobs. It is resumed at once if jobs may have arrived
   * during that round.
   *
   * @param keepsPlace whether the take has waited before, and is therefore older than the others
   */
  synchronized void await(QueueId id, Take take, long round, boolean keepsPlace) {
    Queue queue = queue(id);
    if (keepsPlace) {
      queue.waiting.addFirst(take);
    } else {
      queue.waiting.addLast(take);
    }
    if (queue.missedWakes != round) {
      resumeOldest(queue, ANY_PARTITION);
    }
  }

  /** Ends the wait of a take, and returns false if it is not waiting. */
  synchronized boolean cancel(QueueId id, Take take) {
    Queue queue = queues.get(id);
    return queue != null && queue.waiting.remove(take);
  }

  /** Schedules the next round of a queue, in place of any that was scheduled before. */
  synchronized void pollAfter(QueueId id, Duration delay) {
    Queue queue = queue(id);
    long timer = ++queue.timer;
    timers.accept(delay, () -> onTimer(queue, timer));
  }

  private synchronized void onTimer(Queue queue, long timer) {
    if (queue.timer == timer) {
      resumeOldest(queue, ANY_PARTITION);
    }
  }

  /** Handles a leader's report that a partition may have jobs. */
  synchronized void wake(SharePartitionKey partition) {
    Queue queue = queues.get(QueueId.of(partition));
    if (queue != null) {
      resumeOldest(queue, partition.partition());
    }
  }

  /** Resumes the next take, because the previous one may have left jobs behind. */
  synchronized void wakeNext(QueueId id) {
    Queue queue = queue(id);
    if (!queue.waiting.isEmpty()) {
      resumeOldest(queue, ANY_PARTITION);
    }
  }

  private static void resumeOldest(Queue queue, int partition) {
    if (queue.waiting.isEmpty()) {
      queue.missedWakes++;
    } else {
      queue.waiting.removeFirst().resume(partition);
    }
  }
}
