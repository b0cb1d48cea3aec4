package io.milena.common.budget;

import java.util.concurrent.atomic.AtomicLong;

/** The heap of one kind of retained state on a node. This class is thread-safe. */
public final class StateAccount {

  private final String name;
  private final NodeMemory memory;
  private final AtomicLong held = new AtomicLong();
  private volatile double claimFactor = 1;

  StateAccount(String name, NodeMemory memory) {
    this.name = name;
    this.memory = memory;
  }

  /** Returns the memory of the node that holds this state. */
  public NodeMemory memory() {
    return memory;
  }

  public long heldBytes() {
    return held.get();
  }

  /** Counts state that exists, or releases it if the number is negative. */
  public void add(long bytes) {
    held.addAndGet(bytes);
  }

  /** Replaces the count, for an owner that keeps its own. */
  public void set(long bytes) {
    held.set(bytes);
  }

  /**
   * Returns how many more bytes of stored state the node can load. The result is negative if it
   * already holds too much.
   */
  public long loadableBytes() {
    return memory.loadableBytes();
  }

  /**
   * Sets how many bytes the node claims for each byte that it holds, which leaves room for the
   * state of a failed node.
   *
   * @param factor at least 1
   */
  public void claim(double factor) {
    claimFactor = factor;
  }

  long claimedBytes() {
    return (long) (held.get() * claimFactor);
  }

  @Override
  public String toString() {
    long inheritable = claimedBytes() - heldBytes();
    return NodeMemory.mebibytes(heldBytes())
        + " for "
        + name
        + (inheritable > 0
            ? " (and reserves " + NodeMemory.mebibytes(inheritable) + " for a failover)"
            : "");
  }
}
