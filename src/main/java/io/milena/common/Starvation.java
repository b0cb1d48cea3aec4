package io.milena.common;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Detects that a process is <i>starved</i>: it is kept off the CPU again and again, and gets only a
 * small part of a core, as under a low CPU limit. It has no timer of its own, and takes the time as
 * an argument. Thread-safe.
 *
 * <p>A starved process cannot determine whether another node, a disk or it itself is slow. Its
 * false verdicts would start elections, connections and threads, which take the little CPU time
 * that it has. Its failure detectors therefore run slower, as in Lifeguard (Dadgar et al., DSN
 * 2018).
 *
 * <p>Late timers fill a leaky bucket. The slowdown follows its level, so nodes that are starved
 * together slow down and recover at about the same pace, and their heartbeats stay in time.
 */
public final class Starvation {

  /** The highest {@link #slowdown}. */
  public static final int SLOWDOWN_MAX = 8;

  /** The CPU time of a process that cannot measure it, and is therefore never starved. */
  static final long UNKNOWN = -1;

  /** Timers are less late than this on a machine that is merely busy. */
  private static final long STALL_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(30);

  /** The most that one stall adds. The bucket tolerates as much, so one pause has no effect. */
  private static final long STALL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(150);

  /** The further level that raises the slowdown by 1. */
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long LEVEL_NANOS_MAX = STALL_NANOS_MAX + SLOWDOWN_MAX * STEP_NANOS;

  /** The bucket leaks the elapsed time divided by this number. */
  private static final int LEAK_PART = 10;

  /** A process that gets a core divided by this number has enough time for its heartbeats. */
  private static final int ENOUGH_CORE_PART = 4;

  /** The period of the first measurement of the CPU time, which must precede the first timeout. */
  private static final long FIRST_PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The unit of the times in {@code /proc}, which is the same on all common architectures. */
  private static final long CPU_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final Starvation OF_PROCESS = new Starvation(Starvation::readCpuNanos);

  /**
   * The state after a stall.
   *
   * @param limit the slowdown that the process's share of a core justifies
   */
  private record Bucket(long atNanos, long levelNanos, int limit) {
    long levelNanosAt(long nowNanos) {
      return Math.max(0, levelNanos - Math.max(0, nowNanos - atNanos) / LEAK_PART);
    }
  }

  private final LongSupplier cpuNanos;

  /** Written under the lock of this object, which also guards the following fields. */
  private volatile Bucket bucket = new Bucket(0, 0, 1);

  private long lateTimerNanos;
  private long periodStartNanos;
  private long periodStartCpuNanos;

  /**
   * @param cpuNanos supplies the CPU time of the process, or {@link #UNKNOWN}
   */
  Starvation(LongSupplier cpuNanos) {
    this.cpuNanos = cpuNanos;
  }

  /** Returns the detector that {@link Clock#system} reports. */
  public static Starvation ofProcess() {
    return OF_PROCESS;
  }

  /**
   * Records that a timer has fired. Its thread must run only brief tasks, so that nothing but a
   * lack of CPU time can delay it.
   */
  public void onTimer(long dueNanos, long nowNanos) {
    if (nowNanos - dueNanos >= STALL_NANOS_MIN) {
      onStall(nowNanos - dueNanos, nowNanos);
    }
  }

  private synchronized void onStall(long lateNanos, long nowNanos) {
    Bucket before = bucket;
    long levelNanos = before.levelNanosAt(nowNanos);
    int limit = before.limit();
    long stallNanos = Math.min(lateNanos, STALL_NANOS_MAX);
    long sinceLateTimerNanos = nowNanos - lateTimerNanos;
    lateTimerNanos = nowNanos;
    if (levelNanos == 0) {
      limit = 1;
      periodStartNanos = nowNanos;
      periodStartCpuNanos = cpuNanos.getAsLong();
    } else if (sinceLateTimerNanos < STALL_NANOS_MIN) {
      return; // The same stall has delayed several timers.
    } else {
      stallNanos = Math.min(stallNanos, sinceLateTimerNanos);
      if (nowNanos - periodStartNanos >= (limit == 1 ? FIRST_PERIOD_NANOS : PERIOD_NANOS)) {
        limit = endPeriod(nowNanos);
      }
    }
    bucket = new Bucket(nowNanos, Math.min(LEVEL_NANOS_MAX, levelNanos + stallNanos), limit);
  }

  /** Returns the slowdown that the CPU time of the period justifies, and starts the next one. */
  private int endPeriod(long nowNanos) {
    long cpuNowNanos = cpuNanos.getAsLong();
    boolean isKnown = cpuNowNanos != UNKNOWN && periodStartCpuNanos != UNKNOWN;
    long usedNanos = Math.max(CPU_TICK_NANOS, cpuNowNanos - periodStartCpuNanos);
    long enoughNanos = (nowNanos - periodStartNanos) / ENOUGH_CORE_PART;
    periodStartNanos = nowNanos;
    periodStartCpuNanos = cpuNowNanos;
    return isKnown ? Math.clamp(enoughNanos / usedNanos, 1, SLOWDOWN_MAX) : 1;
  }

  /** See {@link Clock#slowdown}. */
  int slowdown(long nowNanos) {
    Bucket last = bucket;
    long steps = (last.levelNanosAt(nowNanos) - STALL_NANOS_MAX) / STEP_NANOS;
    return Math.clamp(1 + steps, 1, last.limit());
  }

  /**
   * The JDK's ways to read this value load many classes, for which a starved process has no time.
   */
  static long readCpuNanos() {
    try (InputStream file = new FileInputStream("/proc/self/stat")) {
      String line = new String(file.readNBytes(512), StandardCharsets.ISO_8859_1);
      // The name of the process is the second field. The 14th and 15th are its user and system
      // time.
      String[] fields = line.substring(line.lastIndexOf(')') + 2).split(" ", 14);
      return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * CPU_TICK_NANOS;
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException unavailable) {
      return UNKNOWN;
    }
  }
}
