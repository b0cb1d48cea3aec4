package io.milena.replication;

import io.milena.metadata.image.Mirror;
import io.milena.storage.batch.LogConfig;
import org.jspecify.annotations.Nullable;

/**
 * The part of a topic's effective configuration that applies to a replica.
 *
 * @param log the log's configuration
 * @param minInSyncReplicas {@code min.insync.replicas}, the ISR size below which acks=all is
 *     rejected; a leader receives this value together with the ISR
 * @param allowsUncleanElection {@code unclean.leader.election.enable}
 * @param mirror the topic's state in a cluster link, or null if no link has ever copied it
 */
public record ReplicaConfig(
    LogConfig log, int minInSyncReplicas, boolean allowsUncleanElection, @Nullable Mirror mirror) {

  /** Creates a configuration that does not allow unclean elections. */
  public ReplicaConfig(LogConfig log, int minInSyncReplicas) {
    this(log, minInSyncReplicas, false);
  }

  /** Creates the configuration of a topic that is not a mirror. */
  public ReplicaConfig(LogConfig log, int minInSyncReplicas, boolean allowsUncleanElection) {
    this(log, minInSyncReplicas, allowsUncleanElection, null);
  }
}
