package io.milena.storage;

import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The part of a volume that appends leave free, because retention, compaction, recovery and the
 * metadata must write before they can free anything. It is 5 % of the volume, and at most 1 GiB.
 *
 * <p>A measurement of the free space is a system call, so each one grants a credit that the next
 * appends use up. The credit is small enough that most of the reserve remains if the measurement is
 * outdated. This class is thread-safe and takes no lock.
 */
public final class DiskReserve {

  /** The reserve of a log that belongs to no log directory. It never rejects an append. */
  static final DiskReserve NONE = new DiskReserve(null);

  private static final int PERCENT = 5;

  /** This is the default of {@code segment.bytes}, which limits the output of a compaction. */
  private static final long BYTES_MAX = 1L << 30;

  private static final int CREDITS_PER_RESERVE = 8;

  /** The smallest append can allocate a whole block. */
  private static final int BLOCK_BYTES = 4096;

  private final @Nullable Path directory;
  private final AtomicLong creditBytes = new AtomicLong();
  private volatile @Nullable FileStore store;

  /**
   * The room that ends the shortage after a rejected append, or else 0. It is at least one credit,
   * because the small appends that still fit would otherwise end the shortage again and again.
   */
  private volatile long neededBytes;

  DiskReserve(@Nullable Path directory) {
    this.directory = directory;
  }

  /** The sizes of a volume, which are 0 if they cannot be determined. */
  private record Space(long totalBytes, long freeBytes) {

    long reserveBytes() {
      return Math.min(BYTES_MAX, totalBytes / 100 * PERCENT);
    }

    boolean hasRoomFor(long bytes) {
      return totalBytes == 0 || freeBytes - bytes >= reserveBytes();
    }

    long creditBytesMax() {
      return reserveBytes() / CREDITS_PER_RESERVE;
    }

    long creditAfter(long bytes) {
      return totalBytes == 0
          ? BYTES_MAX
          : Math.clamp(freeBytes - bytes - reserveBytes(), 0, creditBytesMax());
    }
  }

  /**
   * Admits an append to a log.
   *
   * @throws LogFailedException with the kind {@code SHORTAGE} if it would use the reserve
   */
  void admit(Path log, int sizeBytes) {
    long cost = (long) sizeBytes + BLOCK_BYTES;
    if (creditBytes.addAndGet(-cost) >= 0) {
      return;
    }
    Space space = measure();
    boolean hasRoom = space.hasRoomFor(cost);
    creditBytes.set(space.creditAfter(cost));
    if (hasRoom && neededBytes > 0) {
      neededBytes = space.hasRoomFor(space.creditBytesMax()) ? 0 : space.creditBytesMax();
    } else if (!hasRoom) {
      neededBytes = Math.max(cost, space.creditBytesMax());
      throw LogFailedException.ofReserve(log, sizeBytes, space.freeBytes(), space.reserveBytes());
    }
  }

  /** Makes the next append measure the space, which another process may have taken. */
  void onWriteFailed() {
    creditBytes.set(0);
  }

  /** Returns whether too little space is left for appends. This makes a system call. */
  public boolean isFull() {
    boolean isFull = !measure().hasRoomFor(neededBytes);
    if (!isFull) {
      neededBytes = 0;
    }
    return isFull;
  }

  /** Returns whether an append was rejected, and no later measurement has found enough room. */
  public boolean isRejecting() {
    return neededBytes > 0;
  }

  /** Returns whether a file that is not essential leaves twice the reserve free. */
  boolean canSpare(long sizeBytes) {
    Space space = measure();
    return space.hasRoomFor(sizeBytes + space.reserveBytes());
  }

  /** Returns the size of the volume, or 0 if it cannot be determined. */
  long totalBytes() {
    return measure().totalBytes();
  }

  /** Returns the free space, including the reserve, or 0 if it cannot be determined. */
  long freeBytes() {
    return measure().freeBytes();
  }

  private Space measure() {
    if (directory == null) {
      return new Space(0, 0);
    }
    try {
      FileStore known = store;
      if (known == null) {
        known = Files.getFileStore(directory); // This parses the mount table.
        store = known;
      }
      return new Space(known.getTotalSpace(), known.getUsableSpace());
    } catch (IOException unknown) {
      return new Space(0, 0); // The write itself shows whether the disk works.
    }
  }
}
