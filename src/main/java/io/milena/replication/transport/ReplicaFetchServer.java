package io.milena.replication.transport;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The leader side of the fetch protocol between replicas. It serves the nodes that follow local
 * partitions, with one {@link LeaderSession} per connection. It must be subscribed to metadata
 * images after the replicas. This class is thread-safe.
 */
public final class ReplicaFetchServer implements MetadataService.MetadataListener {

  private static final CompletionStage<PrivateResponse> NO_RESPONSE =
      CompletableFuture.completedFuture(PrivateResponse.of(new byte[0]));

  private final int nodeId;
  private final Uuid clusterId;
  private final MetadataService metadata;
  private final ReplicaDirectory replicas;
  private final ReplicationThrottle throttle;
  private final Clock clock;
  private final Set<LeaderSession> sessions = ConcurrentHashMap.newKeySet();
  private final FailedSends failedSends = new FailedSends();

  /** Creates the leader side. */
  public ReplicaFetchServer(
      int nodeId,
      Uuid clusterId,
      MetadataService metadata,
      ReplicaDirectory replicas,
      ReplicationThrottle throttle,
      Clock clock) {
    this.nodeId = nodeId;
    this.clusterId = clusterId;
    this.metadata = metadata;
    this.replicas = replicas;
    this.throttle = throttle;
    this.clock = clock;
  }

  /** Returns the APIs to serve on the Kafka listeners. */
  public List<PrivateApi> apis() {
    return List.of(
        new SessionApi(PrivateApiKeys.REPLICA_FETCH, "EXCHANGE", false, LeaderSession::onPoll),
        new SessionApi(
            PrivateApiKeys.REPLICA_FETCH_UPDATE,
            "EXCHANGE_UPDATE",
            true,
            (session, body) -> {
              session.onUpdate(body);
              return NO_RESPONSE;
            }));
  }

  /** Returns the number of open sessions. */
  public int sessionCount() {
    return sessions.size();
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    if (!delta.topics().isEmpty()) {
      sessions.forEach(session -> session.topicsChanged(delta.topics()));
    }
    if (!delta.nodes().isEmpty()) {
      sessions.forEach(LeaderSession::nodesChanged);
    }
  }

  ReplicationThrottle throttle() {
    return throttle;
  }

  FailedSends failedSends() {
    return failedSends;
  }

  Clock clock() {
    return clock;
  }

  void closed(LeaderSession session) {
    sessions.remove(session);
  }

  /** Returns the local replica of a partition, or null if there is none. */
  @Nullable Replica find(Uuid topicId, int partition) {
    TopicImage topic = metadata.image().topic(topicId);
    if (topic == null) {
      return null;
    }
    return replicas.find(topicId, new TopicPartition(topic.name(), partition));
  }

  /** Returns NONE if a hello is addressed to this cluster and node, or else the error. */
  Errors checkHello(Uuid requestedClusterId, int targetNodeId) {
    if (!requestedClusterId.equals(clusterId)) {
      return Errors.INCONSISTENT_CLUSTER_ID;
    }
    return targetNodeId == nodeId ? Errors.NONE : Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /**
   * Returns NONE if the follower is registered with this node epoch, or else the error. If this
   * node's image lags behind the registration, the follower is rejected too and retries.
   */
  Errors checkRegistration(int requesterNodeId, long nodeEpoch) {
    NodeImage node = metadata.image().nodes().get(requesterNodeId);
    if (node == null) {
      return Errors.BROKER_ID_NOT_REGISTERED;
    }
    return node.nodeEpoch() == nodeEpoch ? Errors.NONE : Errors.STALE_BROKER_EPOCH;
  }

  private LeaderSession session(ConnectionContext context, short version) {
    if (context.attachment() instanceof LeaderSession present) {
      return present;
    }
    LeaderSession session = new LeaderSession(this, context, version);
    context.attach(session);
    sessions.add(session);
    return session;
  }

  private interface Serving {
    CompletionStage<? extends PrivateResponse> serve(LeaderSession session, ByteBuffer body)
        throws MalformedFrameException;
  }

  private final class SessionApi implements PrivateApi {
    private final short key;
    private final String name;
    private final boolean isOneWay;
    private final Serving serving;

    SessionApi(short key, String name, boolean isOneWay, Serving serving) {
      this.key = key;
      this.name = name;
      this.isOneWay = isOneWay;
      this.serving = serving;
    }

    @Override
    public short key() {
      return key;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public short minVersion() {
      return ReplicaFetchFormat.OLDEST_VERSION;
    }

    @Override
    public short maxVersion() {
      return ReplicaFetchFormat.VERSION;
    }

    @Override
    public boolean isOneWay() {
      return isOneWay;
    }

    @Override
    public boolean isFollowerFetch() {
      return key == PrivateApiKeys.REPLICA_FETCH;
    }

    @Override
    public CompletionStage<? extends PrivateResponse> handle(
        ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
      return serving.serve(session(context, version), body);
    }
  }
}
