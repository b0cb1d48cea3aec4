package io.milena.monitor;

/**
 * A node's counters at one moment, all since its start.
 *
 * @param atMs in milliseconds since 1970
 * @param cpuMs that its process has used
 * @param logBytes no counter: what its replicas have on its disks
 */
public record Sample(
    long atMs, long cpuMs, long recordsIn, long bytesIn, long bytesOut, long logBytes) {

  /** From one sample that a node keeps to the next. */
  public static final long STEP_MS = 10_000;

  /** How many it keeps: an hour. */
  public static final int KEPT = 361;

  /** What happened since an earlier sample of the same node. */
  public Load since(Sample before) {
    long ms = atMs - before.atMs;
    return new Load(
        perSecond(cpuMs - before.cpuMs, ms) / 1000,
        perSecond(recordsIn - before.recordsIn, ms),
        perSecond(bytesIn - before.bytesIn, ms),
        perSecond(bytesOut - before.bytesOut, ms),
        logBytes);
  }

  /** To a tenth. 0 where a counter began anew, or a clock was set back. */
  static double perSecond(long count, long ms) {
    return count <= 0 || ms <= 0 ? 0 : Math.round(count * 10_000.0 / ms) / 10.0;
  }
}
