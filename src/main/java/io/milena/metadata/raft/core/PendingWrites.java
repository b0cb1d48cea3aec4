package io.milena.metadata.raft.core;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The writes that a server has requested and that are not durable yet. It distinguishes a slow
 * disk, which completes its flushes, from a stalled one.
 */
final class PendingWrites {

  /** How many times as long as the previous flush the next may take. A snapshot needs several. */
  private static final int SLOWDOWN_MAX = 3;

  /**
   * The longest flush that is taken for the disk's normal speed, in multiples of the stall time.
   */
  private static final int NORMAL_STALLS_MAX = 2;

  /**
   * A write.
   *
   * @param lastIndex the end of the log that it makes durable
   * @param hasHardState whether it stores a new epoch or a vote
   */
  record Write(long sequence, int epoch, long lastIndex, boolean hasHardState) {}

  private final ArrayDeque<Write> writes = new ArrayDeque<>();
  private final int stallTicks;
  private int hardStates;

  /** The ticks since a flush completed, or since a write found the disk idle. */
  private int waitedTicks;

  private int flushTicks;

  PendingWrites(int stallTicks) {
    this.stallTicks = stallTicks;
  }

  void add(Write write) {
    writes.addLast(write);
    hardStates += write.hasHardState() ? 1 : 0;
  }

  void tick() {
    if (!writes.isEmpty() && waitedTicks < Integer.MAX_VALUE) {
      waitedTicks++;
    }
  }

  /** Records that the disk has completed a part of a write. */
  void flushed() {
    if (!writes.isEmpty()) {
      flushTicks = Math.min(waitedTicks, NORMAL_STALLS_MAX * stallTicks);
      waitedTicks = 0;
    }
  }

  /** Removes and returns the writes up to a sequence number, which have become durable. */
  List<Write> persisted(long sequence) {
    flushed();
    List<Write> durable = new ArrayList<>();
    while (!writes.isEmpty() && writes.peekFirst().sequence() <= sequence) {
      durable.add(writes.removeFirst());
      hardStates -= durable.getLast().hasHardState() ? 1 : 0;
    }
    return durable;
  }

  boolean isEmpty() {
    return writes.isEmpty();
  }

  /** Returns whether the current epoch or vote is not durable yet. */
  boolean hasHardState() {
    return hardStates > 0;
  }

  /** Returns the ticks that the current flush has taken so far, or 0 if the disk is idle. */
  int waitedTicks() {
    return waitedTicks;
  }

  /** Returns the ticks that the previous flush took, without the one in which it began. */
  int flushTicks() {
    return Math.max(0, flushTicks - 1);
  }

  /**
   * Returns for how many ticks the current flush has lasted longer than this disk's speed explains.
   */
  int overdueTicks() {
    return Math.max(0, waitedTicks - SLOWDOWN_MAX * flushTicks());
  }

  boolean isStalled() {
    return overdueTicks() >= stallTicks;
  }
}
