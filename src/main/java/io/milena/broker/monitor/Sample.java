package io.milena.broker.monitor;

/**
 * A node's counters at one point in time, accumulated since the node started.
 *
 * @param atMs the time of the sample, in milliseconds since the epoch
 * @param cpuMs the CPU time that the process has used
 * @param logBytes the current size of the node's replicas on disk, which is a gauge rather than a
 *     counter
 */
public record Sample(
    long atMs, long cpuMs, long recordsIn, long bytesIn, long bytesOut, long logBytes) {

  /** The interval between the samples that a node retains. */
  public static final long STEP_MS = 10_000;

  /** The number of samples that a node retains, which covers one hour. */
  public static final int RETAINED = 361;

  /** Returns the average load since an earlier sample of the same node. */
  public Load since(Sample before) {
    long ms = atMs - before.atMs;
    return new Load(
        perSecond(cpuMs - before.cpuMs, ms) / 1000,
        perSecond(recordsIn - before.recordsIn, ms),
        perSecond(bytesIn - before.bytesIn, ms),
        perSecond(bytesOut - before.bytesOut, ms),
        logBytes);
  }

  /**
   * Returns a rate rounded to one decimal place, or 0 if a counter was reset or the clock moved
   * backwards.
   */
  static double perSecond(long count, long ms) {
    return count <= 0 || ms <= 0 ? 0 : Math.round(count * 10_000.0 / ms) / 10.0;
  }
}
