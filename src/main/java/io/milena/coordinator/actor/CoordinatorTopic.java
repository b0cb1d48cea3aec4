package io.milena.coordinator.actor;

import io.milena.coordinator.CoordinatorSettings;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataReply.TopicCreated;
import io.milena.metadata.command.MetadataReply.TopicsCreated;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The topic of a kind of coordinator: where its partitions are, and its creation. Any thread. */
public final class CoordinatorTopic {

  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorTopic.class);

  private final CoordinatorSettings settings;
  private final MetadataService metadata;
  private @Nullable CompletableFuture<Boolean> creation;

  CoordinatorTopic(CoordinatorSettings settings, MetadataService metadata) {
    this.settings = settings;
    this.metadata = metadata;
  }

  /**
   * The partition that keeps a key, as Kafka's clients know it, or -1 while there is no such topic.
   */
  public int partitionOf(String key) {
    TopicImage topic = topic();
    return topic == null || topic.partitions().isEmpty()
        ? -1
        : Utils.abs(key.hashCode()) % topic.partitions().size();
  }

  /** Node that leads a partition, or {@link ReplicaSetImage#NO_LEADER}. */
  public int leaderOf(int partition) {
    MetadataImage image = metadata.image();
    TopicImage topic = image.topic(settings.topic());
    return topic == null || partition >= topic.partitions().size()
        ? ReplicaSetImage.NO_LEADER
        : image.replicaSetOf(topic.partitions().get(partition)).leader();
  }

  /** The node that coordinates a key, if there is one and it is not fenced. */
  public Optional<NodeImage> coordinatorOf(String key) {
    int partition = partitionOf(key);
    int leader = partition < 0 ? ReplicaSetImage.NO_LEADER : leaderOf(partition);
    return Optional.ofNullable(metadata.image().nodes().get(leader)).filter(node -> !node.fenced());
  }

  /**
   * Creates the topic unless it is there: with the partitions and replicas that the configuration
   * asks for, as many of the latter as there are live nodes.
   *
   * @return true once it is there; false when it could not be created. At most one attempt at a
   *     time: whoever comes meanwhile waits for it.
   */
  public CompletionStage<Boolean> create() {
    if (topic() != null) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> attempt;
    synchronized (this) {
      if (creation != null) {
        return creation;
      }
      attempt = new CompletableFuture<>();
      creation = attempt;
    }
    submit()
        .whenComplete((created, failure) -> {
          synchronized (this) {
            creation = null;
          }
          if (failure != null) {
            LOG.warn(
                "{} could not be created; it is tried again when a client asks",
                settings.topic(),
                failure);
          }
          attempt.complete(failure == null && created);
        });
    return attempt;
  }

  private CompletionStage<Boolean> submit() {
    long liveNodes =
        CordonedDirs.uncordonedNodes(metadata.image()).stream()
            .filter(node -> !node.fenced())
            .count();
    int replicationFactor = (int) Math.max(1, Math.min(liveNodes, settings.replicationFactor()));
    NewTopic topic =
        new NewTopic(
            settings.topic(),
            settings.partitions(),
            replicationFactor,
            Map.of(),
            settings.topicConfigs(),
            true);
    return metadata
        .submit(new MetadataCommand.CreateTopics(List.of(topic), false))
        .thenApply(this::isThere);
  }

  private boolean isThere(TopicsCreated reply) {
    TopicCreated result = reply.topics().getFirst();
    boolean there = result.error() == Errors.NONE || result.error() == Errors.TOPIC_ALREADY_EXISTS;
    if (!there) {
      LOG.warn(
          "{} could not be created: {} {}; it is tried again when a client asks",
          settings.topic(),
          result.error(),
          result.message());
    }
    return there;
  }

  private @Nullable TopicImage topic() {
    return metadata.image().topic(settings.topic());
  }
}
