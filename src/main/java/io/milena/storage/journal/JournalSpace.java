package io.milena.storage.journal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides where the groups of a journal are written, and when it needs more space. A file is free,
 * then current, and then full until the segments of its entries have been synced. This class does
 * no I/O, and is thread-safe.
 */
final class JournalSpace {

  /** The most segments that are synced at once. They share the commits of a file system. */
  static final int SYNCS_MAX = 16;

  private static final int NO_FILE = -1;

  /** The place of a group. */
  record Location(int file, int position) {}

  /**
   * The segments that must be synced now.
   *
   * @param upToSequence the last group whose segments are due
   * @param parallelSyncs how many of them are synced at once
   */
  record Due(long upToSequence, int parallelSyncs) {
    /** Leaves one sync for the segments that have many unsynced bytes. */
    static final Due NO_GROUP = new Due(0, 1);
  }

  private record Full(int file, long lastSequence) {}

  private final JournalLimits limits;
  private final ArrayDeque<Integer> free = new ArrayDeque<>();
  private final List<Full> full = new ArrayList<>();
  private int fileCount;
  private boolean canGrow = true;

  private int current = NO_FILE;
  private int usedBytes;
  private int usedEntries;

  JournalSpace(JournalLimits limits) {
    this.limits = limits;
  }

  /** Returns whether the next group can be this large. That remains true until it is placed. */
  synchronized boolean hasRoom(long sizeBytes, int entries) {
    return sizeBytes <= limits.groupBytesMax()
        && (fitsCurrent(sizeBytes, entries)
            || (!free.isEmpty() && entries <= limits.entriesPerFileMax()));
  }

  private boolean fitsCurrent(long sizeBytes, int entries) {
    return current != NO_FILE
        && usedBytes + sizeBytes <= limits.fileBytes()
        && usedEntries + entries <= limits.entriesPerFileMax();
  }

  /** Allocates the space of the next group, for which {@link #hasRoom} has returned true. */
  synchronized Location place(long sequence, int sizeBytes, int entries) {
    if (!fitsCurrent(sizeBytes, entries)) {
      if (current != NO_FILE) {
        full.add(new Full(current, sequence - 1));
      }
      current = free.removeFirst();
      usedBytes = 0;
      usedEntries = 0;
    }
    Location location = new Location(current, usedBytes);
    usedBytes += sizeBytes;
    usedEntries += entries;
    return location;
  }

  /**
   * Returns the segments to sync. A sync covers more the later it runs, so no group is due until
   * half of the files are full. The pace then doubles with each further file, because a full
   * journal would make all logs sync their own segments.
   */
  synchronized Due due() {
    int half = Math.max(1, (canGrow ? JournalLimits.FILES_MAX : fileCount) / 2);
    int excess = full.size() - half; // At most half, so the shift cannot overflow.
    return excess < 0
        ? Due.NO_GROUP
        : new Due(full.get(excess).lastSequence(), Math.min(SYNCS_MAX, 1 << excess));
  }

  /** Returns whether {@link #release} would free a file. */
  synchronized boolean canRelease(long sequence) {
    return !full.isEmpty() && full.getFirst().lastSequence() <= sequence;
  }

  /** Frees the files whose groups are no longer needed, up to and including a sequence number. */
  synchronized void release(long sequence) {
    while (canRelease(sequence)) {
      free.addLast(full.removeFirst().file());
    }
  }

  /** Returns whether a file should be created. A journal that is hardly used has only one. */
  synchronized boolean wantsFile() {
    boolean isHalfUsed =
        current != NO_FILE && !fitsCurrent(limits.fileBytes() / 2, limits.entriesPerFileMax() / 2);
    int wanted = !full.isEmpty() ? 2 : fileCount == 0 || isHalfUsed ? 1 : 0;
    return fileCount < JournalLimits.FILES_MAX && free.size() < wanted;
  }

  synchronized boolean hasFiles() {
    return fileCount > 0;
  }

  synchronized void onFileCreated() {
    free.addLast(fileCount++);
    canGrow = true;
  }

  /** Records that the disk has no space for another file, so the present ones must suffice. */
  synchronized void onDiskFull() {
    canGrow = false;
  }
}
