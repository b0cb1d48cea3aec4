package io.milena.node;

import io.milena.metadata.actor.MetadataQuorumSettings;
import io.milena.metadata.membership.PeerActivityTracker;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.RaftConfig;
import io.milena.node.joining.ClusterIdentity;
import io.milena.node.settings.NodeConfig;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

/** Builds the settings of a node's member of the metadata quorum. */
final class MetadataSettings {

  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(30);

  /** The Raft tick. An election starts after 18 to 36 ticks without contact with a leader. */
  private static final Duration TICK_INTERVAL = Duration.ofMillis(50);

  /**
   * A node that has had no contact for this many session timeouts has long been replaced. With a
   * smaller value, all partition leaders would stop while an unresponsive metadata leader is
   * replaced.
   */
  private static final int ISOLATION_TIMEOUTS = 2;

  private MetadataSettings() {}

  /**
   * @param staticConfig the node's static configuration, under Kafka's names
   * @param peerActivity tracks other traffic from other nodes as evidence that they are alive
   * @param loadBySet supplies the load of each replica set
   */
  static MetadataQuorumSettings of(
      NodeConfig config,
      ClusterIdentity identity,
      Map<String, String> staticConfig,
      PeerActivityTracker peerActivity,
      Supplier<Map<Integer, Long>> loadBySet) {
    int nodeId = identity.nodeId();
    return new MetadataQuorumSettings(
        RaftConfig.defaults(nodeId),
        identity.founder() ? Membership.ofVoters(nodeId) : Membership.EMPTY,
        staticConfig,
        new SecureRandom().nextLong(),
        TICK_INTERVAL,
        SUBMIT_TIMEOUT,
        config.cluster().sessionTimeout(),
        config.cluster().voters(),
        MetadataQuorumSettings.DEFAULT_SNAPSHOT_BYTES,
        peerActivity,
        loadBySet,
        "",
        "");
  }

  /**
   * Returns how long a node may be without contact with the metadata leader before it considers
   * itself partitioned from the cluster.
   */
  static Duration isolationTimeout(NodeConfig config) {
    // Avoids multipliedBy, which initializes BigDecimal and costs a twentieth of the startup time.
    return Duration.ofNanos(config.cluster().sessionTimeout().toNanos() * ISOLATION_TIMEOUTS);
  }
}
