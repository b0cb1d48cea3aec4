package io.milena.replication;

/** The current role of a replica. */
public enum ReplicaRole {
  /** The replica is the leader in {@link ReplicaView#leaderEpoch()}. */
  LEADER,
  /** The replica fetches from the leader. */
  FOLLOWER,
  /** The replica is recovering or stopping, or the partition has no leader. */
  IDLE,
  /**
   * The log has failed or its directory is gone. Reads and writes fail with KAFKA_STORAGE_ERROR.
   */
  OFFLINE
}
