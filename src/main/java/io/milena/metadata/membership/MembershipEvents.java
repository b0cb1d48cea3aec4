package io.milena.metadata.membership;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the fencings and elections that a node has seen since its startup. They last only seconds,
 * so a gauge would miss them. This class is thread-safe.
 */
public final class MembershipEvents {

  private final AtomicLong elections = new AtomicLong();
  private final AtomicLong sessionTimeouts = new AtomicLong();
  private final AtomicLong fencings = new AtomicLong();

  /** Returns how often this node has learned of a new metadata leader, including the first one. */
  public long elections() {
    return elections.get();
  }

  /**
   * Returns how often this node, as the metadata leader, found that a node's session had expired.
   */
  public long sessionTimeouts() {
    return sessionTimeouts.get();
  }

  /** Returns how often this node was fenced while it was running. */
  public long fencings() {
    return fencings.get();
  }

  public void countElection() {
    elections.incrementAndGet();
  }

  public void countSessionTimeout() {
    sessionTimeouts.incrementAndGet();
  }

  public void countFencing() {
    fencings.incrementAndGet();
  }
}
