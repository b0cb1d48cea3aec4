package io.milena.storage.journal;

/**
 * The sizes of a journal, which follow from the size of its disk.
 *
 * @param fileBytes the size of each file, a multiple of the block size
 */
record JournalLimits(int fileBytes) {

  /** A larger journal needs fewer syncs of segments, but recovery may have to replay all of it. */
  static final int FILES_MAX = 32;

  static final int FILE_BYTES_MAX = 16 << 20;
  private static final int FILE_BYTES_MIN = 4 * StoredGroup.BLOCK_BYTES;
  private static final int DISK_BYTES_PER_BYTE = 32;

  /** Recovery keeps every entry on the heap, so small ones count as this large. */
  private static final int BYTES_PER_ENTRY = 1_280;

  /** This limits that heap to about 25 MB. */
  private static final int ENTRIES_MAX = 200_000;

  private static final int DIRECT_BYTES_MAX = 128 << 10;

  /** Returns the limits for a disk of the given size, which is 0 if it is unknown. */
  static JournalLimits ofDisk(long totalBytes) {
    long share = totalBytes == 0 ? FILE_BYTES_MAX : totalBytes / DISK_BYTES_PER_BYTE / FILES_MAX;
    return new JournalLimits(
        Integer.highestOneBit(Math.clamp(share, FILE_BYTES_MIN, FILE_BYTES_MAX)));
  }

  /**
   * Returns the size of the largest group. A journal has two buffers that can grow to this size.
   */
  int groupBytesMax() {
    return fileBytes / 2;
  }

  int entriesPerFileMax() {
    return Math.min(fileBytes / BYTES_PER_ENTRY, ENTRIES_MAX / FILES_MAX);
  }

  /**
   * Returns the bytes per flush from which a log syncs its own segment. On a disk of the usual size
   * this is 128 KiB, which takes about as long to write again as a sync takes.
   */
  int directBytes() {
    return Math.min(fileBytes / 32, DIRECT_BYTES_MAX);
  }

  /**
   * Returns the unsynced bytes from which a segment is synced in the background, usually 1 MiB. The
   * groups would wait for the disk during a much larger sync.
   */
  int syncBytes() {
    return 8 * directBytes();
  }
}
