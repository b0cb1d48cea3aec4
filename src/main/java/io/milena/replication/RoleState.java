package io.milena.replication;

/**
 * The state that a replica has only in its current role. Each role has the operations that are
 * valid in it. Only {@link ReplicaCore} changes the role, and replaces this state when it does.
 */
public sealed interface RoleState permits Leading, Following, RoleState.Idle {

  /** The partition has no leader, or this node is not one of its replicas. */
  enum Idle implements RoleState {
    IDLE
  }
}
