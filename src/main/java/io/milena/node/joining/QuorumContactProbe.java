package io.milena.node.joining;

import akka.actor.typed.ActorSystem;
import io.milena.cluster.ClusterInfo;
import io.milena.cluster.MetadataMember;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries other nodes about this node's status while it has no contact with the metadata leader. A
 * node that was removed from the cluster may never be notified, because the others no longer send
 * it anything over Akka remoting, not even the entry that fenced it. Their Kafka listeners still
 * respond.
 */
public final class QuorumContactProbe {

  private static final Logger LOG = LoggerFactory.getLogger(QuorumContactProbe.class);

  private static final int REQUEST_TIMEOUT_MS = 1_000;

  /** The check interval while contact is lost or about to be lost. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

  private final ActorSystem<?> system;
  private final MetadataMember metadata;
  private final PrivateClient client;
  private final int nodeId;
  private final long nodeEpoch;
  private final Duration lostFor;
  private final Runnable onLost;
  private final CompletableFuture<String> removed;
  private final AtomicBoolean isQuerying = new AtomicBoolean();
  private volatile boolean wasLost;

  private QuorumContactProbe(
      ActorSystem<?> system,
      MetadataMember metadata,
      PrivateClient client,
      int nodeId,
      long nodeEpoch,
      Duration lostFor,
      Runnable onLost,
      CompletableFuture<String> removed) {
    this.system = system;
    this.metadata = metadata;
    this.client = client;
    this.nodeId = nodeId;
    this.nodeEpoch = nodeEpoch;
    this.lostFor = lostFor;
    this.onLost = onLost;
    this.removed = removed;
  }

  /**
   * Starts checking, until the actor system terminates.
   *
   * @param client the client for inter-node requests
   * @param lostFor the time without contact after which it counts as lost
   * @param onLost called each time contact is lost; must not block
   * @param givenUp completed with the reason when another node reports that this one was removed
   */
  public static void watch(
      ActorSystem<?> system,
      MetadataMember metadata,
      PrivateClient client,
      int nodeId,
      long nodeEpoch,
      Duration lostFor,
      Runnable onLost,
      CompletableFuture<String> givenUp) {
    new QuorumContactProbe(system, metadata, client, nodeId, nodeEpoch, lostFor, onLost, givenUp)
        .scheduleCheck();
  }

  /**
   * Schedules the next check for the earliest time at which contact can be lost, because wakeups
   * dominate the CPU cost of an idle node.
   */
  private void scheduleCheck() {
    Duration left = metadata.timeUntilDisconnectedFor(lostFor).plusMillis(1);
    Duration delay = left.compareTo(CHECK_INTERVAL) > 0 ? left : CHECK_INTERVAL;
    var _ = system.scheduler().scheduleOnce(delay, this::check, system.executionContext());
  }

  private void check() {
    scheduleCheck();
    boolean isLost = metadata.isDisconnectedFor(lostFor);
    if (isLost && !wasLost) {
      onLost.run();
    }
    wasLost = isLost;
    if (isLost && !removed.isDone() && isQuerying.compareAndSet(false, true)) {
      Thread.ofVirtual()
          .name("milena-quorum-probe")
          .start(() -> {
            try {
              queryPeers();
            } finally {
              isQuerying.set(false);
            }
          });
    }
  }

  private void queryPeers() {
    MetadataImage image = metadata.service().image();
    for (NodeImage node : image.nodes().values()) {
      if (node.id() == nodeId || node.fenced()) {
        continue;
      }
      NodeImage.Endpoint endpoint = node.endpointForNodes();
      try {
        ClusterInfo cluster =
            ClusterInfo.decode(
                client.call(
                    new InetSocketAddress(endpoint.host(), endpoint.port()),
                    PrivateApiKeys.CLUSTER_INFO,
                    ClusterSearch.CLUSTER_INFO_VERSION,
                    ByteBuffer.allocate(0),
                    REQUEST_TIMEOUT_MS));
        Optional<String> reason = cluster.evictionReason(nodeId, nodeEpoch, ClusterInfo.of(image));
        if (reason.isPresent()) {
          removed.complete(reason.get() + ", according to node " + node.id());
          return;
        }
      } catch (IOException notNow) {
        LOG.debug("{}", notNow.getMessage());
      }
    }
  }
}
