package io.milena.metadata.balance;

import java.util.Collection;

/** A file system that holds log directories of a node. Other programs may use it too. */
public record Volume(long totalBytes, long usedBytes) {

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

  double usedFraction() {
    return totalBytes == 0 ? 1 : (double) usedBytes / totalBytes;
  }
}
