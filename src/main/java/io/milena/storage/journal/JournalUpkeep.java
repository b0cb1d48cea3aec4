package io.milena.storage.journal;

import io.milena.storage.segment.ForceFailedException;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides a journal with space: it syncs segments, releases the files that they no longer need,
 * and creates new ones. Nothing waits for this work, because logs sync their own segments while the
 * journal has no room. This class is thread-safe.
 */
final class JournalUpkeep {

  private static final Logger LOG = LoggerFactory.getLogger(JournalUpkeep.class);

  private static final long RETRY_MS = 5_000;

  private final JournalSpace space;
  private final JournalFiles files;
  private final DirtySegments dirty;
  private final JournalRecovery recovery;
  private final LongSupplier syncedSequence;
  private final BooleanSupplier hasRoomForFile;
  private final JournalThreads threads;

  private final AtomicInteger runningSyncs = new AtomicInteger();
  private final AtomicBoolean isChangingFiles = new AtomicBoolean();
  private final AtomicBoolean isRetryScheduled = new AtomicBoolean();
  private volatile boolean isGrowthPaused;
  private volatile boolean isReleasePaused;
  private volatile boolean isStopped;

  /** Confined to the task that changes the files. */
  private boolean hasReportedFailure;

  JournalUpkeep(
      JournalSpace space,
      JournalFiles files,
      DirtySegments dirty,
      JournalRecovery recovery,
      LongSupplier syncedSequence,
      BooleanSupplier hasRoomForFile,
      JournalThreads threads) {
    this.space = space;
    this.files = files;
    this.dirty = dirty;
    this.recovery = recovery;
    this.syncedSequence = syncedSequence;
    this.hasRoomForFile = hasRoomForFile;
    this.threads = threads;
  }

  /** Starts the work that is due. Does not block. */
  void review() {
    if (isStopped) {
      return;
    }
    JournalSpace.Due due = space.due();
    while (beginSync(due)) {
      due = space.due();
    }
    if ((mustRelease() || mustGrow()) && isChangingFiles.compareAndSet(false, true)) {
      threads.inBackground(this::changeFiles);
    }
  }

  private synchronized boolean beginSync(JournalSpace.Due due) {
    DirtySegments.Sync next =
        runningSyncs.get() < due.parallelSyncs() ? dirty.begin(due.upToSequence()) : null;
    if (next != null) {
      start(next);
    }
    return next != null;
  }

  private void start(DirtySegments.Sync sync) {
    runningSyncs.incrementAndGet();
    threads.inBackground(() -> run(sync));
  }

  private void run(DirtySegments.Sync sync) {
    try {
      sync.segment().sync();
      dirty.onSynced(sync);
    } catch (ForceFailedException e) {
      LOG.error(
          "The journal keeps the records of a failed log until the node restarts, so writes to its"
              + " disk will be slower: {}. Check the disk",
          e.getMessage());
    } catch (IOException shortage) {
      dirty.postpone(sync);
      retryLater();
    }
    runningSyncs.decrementAndGet();
    review();
  }

  /** Returns the last group that is not needed. A group that is synced has no unknown segment. */
  private long releasableSequence() {
    long synced = syncedSequence.getAsLong();
    return Math.min(synced, dirty.firstNeededSequence() - 1);
  }

  private boolean mustRelease() {
    return !isReleasePaused && space.canRelease(releasableSequence());
  }

  private boolean mustGrow() {
    return !isGrowthPaused && space.wantsFile();
  }

  private void changeFiles() {
    try {
      if (mustRelease()) {
        long sequence = releasableSequence();
        files.release(sequence);
        space.release(sequence);
      } else if (mustGrow()) {
        grow();
      }
    } catch (IOException e) {
      if (!hasReportedFailure && !isStopped && !LogFailedException.isShortage(e)) {
        hasReportedFailure = true;
        LOG.warn(
            "Writes will be slower until the journal gets more space: {}. Check the disk",
            e.toString());
      }
      isReleasePaused = true;
      pauseGrowth();
    }
    isChangingFiles.set(false);
    review();
  }

  private void grow() throws IOException {
    if (recovery.deleteJournal() && hasRoomForFile.getAsBoolean()) {
      files.create();
      space.onFileCreated();
    } else {
      pauseGrowth();
    }
  }

  private void pauseGrowth() {
    isGrowthPaused = true;
    space.onDiskFull();
    retryLater();
  }

  private void retryLater() {
    if (isRetryScheduled.compareAndSet(false, true)) {
      threads.clock().delayed(RETRY_MS, threads::inBackground).execute(this::retry);
    }
  }

  /** The next append resumes the other work, so an idle journal has no timer. */
  private void retry() {
    isRetryScheduled.set(false);
    isGrowthPaused = false;
    isReleasePaused = false;
    if (!isStopped) {
      dirty.takePostponed().forEach(this::start);
    }
  }

  /** Starts no more work. */
  void stop() {
    isStopped = true;
  }
}
