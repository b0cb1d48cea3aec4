package io.milena.node;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.network.KafkaServer;
import io.milena.network.handler.PrivateApi;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSettings;
import io.milena.node.settings.StartupException;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.transport.FollowerLinks;
import io.milena.replication.transport.ReplicaFetchServer;
import io.milena.replication.transport.ReplicaFetchSettings;
import io.milena.replication.transport.ReplicationThrottle;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** The leader side and the follower side of a node's replica fetch protocol. */
final class Replication {
  private final int nodeId;
  private final Uuid clusterId;
  private final MetadataService metadata;
  private final ReplicaDirectory replicas;
  private final ReplicaFetchSettings settings;
  private final Clock clock;
  private final ReplicationThrottle throttle;
  private final ReplicaFetchServer leading;
  private final AtomicReference<@Nullable FollowerLinks> following = new AtomicReference<>();

  Replication(
      int nodeId,
      Uuid clusterId,
      MetadataService metadata,
      ReplicaDirectory replicas,
      ReplicaFetchSettings settings,
      Clock clock) {
    this.nodeId = nodeId;
    this.clusterId = clusterId;
    this.metadata = metadata;
    this.replicas = replicas;
    this.settings = settings;
    this.clock = clock;
    this.throttle = new ReplicationThrottle(nodeId);
    this.leading = new ReplicaFetchServer(nodeId, clusterId, metadata, replicas, throttle, clock);
  }

  static ReplicaFetchSettings settings(NodeConfig config) {
    ReplicaFetchSettings defaults = ReplicaFetchSettings.DEFAULTS;
    try {
      return new ReplicaFetchSettings(
          config.kafkaInt("replica.fetch.wait.max.ms", defaults.maxWaitMs()),
          config.kafkaInt("replica.fetch.response.max.bytes", defaults.maxBytes()),
          config.kafkaInt("replica.fetch.max.bytes", defaults.partitionMaxBytes()),
          config.kafkaInt("replica.fetch.backoff.ms", defaults.backoffMs()));
    } catch (IllegalArgumentException outOfRange) {
      throw StartupException.wrongConfiguration(
          String.valueOf(outOfRange.getMessage()), outOfRange);
    }
  }

  /** Sets the rate limits for throttled replicas. */
  void limit(NodeSettings.Rates rates) {
    throttle.limit(rates.leading(), rates.following(), clock.monotonicNanos());
    throttle.limitRebalancing(rates.rebalancing(), clock.monotonicNanos());
  }

  /** Returns the inter-node APIs that the leader side serves. */
  List<PrivateApi> apis() {
    return leading.apis();
  }

  /**
   * Starts leading and following according to the metadata images. The replicas must already be
   * subscribed to the images.
   *
   * @param server the server whose event loops run the connections to leaders
   * @param nodeEpoch supplies the current epoch of this node's registration
   */
  void start(KafkaServer server, LongSupplier nodeEpoch) {
    FollowerLinks links =
        new FollowerLinks(
            nodeId,
            clusterId,
            nodeEpoch,
            metadata,
            replicas,
            server.loops(),
            settings,
            throttle,
            clock);
    following.set(links);
    metadata.subscribe(throttle);
    metadata.subscribe(leading);
    metadata.subscribe(links);
  }

  /** Stops fetching from leaders. Must be called before the listeners are stopped. */
  void close() {
    FollowerLinks links = following.getAndSet(null);
    if (links != null) {
      links.close();
    }
  }
}
