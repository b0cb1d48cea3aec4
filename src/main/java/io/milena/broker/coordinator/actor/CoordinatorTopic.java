package io.milena.broker.coordinator.actor;

import io.milena.broker.coordinator.CoordinatorSettings;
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

/**
 * The internal topic of one type of coordinator. This class creates the topic and locates its
 * partitions. It is thread-safe.
 */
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
   * Returns the partition that stores a key, using the same hash as Kafka, or -1 if the topic does
   * not exist yet.
   */
  public int partitionOf(String key) {
    TopicImage topic = topic();
    return topic == null || topic.partitions().isEmpty()
        ? -1
        : Utils.abs(key.hashCode()) % topic.partitions().size();
  }

  /** Returns the name of the topic. */
  public String name() {
    return settings.topic();
  }

  /** Returns the leader of a partition, or {@link ReplicaSetImage#NO_LEADER}. */
  public int leaderOf(int partition) {
    MetadataImage image = metadata.image();
    TopicImage topic = image.topic(settings.topic());
    return topic == null || partition >= topic.partitions().size()
        ? ReplicaSetImage.NO_LEADER
        : image.replicaSetOf(topic.partitions().get(partition)).leader();
  }

  /** Returns the coordinator of a key, or empty if there is none or it is fenced. */
  public Optional<NodeImage> coordinatorOf(String key) {
    int partition = partitionOf(key);
    int leader = partition < 0 ? ReplicaSetImage.NO_LEADER : leaderOf(partition);
    return Optional.ofNullable(metadata.image().nodes().get(leader)).filter(node -> !node.fenced());
  }

  /**
   * Creates the topic if it does not exist, with the configured partition count and replication
   * factor. The replication factor is capped at the number of live nodes. Concurrent callers share
   * a single attempt.
   *
   * @return true once the topic exists, or false if it could not be created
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
                "Failed to create topic {}; the next client request will try again",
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
        .thenApply(this::topicExists);
  }

  private boolean topicExists(TopicsCreated reply) {
    TopicCreated result = reply.topics().getFirst();
    boolean there = result.error() == Errors.NONE || result.error() == Errors.TOPIC_ALREADY_EXISTS;
    if (!there) {
      LOG.warn(
          "Failed to create topic {}: {} {}; the next client request will try again",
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
