package io.milena.metadata.balance;

import java.util.Collection;

/** A file system that holds log directories of a node. Other programs may use it too. */
public record Volume(long totalBytes, long usedBytes) {

  /**
   * The fraction of the space that other programs leave free which replicas may occupy regardless
   * of the disk limit. Without it, a little data could not move on a disk that is full of other
   * files, such as that of a workstation.
   */
  static final double EXEMPT_FRACTION = 0.1;

  /** Returns the sum of several volumes. */
  public static Volume sum(Collection<Volume> volumes) {
    return new Volume(
        volumes.stream().mapToLong(Volume::totalBytes).sum(),
        volumes.stream().mapToLong(Volume::usedBytes).sum());
  }

  /** Returns the bytes above a percentage of the size. The result is negative below it. */
  public long bytesAbove(int percent) {
    return usedBytes - (long) (totalBytes / 100.0 * percent);
  }

  /**
   * Returns the bytes of replicas that must leave to meet a disk limit, or at most 0 if none must.
   *
   * @param heldBytes the size of the replicas on this volume
   */
  long excessBytes(int percent, long heldBytes) {
    long exempt = (long) (EXEMPT_FRACTION * (totalBytes - usedBytes + heldBytes));
    return Math.min(bytesAbove(percent), heldBytes - exempt);
  }

  double usedFraction() {
    return totalBytes == 0 ? 1 : (double) usedBytes / totalBytes;
  }
}
