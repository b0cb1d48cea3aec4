package io.milena.metadata.raft;

/**
 * A membership change that affects a single server (thesis, section 4.1). This restriction
 * guarantees that any majority before the change overlaps any majority after it.
 */
public sealed interface MembershipChange {

  /** Returns the ID of the affected node. */
  int nodeId();

  /** Adds a node as a learner, or demotes a voter to a learner. */
  record AddLearner(int nodeId) implements MembershipChange {}

  /** Promotes a learner that has caught up to a voter. */
  record AddVoter(int nodeId) implements MembershipChange {}

  /** Removes a node. A leader that removes itself resigns once the change is committed. */
  record Remove(int nodeId) implements MembershipChange {}
}
