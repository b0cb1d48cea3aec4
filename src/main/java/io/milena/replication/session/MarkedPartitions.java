package io.milena.replication.session;

import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The partitions that a session must check. Each is in the queue at most once. */
final class MarkedPartitions<P extends MarkedPartitions.Member> {

  /** A partition of one session. */
  abstract static class Member {
    final AtomicBoolean isMarked = new AtomicBoolean();
    int pauses;

    /** Returns whether the timer of a {@link MarkedPartitions#pause} is running. */
    final boolean isPaused() {
      return pauses > 0;
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(MarkedPartitions.class);

  private final SessionLoop loop;
  private final Runnable wakeUp;
  private final ConcurrentLinkedQueue<P> queue = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isScheduled = new AtomicBoolean();

  /** Creates a queue that runs {@code onMarked} on the loop after partitions have been added. */
  MarkedPartitions(SessionLoop loop, Runnable onMarked) {
    this.loop = loop;
    this.wakeUp =
        () -> {
          isScheduled.set(false);
          onMarked.run();
        };
  }

  /** Marks a partition. Unlike the other methods, this one may be called from any thread. */
  void add(P partition) {
    if (partition.isMarked.compareAndSet(false, true)) {
      queue.add(partition);
      if (isScheduled.compareAndSet(false, true)) {
        loop.execute(wakeUp);
      }
    }
  }

  /** Pauses a partition and marks it after the delay. Does nothing if the delay is 0. */
  void pause(P partition, long delayMs) {
    if (delayMs > 0) {
      partition.pauses++;
      loop.schedule(
          delayMs,
          () -> {
            partition.pauses--;
            add(partition);
          });
    }
  }

  /** Removes and checks all partitions. A failure for one of them does not affect the others. */
  void drain(Consumer<P> check) {
    for (P next = queue.poll(); next != null; next = queue.poll()) {
      next.isMarked.set(false);
      try {
        check.accept(next);
      } catch (RuntimeException failure) {
        LOG.error("The replication of {} failed because of a bug in Milena", next, failure);
      }
    }
  }
}
