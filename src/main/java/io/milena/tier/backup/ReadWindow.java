package io.milena.tier.backup;

/**
 * Selects the objects that an audit reads. An object's digest gives it a fixed time in each period,
 * so adjacent windows read every object once per period, without any state for it.
 *
 * @param fromMs the inclusive start, in milliseconds since the epoch
 * @param toMs the exclusive end
 */
record ReadWindow(long fromMs, long toMs) {

  /** 14 days, like the default interval of scrubbing. */
  static final long PERIOD_MS = 14L * 24 * 60 * 60 * 1_000;

  boolean includes(long digest) {
    return Math.floorMod(Math.floorMod(digest, PERIOD_MS) - fromMs, PERIOD_MS) < toMs - fromMs;
  }
}
