package io.milena.replication;

import io.milena.storage.batch.LogConfig;

/**
 * The part of a topic's effective configuration that applies to a replica.
 *
 * @param log the log's configuration
 * @param minInSyncReplicas {@code min.insync.replicas}, the ISR size below which acks=all is
 *     rejected; a leader receives this value together with the ISR
 * @param allowsUncleanElection {@code unclean.leader.election.enable}
 */
public record ReplicaConfig(LogConfig log, int minInSyncReplicas, boolean allowsUncleanElection) {

  /** Creates a configuration that does not allow unclean elections. */
  public ReplicaConfig(LogConfig log, int minInSyncReplicas) {
    this(log, minInSyncReplicas, false);
  }
}
