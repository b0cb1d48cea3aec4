package io.milena.replication.transport;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.NetworkLoop;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The follower side of the fetch protocol between replicas. It makes every local follower fetch
 * from its leader, over one {@link FollowerLink} per leader node. It discovers replicas from
 * metadata images, so it must be subscribed after the replicas, and it learns their leaders from
 * their views. This class is thread-safe.
 *
 * <p>Only a replica whose replica set is led by another node has a {@link ReplicaViewListener}. A
 * node without followers therefore has no links and no listeners.
 */
public final class FollowerLinks implements MetadataService.MetadataListener {

  private final int nodeId;
  private final Uuid clusterId;
  private final LongSupplier nodeEpoch;
  private final MetadataService metadata;
  private final ReplicaDirectory replicas;
  private final List<NetworkLoop> loops;
  private final ReplicaFetchSettings settings;
  private final ReplicationThrottle throttle;
  private final Clock clock;

  private final Map<Integer, FollowerLink> byLeader = new ConcurrentHashMap<>();
  private volatile boolean closed;

  // Guarded by this. A view listener never acquires this monitor while it holds its own.
  private final Map<Uuid, Map<Integer, Watched>> byTopic = new HashMap<>();
  private final Map<Integer, Set<Watched>> bySet = new HashMap<>();

  /** A local replica, and its view listener while another node is the leader. */
  private static final class Watched {
    final Replica replica;
    final int setId;
    @Nullable ReplicaViewListener watch;

    Watched(Replica replica, int setId) {
      this.replica = replica;
      this.setId = setId;
    }
  }

  /**
   * Creates the follower side.
   *
   * @param nodeEpoch supplies the current epoch of this node's registration
   * @param loops the network loops over which the links are distributed
   */
  public FollowerLinks(
      int nodeId,
      Uuid clusterId,
      LongSupplier nodeEpoch,
      MetadataService metadata,
      ReplicaDirectory replicas,
      List<NetworkLoop> loops,
      ReplicaFetchSettings settings,
      ReplicationThrottle throttle,
      Clock clock) {
    this.nodeId = nodeId;
    this.clusterId = clusterId;
    this.nodeEpoch = nodeEpoch;
    this.metadata = metadata;
    this.replicas = replicas;
    this.loops = List.copyOf(loops);
    this.settings = settings;
    this.throttle = throttle;
    this.clock = clock;
  }

  int nodeId() {
    return nodeId;
  }

  Uuid clusterId() {
    return clusterId;
  }

  long nodeEpoch() {
    return nodeEpoch.getAsLong();
  }

  ReplicaFetchSettings settings() {
    return settings;
  }

  ReplicationThrottle throttle() {
    return throttle;
  }

  Clock clock() {
    return clock;
  }

  /** Returns a node's inter-node address, or null if the node is not registered. */
  @Nullable InetSocketAddress address(int node) {
    NodeImage image = metadata.image().nodes().get(node);
    if (image == null) {
      return null;
    }
    NodeImage.Endpoint first = image.endpointForNodes();
    return InetSocketAddress.createUnresolved(first.host(), first.port());
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    synchronized (this) {
      if (closed) {
        return;
      }
      delta.topics().forEach(topic -> updateTopic(topic, image));
      for (int setId : delta.replicaSets()) {
        bySet.getOrDefault(setId, Set.of()).forEach(watched -> update(watched, image));
      }
    }
    for (int node : delta.nodes()) {
      FollowerLink link = byLeader.get(node);
      if (link != null) {
        link.nodeChanged();
      }
    }
  }

  private void updateTopic(Uuid topicId, MetadataImage image) {
    Map<Integer, Watched> present = byTopic.computeIfAbsent(topicId, _ -> new HashMap<>());
    TopicImage topic = image.topic(topicId);
    present
        .values()
        .removeIf(watched -> {
          if (topic != null && isCurrent(watched, topic)) {
            return false;
          }
          forget(watched);
          return true;
        });
    if (topic != null) {
      for (PartitionImage partition : topic.partitions()) {
        if (!present.containsKey(partition.partition())) {
          Replica replica =
              replicas.find(topicId, new TopicPartition(topic.name(), partition.partition()));
          if (replica != null) {
            Watched watched = new Watched(replica, partition.replicaSetId());
            present.put(partition.partition(), watched);
            bySet.computeIfAbsent(watched.setId, _ -> new HashSet<>()).add(watched);
            update(watched, image);
          }
        }
      }
    }
    if (present.isEmpty()) {
      byTopic.remove(topicId);
    }
  }

  // Replicas are compared by identity.
  @SuppressWarnings("ReferenceEquality")
  private boolean isCurrent(Watched watched, TopicImage topic) {
    TopicPartition partition = watched.replica.partition();
    return replicas.find(topic.id(), partition) == watched.replica
        && topic.partitions().get(partition.partition()).replicaSetId() == watched.setId;
  }

  /**
   * Adds or removes the view listener, so that only replicas with a remote leader incur its cost.
   */
  private void update(Watched watched, MetadataImage image) {
    ReplicaSetImage set = image.replicaSets().get(watched.setId);
    boolean follows =
        set != null
            && set.leader() != ReplicaSetImage.NO_LEADER
            && set.leader() != nodeId
            && set.replicas().contains(nodeId);
    ReplicaViewListener watch = watched.watch;
    if (follows && watch == null) {
      watch = new ReplicaViewListener(this, watched.replica);
      watched.watch = watch;
      watch.begin();
    } else if (!follows && watch != null) {
      watched.watch = null;
      watch.end();
    }
  }

  private void forget(Watched watched) {
    bySet.computeIfPresent(
        watched.setId,
        (_, ofSet) -> {
          ofSet.remove(watched);
          return ofSet.isEmpty() ? null : ofSet;
        });
    ReplicaViewListener watch = watched.watch;
    if (watch != null) {
      watched.watch = null;
      watch.end();
    }
  }

  /** Returns the link to a leader node, creating it if necessary, or null after {@link #close}. */
  @Nullable FollowerLink linkTo(int leaderId) {
    if (closed) {
      return null;
    }
    return byLeader.computeIfAbsent(
        leaderId, _ -> new FollowerLink(this, leaderId, loops.get(leaderId % loops.size())));
  }

  /** Stops all fetching. Must be called before the network loops are stopped. */
  public void close() {
    List<Watched> all = new ArrayList<>();
    synchronized (this) {
      closed = true;
      byTopic.values().forEach(ofTopic -> all.addAll(ofTopic.values()));
      all.forEach(this::forget);
      byTopic.clear();
    }
    byLeader.values().forEach(FollowerLink::close);
  }
}
