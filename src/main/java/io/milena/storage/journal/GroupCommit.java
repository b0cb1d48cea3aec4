package io.milena.storage.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the groups of a journal. One group is synced while the next one forms, so the size of a
 * group follows the load and the speed of the disk, without a timer. This class is thread-safe.
 */
final class GroupCommit {

  private static final Logger LOG = LoggerFactory.getLogger(GroupCommit.class);

  /** How long a waiter that blocks can delay the others. */
  private static final long BLOCKED_MS = 100;

  private final JournalSpace space;
  private final JournalFiles files;
  private final DirtySegments dirty;
  private final JournalUpkeep upkeep;
  private final JournalThreads threads;
  private final int syncBytes;

  /** The waiters whose groups have ended. */
  private final Queue<Runnable> ready = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean isReadyWatched = new AtomicBoolean();

  /** Guarded by this, like the next two fields. */
  private PendingGroup forming = new PendingGroup();

  /** The group that is being written, or else the last one. */
  private PendingGroup written = new PendingGroup();

  private boolean isWriting;
  private volatile long syncedSequence;
  private volatile boolean isEnded;

  GroupCommit(
      JournalLimits limits,
      JournalFiles files,
      DirtySegments dirty,
      JournalRecovery recovery,
      BooleanSupplier hasRoomForFile,
      JournalThreads threads) {
    this.space = new JournalSpace(limits);
    this.files = files;
    this.dirty = dirty;
    this.threads = threads;
    this.syncBytes = limits.syncBytes();
    this.upkeep =
        new JournalUpkeep(
            space, files, dirty, recovery, this::syncedSequence, hasRoomForFile, threads);
  }

  /**
   * Adds batches that have been written to their segment. Does not block.
   *
   * @return the sequence number of their group, or 0 if the journal has no room or has ended
   */
  long add(DirtySegments.SegmentFile segment, JournalEntry entry, ByteBuffer batches) {
    long sequence = 0;
    boolean mustStart = false;
    synchronized (this) {
      if (!isEnded && space.hasRoom(forming.sizeBytesWith(entry), forming.entryCount() + 1)) {
        forming.add(entry, batches);
        sequence = forming.sequence;
        dirty.add(segment, sequence, entry.sizeBytes(), syncBytes);
        mustStart = !isWriting;
        isWriting = true;
      }
    }
    if (mustStart) {
      threads.groups().execute(this::writeGroup);
    } else if (sequence == 0) {
      upkeep.review();
    }
    return sequence;
  }

  /** See {@link Journal#prepare}. */
  boolean prepare() {
    upkeep.review();
    return space.hasFiles() && !isEnded;
  }

  /** Returns the last group that is durable, as are all earlier ones. */
  long syncedSequence() {
    return syncedSequence;
  }

  /** Returns whether the journal has failed or is closed, so that no more groups are synced. */
  boolean isEnded() {
    return isEnded;
  }

  /** Runs an action once a group is synced, or the journal has ended. That may be at once. */
  void whenSynced(long sequence, Runnable action) {
    synchronized (this) {
      if (sequence > syncedSequence && !isEnded) {
        (sequence == forming.sequence ? forming : written).waiters.add(action);
        return;
      }
    }
    action.run();
  }

  private void writeGroup() {
    PendingGroup group;
    JournalSpace.Location location;
    synchronized (this) {
      group = forming;
      location = space.place(group.sequence, group.sizeBytes(), group.entryCount());
      forming = group.next(written);
      written = group;
    }
    try {
      files.write(location, group.seal(files.salt));
    } catch (IOException | RuntimeException e) {
      if (!isEnded) {
        LOG.error(
            "Writes will be slower until the node restarts, because a journal has failed: {}. Check"
                + " the disk",
            e.toString());
      }
      end();
      return;
    }
    boolean hasNext;
    synchronized (this) {
      syncedSequence = group.sequence;
      takeWaiters(group);
      hasNext = forming.entryCount() > 0 && !isEnded;
      isWriting = hasNext;
    }
    // A waiter runs its replica on this thread, so the next group gets another one.
    if (hasNext) {
      threads.groups().execute(this::writeGroup);
    }
    upkeep.review();
    runWaiters();
  }

  private void takeWaiters(PendingGroup group) {
    ready.addAll(group.waiters);
    group.waiters.clear();
  }

  private void runWaiters() {
    for (Runnable waiter = ready.poll(); waiter != null; waiter = ready.poll()) {
      if (!ready.isEmpty() && !isReadyWatched.get() && !isReadyWatched.getAndSet(true)) {
        threads.clock().delayed(BLOCKED_MS, threads.groups()).execute(this::takeOverWaiters);
      }
      waiter.run();
    }
  }

  private void takeOverWaiters() {
    isReadyWatched.set(false);
    runWaiters();
  }

  /** Accepts no more entries, and runs all waiters. Their segments have the batches too. */
  void end() {
    upkeep.stop();
    synchronized (this) {
      isEnded = true;
      takeWaiters(written);
      takeWaiters(forming);
    }
    runWaiters();
  }
}
