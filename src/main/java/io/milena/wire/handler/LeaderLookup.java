package io.milena.wire.handler;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.monitor.Traffic;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the replica on this node that leads a partition, or the error that a client gets instead.
 * Everything is read from the image and from published views: no actor is asked.
 */
public final class LeaderLookup {

  /**
   * How long a request may wait for a replica that the metadata says leads here: new logs are open
   * after milliseconds.
   */
  static final long ABOUT_TO_LEAD_MAX_MS = 1_000;

  private final int nodeId;
  private final MetadataService metadata;
  private final ReplicaDirectory replicas;
  private final BooleanSupplier isCutOff;
  private final Traffic traffic = new Traffic(Clock.system());

  /** Of a node that is never cut off. */
  public LeaderLookup(int nodeId, MetadataService metadata, ReplicaDirectory replicas) {
    this(nodeId, metadata, replicas, () -> false);
  }

  /**
   * @param nodeId of this node
   * @param isCutOff whether the node had no contact with the metadata leader for so long that
   *     others lead in its place by now, for all it knows
   */
  public LeaderLookup(
      int nodeId, MetadataService metadata, ReplicaDirectory replicas, BooleanSupplier isCutOff) {
    this.nodeId = nodeId;
    this.metadata = metadata;
    this.replicas = replicas;
    this.isCutOff = isCutOff;
  }

  /** What clients write to and read from the replicas that are found here. */
  public Traffic traffic() {
    return traffic;
  }

  /** Whether the node has had no contact with the metadata leader for long. */
  public boolean isCutOff() {
    return isCutOff.getAsBoolean();
  }

  /** The newest image. */
  public MetadataImage image() {
    return metadata.image();
  }

  /** The topic of this id in the newest image, or null. */
  public @Nullable TopicImage topic(Uuid id) {
    return metadata.image().topic(id);
  }

  /** The replica of a partition on this node, whatever its role; null when there is none. */
  public @Nullable Replica find(String topic, int partition) {
    return replicas.find(new TopicPartition(topic, partition));
  }

  /**
   * Waits until this node has done what the metadata says: a request may come in the moment before
   * a replica here leads, of a topic that was just created, say, and clients may take a refusal for
   * the last word.
   *
   * @return completes on the connection's network thread; at once, on this one, where no partition
   *     is about to be led here, and after {@link #ABOUT_TO_LEAD_MAX_MS} in any case
   */
  public CompletionStage<Void> whenLeading(
      ConnectionContext context, Stream<TopicPartition> partitions) {
    List<CompletableFuture<Void>> awaited =
        partitions.filter(this::isAboutToLead).map(this::whenLeading).toList();
    if (awaited.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    ConnectionContext.TimerTask timer =
        context.schedule(ABOUT_TO_LEAD_MAX_MS, () -> awaited.forEach(each -> each.complete(null)));
    return CompletableFuture.allOf(awaited.toArray(CompletableFuture[]::new))
        .thenRunAsync(timer::cancel, context::execute);
  }

  private CompletableFuture<Void> whenLeading(TopicPartition partition) {
    CompletableFuture<Void> leads = new CompletableFuture<>();
    Runnable listener =
        () -> {
          if (!isAboutToLead(partition)) {
            leads.complete(null);
          }
        };
    Replica replica = replicas.find(partition);
    if (replica != null) {
      replica.addListener(listener);
      leads.thenRun(() -> replica.removeListener(listener));
    }
    listener.run(); // It may lead since it was looked at.
    return leads;
  }

  /** Whether the image says that a replica of this node leads, and the replica does not yet. */
  private boolean isAboutToLead(TopicPartition partition) {
    Replica replica = replicas.find(partition);
    ReplicaSetImage set = leadership(partition.topic(), partition.partition());
    if (replica == null || set == null || set.leader() != nodeId) {
      return false;
    }
    ReplicaView view = replica.view();
    return view.role() != ReplicaRole.OFFLINE
        && (view.role() != ReplicaRole.LEADER || view.leaderEpoch() < set.leaderEpoch());
  }

  /**
   * Why this node cannot serve a partition as its leader.
   *
   * @param replica what {@link #find} returned
   * @param view the replica's view, null when there is no replica
   * @param expectedLeaderEpoch the epoch the client believes in, or -1 when it did not say
   *     (KIP-320)
   * @return NONE when this node leads the partition in that epoch
   */
  public Errors check(
      String topic,
      int partition,
      @Nullable Replica replica,
      @Nullable ReplicaView view,
      int expectedLeaderEpoch) {
    if (replica == null || view == null) {
      return errorWithoutReplica(topic, partition);
    }
    if (view.role() == ReplicaRole.OFFLINE) {
      return Errors.KAFKA_STORAGE_ERROR;
    }
    if (expectedLeaderEpoch >= 0) {
      if (expectedLeaderEpoch < view.leaderEpoch()) {
        return Errors.FENCED_LEADER_EPOCH;
      }
      if (expectedLeaderEpoch > view.leaderEpoch()) {
        return Errors.UNKNOWN_LEADER_EPOCH;
      }
    }
    return view.role() == ReplicaRole.LEADER && !mayHaveBeenReplaced(topic, partition)
        ? Errors.NONE
        : Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /**
   * Whether another replica may lead a partition without this node knowing, because the node is cut
   * off from the metadata leader.
   */
  public boolean mayHaveBeenReplaced(String topic, int partition) {
    if (!isCutOff.getAsBoolean()) {
      return false;
    }
    ReplicaSetImage set = leadership(topic, partition);
    return set == null || set.replicas().size() > 1;
  }

  private Errors errorWithoutReplica(String topic, int partition) {
    TopicImage image = metadata.image().topic(topic);
    if (image == null || !image.has(partition)) {
      return Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }
    return Errors.NOT_LEADER_OR_FOLLOWER;
  }

  /**
   * The replica set of a partition in the newest image: who leads it instead; null for an unknown
   * partition.
   */
  public @Nullable ReplicaSetImage leadership(String topic, int partition) {
    MetadataImage image = metadata.image();
    TopicImage topicImage = image.topic(topic);
    if (topicImage == null || !topicImage.has(partition)) {
      return null;
    }
    return image.replicaSetOf(topicImage.partitions().get(partition));
  }

  /** Where clients of one listener reach a node. */
  public record Address(String host, int port, @Nullable String rack) {}

  /**
   * Where a node is reached by those who came in by a listener (KIP-951); null for a node that is
   * not registered or has no such listener.
   */
  public @Nullable Address address(int nodeId, String listenerName) {
    NodeImage node = metadata.image().nodes().get(nodeId);
    NodeImage.Endpoint endpoint = node == null ? null : node.endpoint(listenerName);
    return node == null || endpoint == null
        ? null
        : new Address(endpoint.host(), endpoint.port(), node.rack().orElse(null));
  }
}
