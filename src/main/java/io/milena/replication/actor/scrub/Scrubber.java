package io.milena.replication.actor.scrub;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.TaskFailures;
import io.milena.common.threads.Threads;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.compaction.ByteRateCompactionThrottle;
import io.milena.storage.scrub.UnreadableSegmentException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies every segment of every replica on this node in periodic passes, on one thread. A
 * scheduled pass is spread over the interval, and one that an operator requests runs at the maximum
 * rate. This class is thread-safe.
 */
public final class Scrubber {

  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

  /** A scheduled pass waits this long after startup, while the node catches up and warms up. */
  private static final Duration STARTUP_DELAY = Duration.ofMinutes(10);

  private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

  /** Each segment counts as this many additional bytes, which paces a node with many small logs. */
  private static final int SEGMENT_COST_BYTES = 64 * 1024;

  /** How long a pass waits for a replica that goes offline while it is being verified. */
  private static final Duration REOPEN_TIMEOUT = Duration.ofMinutes(2);

  private static final String TASK = "Scrubbing";
  private static final long REOPEN_POLL_MS = 100;

  private static final long STOP_TIMEOUT_MS = 2_000;

  private static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  private final Supplier<Collection<ReplicaHandle>> replicas;
  private final CorruptionRepairs repairs;
  private final Losses losses;
  private final ScrubSettings settings;
  private final Path cursorFile;
  private final TaskFailures failures;
  private final Clock clock;
  private final ByteRateCompactionThrottle throttle;

  /** Held while the cursor file is written. It is acquired before the lock of this object. */
  private final Object fileLock = new Object();

  /** The cursor in the file. Guarded by {@link #fileLock}. */
  private ScrubCursor saved;

  /** Guarded by this, like the following fields. */
  private ScrubCursor cursor;

  /** Changes when a pass is started, which abandons the one in progress. */
  private int pass;

  private long segmentBytes;
  private long verifiedBytes;
  private @Nullable Thread thread;
  private boolean stopped;

  /**
   * Creates a scrubber and reads its cursor.
   *
   * @param replicas supplies the node's current replicas
   */
  public Scrubber(
      Supplier<Collection<ReplicaHandle>> replicas,
      CorruptionRepairs repairs,
      ScrubSettings settings,
      Path cursorFile,
      TaskFailures failures,
      Clock clock) {
    this.replicas = replicas;
    this.repairs = repairs;
    this.losses = new Losses(replicas, repairs, clock);
    this.settings = settings;
    this.cursorFile = cursorFile;
    this.failures = failures;
    this.clock = clock;
    this.throttle =
        new ByteRateCompactionThrottle(clock, (double) settings.bytesPerSecond(0, true));
    this.cursor = load(cursorFile);
    this.saved = cursor;
  }

  private static ScrubCursor load(Path file) {
    try {
      return ScrubCursor.read(file);
    } catch (IOException failure) {
      LOG.warn("Scrubbing starts from the beginning: {}", failure.toString());
      return ScrubCursor.NONE;
    }
  }

  /** Starts the thread. The node's logs must have been opened. */
  public synchronized void start() {
    long notBeforeMs = clock.wallClockMs() + STARTUP_DELAY.toMillis();
    thread = Threads.platform("scrubber").start(() -> run(notBeforeMs));
  }

  /** Starts a pass from the beginning at the maximum rate, in place of any that is in progress. */
  public synchronized void requestPass() {
    startPass(true);
    throttle.bytesPerSecond((double) settings.bytesPerSecond(0, true));
    notifyAll();
  }

  private void startPass(boolean isRequested) {
    cursor = cursor.started(clock.wallClockMs(), isRequested);
    segmentBytes = 0;
    pass++;
  }

  /** Returns the service with which an operator resolves what no repair can. */
  public Losses losses() {
    return losses;
  }

  public ScrubStatus status() {
    long storedBytes = storedBytes();
    synchronized (this) {
      return new ScrubStatus(
          cursor.isRunning(),
          cursor.startedMs(),
          cursor.completedMs(),
          settings.interval().toMillis(),
          cursor.bytes() + segmentBytes,
          storedBytes,
          cursor.skipped(),
          verifiedBytes,
          repairs.corruptions(),
          repairs.repairs(),
          repairs.unrepaired());
    }
  }

  private long storedBytes() {
    return replicas.get().stream().mapToLong(replica -> replica.view().log().sizeBytes()).sum();
  }

  /** Stops the thread and saves the cursor. The segment in progress is verified again later. */
  public void stop() {
    Thread running;
    synchronized (this) {
      stopped = true;
      running = thread;
      notifyAll();
    }
    throttle.stop();
    save();
    try {
      if (running != null) {
        running.join(STOP_TIMEOUT_MS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void run(long notBeforeMs) {
    try {
      for (Pass next = awaitPass(notBeforeMs); next != null; next = awaitPass(notBeforeMs)) {
        try {
          next.run();
          failures.recovered(TASK);
        } catch (RuntimeException defect) {
          LOG.error("Scrubbing has failed because of a bug in Milena, and will be resumed", defect);
          pause(failures.failed(TASK, defect, TaskFailures.RETRIED, () -> true));
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for a backoff, which ends early if the scrubber is stopped or a pass is requested. */
  private synchronized void pause(long backoffMs) throws InterruptedException {
    long untilNanos = clock.monotonicNanos() + Durations.toNanos(backoffMs);
    for (int failed = pass;
        !stopped && pass == failed && untilNanos - clock.monotonicNanos() > 0; ) {
      TimeUnit.NANOSECONDS.timedWait(this, untilNanos - clock.monotonicNanos());
    }
  }

  /** Waits until a pass is due or can be resumed. Returns null if the scrubber was stopped. */
  private synchronized @Nullable Pass awaitPass(long notBeforeMs) throws InterruptedException {
    while (!stopped) {
      if (cursor.isRequested()) {
        return new Pass(pass, cursor);
      }
      if (settings.interval().isZero()) {
        wait();
        continue;
      }
      long dueMs = cursor.isRunning() ? 0 : cursor.startedMs() + settings.interval().toMillis();
      long leftMs = Math.max(dueMs, notBeforeMs) - clock.wallClockMs();
      if (leftMs <= 0) {
        if (!cursor.isRunning()) {
          startPass(false);
        }
        return new Pass(pass, cursor);
      }
      TimeUnit.MILLISECONDS.timedWait(this, leftMs);
    }
    return null;
  }

  private void save() {
    synchronized (fileLock) {
      ScrubCursor latest;
      synchronized (this) {
        latest = cursor;
      }
      try {
        if (!latest.equals(saved)) {
          latest.write(cursorFile);
          saved = latest;
        }
      } catch (IOException failure) {
        LOG.warn("Failed to save the progress of scrubbing: {}", failure.toString());
      }
    }
  }

  private static boolean isOpen(ReplicaHandle replica) {
    return replica.isServing();
  }

  /** The work of the scrubber's thread on one pass. */
  private final class Pass {
    private final int number;
    private final ScrubCursor from;
    private long savedNanos = clock.monotonicNanos();

    Pass(int number, ScrubCursor from) {
      this.number = number;
      this.from = from;
    }

    void run() throws InterruptedException {
      adjustRate();
      List<ReplicaHandle> remaining =
          replicas.get().stream()
              .filter(replica -> ORDER.compare(replica.partition(), from.partition()) >= 0)
              .sorted(Comparator.comparing(ReplicaHandle::partition, ORDER))
              .toList();
      for (ReplicaHandle replica : remaining) {
        if (!verify(replica, replica.partition().equals(from.partition()) ? from.offset() : 0)) {
          return;
        }
      }
      if (update(current -> current.completed(clock.wallClockMs()))) {
        save();
      }
    }

    /** Verifies a replica from an offset on. Returns false if the pass has been abandoned. */
    private boolean verify(ReplicaHandle replica, long fromOffset) throws InterruptedException {
      TopicPartition partition = replica.partition();
      boolean isOpen = isOpen(replica);
      if (isOpen && replica.view().log().sizeBytes() == 0) {
        return true;
      }
      // Segments that are added later are left to the next pass, which could otherwise never come.
      long endOffset = replica.view().log().logEndOffset();
      OptionalLong offset = OptionalLong.of(fromOffset);
      while (offset.isPresent()) {
        // The pass does not wait for a replica that is already offline, as on a failed disk.
        Step step =
            isOpen
                ? verifySegment(replica, offset.getAsLong(), true)
                : skip(replica, offset.getAsLong());
        offset = step.next().orElse(endOffset) < endOffset ? step.next() : OptionalLong.empty();
        TopicPartition next =
            offset.isPresent()
                ? partition
                : new TopicPartition(partition.topic(), partition.partition() + 1);
        long nextOffset = offset.orElse(0);
        if (!throttle.proceed(SEGMENT_COST_BYTES)
            || !update(
                current -> current.advanced(next, nextOffset, segmentBytes, step.skipped()))) {
          return false;
        }
        if (clock.monotonicNanos() - savedNanos >= SAVE_INTERVAL.toNanos()) {
          savedNanos = clock.monotonicNanos();
          save();
          adjustRate();
        }
      }
      return true;
    }

    private void adjustRate() {
      throttle.bytesPerSecond((double) settings.bytesPerSecond(storedBytes(), from.isRequested()));
    }

    private Step verifySegment(ReplicaHandle replica, long offset, boolean mayRetry)
        throws InterruptedException {
      try {
        return new Step(repairs.scrubOf(replica).verifySegment(offset, this::onBytes), 0);
      } catch (UnreadableSegmentException failure) {
        LOG.error(
            "Failed to scrub {}; check the disk: {}", replica.partition(), failure.getMessage());
        return new Step(failure.nextOffset(), 1);
      } catch (IOException unavailable) {
        // The repair of an earlier segment may have taken the replica offline to reopen its log.
        return mayRetry && awaitOpen(replica)
            ? verifySegment(replica, offset, false)
            : skip(replica, offset);
      } catch (RuntimeException defect) {
        LOG.error("Failed to scrub {}; this is a bug in Milena", replica.partition(), defect);
        failures.failedOnce("Scrubbing of " + replica.partition(), defect);
        return Step.SKIPPED;
      }
    }

    /** Returns false if the timeout expires, the replica is deleted or the pass is abandoned. */
    private boolean awaitOpen(ReplicaHandle replica) throws InterruptedException {
      long deadlineNanos = clock.monotonicNanos() + REOPEN_TIMEOUT.toNanos();
      while (!isOpen(replica)) {
        if (clock.monotonicNanos() - deadlineNanos >= 0 || !replicas.get().contains(replica)) {
          return false;
        }
        synchronized (Scrubber.this) {
          if (!isCurrent()) {
            return false;
          }
          Scrubber.this.wait(REOPEN_POLL_MS);
        }
      }
      return true;
    }

    /** Leaves out the rest of a replica whose log is not open. */
    private Step skip(ReplicaHandle replica, long offset) {
      if (!replicas.get().contains(replica)) {
        return new Step(OptionalLong.empty(), 0); // A deleted replica needs no verification.
      }
      synchronized (Scrubber.this) {
        if (isCurrent()) {
          LOG.warn(
              "Scrubbing skipped {} from offset {} on, because the replica is offline. When it is"
                  + " online again, run 'bin/milena scrub --start'",
              replica.partition(),
              offset);
        }
      }
      return Step.SKIPPED;
    }

    private boolean onBytes(long bytes) {
      synchronized (Scrubber.this) {
        if (!isCurrent()) {
          return false;
        }
        segmentBytes += bytes;
        verifiedBytes += bytes;
      }
      return throttle.proceed(bytes);
    }

    /** Moves the cursor, unless this pass has been abandoned. */
    private boolean update(UnaryOperator<ScrubCursor> change) {
      synchronized (Scrubber.this) {
        if (!isCurrent()) {
          return false;
        }
        cursor = change.apply(cursor);
        segmentBytes = 0;
        return true;
      }
    }

    private boolean isCurrent() {
      return !stopped && number == pass;
    }
  }

  /**
   * The result of verifying a segment.
   *
   * @param next the offset of the replica's next segment, or empty if the replica is done
   * @param skipped 1 if something could not be verified, and otherwise 0
   */
  private record Step(OptionalLong next, int skipped) {
    static final Step SKIPPED = new Step(OptionalLong.empty(), 1);
  }
}
