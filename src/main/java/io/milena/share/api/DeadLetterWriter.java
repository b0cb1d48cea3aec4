package io.milena.share.api;

import static io.milena.share.api.DeadLetterBatch.header;

import io.milena.broker.NodeIdentity;
import io.milena.broker.configs.DeadLetterPermissions;
import io.milena.broker.peer.PeerCalls;
import io.milena.common.Clock;
import io.milena.common.protocol.KeyedLists;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.LinkedNames;
import io.milena.metadata.config.group.DeadLetterConfig;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.security.Authorizer;
import io.milena.share.FailedRecord;
import io.milena.share.actor.DeadLetterSink;
import io.milena.storage.batch.CompressedBatches;
import io.milena.storage.batch.LogRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Produces dead letters (KIP-1191) with {@code acks=all}. The letters of one source partition go to
 * one partition of the dead-letter topic. They are sent as a Produce request even if this node is
 * its leader, so that they are always validated in the same way.
 */
public final class DeadLetterWriter implements DeadLetterSink {

  private static final String OPT_IN = TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG;
  private static final short PRODUCE_VERSION = 12;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int CLUSTER_DEFAULT = -1;

  /** As in Kafka, only this client ID can produce to an internal topic. */
  private static final String CLIENT_ID = "__admin_client";

  /** The nodes of earlier levels would not give an automatic topic its source's permissions. */
  private static final short AUTOMATIC_TOPICS_LEVEL = 11;

  private final MetadataService metadata;
  private final NodeIdentity node;
  private final PeerCalls peers;
  private final Authorizer authorizer;
  private final Clock clock;

  /**
   * Creates the writer.
   *
   * @param metadata applies the node's policy to the topics that it creates
   */
  public DeadLetterWriter(
      MetadataService metadata,
      NodeIdentity node,
      PeerCalls peers,
      Authorizer authorizer,
      Clock clock) {
    this.metadata = metadata;
    this.node = node;
    this.peers = peers;
    this.authorizer = authorizer;
    this.clock = clock;
  }

  @Override
  public CompletionStage<Integer> write(
      String groupId, DeadLetterConfig config, TopicPartition source, List<Letter> letters) {
    CompletionStage<?> created =
        isCreatedOnDemand(metadata.image(), config, source.topic())
            ? create(config.topicOf(source.topic()), config.isAutomatic() ? 1 : CLUSTER_DEFAULT)
            : CompletableFuture.completedFuture(null);
    return created.thenCompose(_ -> produce(groupId, config, source, letters));
  }

  @Override
  public String problem(DeadLetterConfig config, String sourceTopic) {
    MetadataImage image = metadata.image();
    return config.topic().isEmpty() || isCreatedOnDemand(image, config, sourceTopic)
        ? ""
        : problem(image, config, sourceTopic);
  }

  private boolean isCreatedOnDemand(MetadataImage image, DeadLetterConfig config, String source) {
    String name = config.topicOf(source);
    return image.topic(name) == null
        && (config.isAutomatic()
            || (config.autoCreatesTopic() && !LinkedNames.reserved(image).test(name)))
        && obstacle(image, config, name).isEmpty();
  }

  /** Returns why a topic must be neither created nor written, or an empty string. */
  private String obstacle(MetadataImage image, DeadLetterConfig config, String name) {
    if (!config.isAutomatic()) {
      return DeadLetterPermissions.mayWrite(authorizer, config)
          ? ""
          : "The client that configured the dead-letter topic %s may no longer write to it. Grant it Write, or set errors.deadletterqueue.topic.name again as a client that has it."
              .formatted(name);
    }
    if (ClusterFeatures.formats(image) < AUTOMATIC_TOPICS_LEVEL) {
      return "Automatic dead-letter topics need the new formats. Finish the upgrade with 'bin/milena features --upgrade %s'."
          .formatted(ClusterFeatures.FORMATS);
    }
    if (!Topic.isValid(name)) {
      return "The source topic's name is too long for an automatic dead-letter topic.";
    }
    TopicImage topic = image.topic(name);
    return topic == null || topic.internal()
        ? ""
        : "Topic %s was created as an ordinary topic by an earlier release. Delete it."
            .formatted(name);
  }

  /** Returns why a topic cannot take the dead letters of a source topic, or an empty string. */
  private String problem(MetadataImage image, DeadLetterConfig config, String sourceTopic) {
    String name = config.topicOf(sourceTopic);
    String obstacle = obstacle(image, config, name);
    if (!obstacle.isEmpty()) {
      return obstacle;
    }
    TopicImage topic = image.topic(name);
    if (topic == null || !Boolean.parseBoolean(topicValue(image, topic, OPT_IN))) {
      return "Topic %s must exist and have %s=true.".formatted(name, OPT_IN);
    }
    if (name.equals(sourceTopic)) {
      return "The group consumes its own dead-letter topic %s, so a job could fail forever. Configure another topic."
          .formatted(name);
    }
    if (topicValue(image, topic, TopicConfig.CLEANUP_POLICY_CONFIG)
        .contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
      return "Compaction would remove dead letters from topic %s. Set cleanup.policy=delete."
          .formatted(name);
    }
    return "";
  }

  private CompletionStage<?> create(String topic, int partitionCount) {
    var definition =
        new MetadataCommand.NewTopic(
            topic, partitionCount, CLUSTER_DEFAULT, Map.of(), Map.of(OPT_IN, "true"), false);
    return metadata
        .submit(new MetadataCommand.CreateTopics(List.of(definition), false))
        .thenAccept(reply -> {
          var outcome = reply.topics().getFirst();
          if (outcome.error() != Errors.NONE && outcome.error() != Errors.TOPIC_ALREADY_EXISTS) {
            throw outcome
                .error()
                .exception("Topic %s cannot be created: %s".formatted(topic, outcome.message()));
          }
        });
  }

  private CompletionStage<Integer> produce(
      String groupId, DeadLetterConfig config, TopicPartition source, List<Letter> letters) {
    MetadataImage image = metadata.image();
    TopicImage topic = image.topic(config.topicOf(source.topic()));
    String problem = problem(image, config, source.topic());
    if (topic == null || !problem.isEmpty()) {
      throw Errors.INVALID_CONFIG.exception(problem);
    }
    boolean mayCopy =
        config.isAutomatic() || DeadLetterPermissions.mayCopy(authorizer, config, source.topic());
    int bytesMax = Integer.parseInt(topicValue(image, topic, TopicConfig.MAX_MESSAGE_BYTES_CONFIG));
    TopicImage origin = image.topic(source.topic());
    String sourceId = origin == null ? "" : origin.id().toString();
    DeadLetterBatch batch =
        new DeadLetterBatch(
            config.copiesRecord(), bytesMax, keepsCompressed(image, topic), clock.wallClockMs());
    for (Letter letter : letters) {
      List<Header> context = contextOf(groupId, source, sourceId, letter.failure());
      if (!add(batch, letter.original(), context, mayCopy)) {
        break;
      }
    }
    int count = batch.count();
    int partition = source.partition() % topic.partitions().size();
    int leader = image.replicaSetOf(topic.partitions().get(partition)).leader();
    return send(leader, new TopicPartition(topic.name(), partition), batch.build())
        .thenApply(_ -> count);
  }

  private String topicValue(MetadataImage image, TopicImage topic, String name) {
    return String.valueOf(
            EffectiveConfigs.effectiveTopicValue(image, node.staticConfig(), topic.name(), name))
        .trim();
  }

  private static boolean add(
      DeadLetterBatch batch, @Nullable LogRecord original, List<Header> context, boolean mayCopy) {
    if (original == null) {
      return batch.addWithoutContent(context, "The record is no longer in the log.");
    }
    return mayCopy
        ? batch.add(original, context)
        : batch.addWithoutContent(
            context,
            "The client that configured the dead-letter topic may not read the source topic.");
  }

  /** Returns whether a topic neither recompresses batches nor limits their decompressed size. */
  private boolean keepsCompressed(MetadataImage image, TopicImage topic) {
    return topicValue(image, topic, TopicConfig.COMPRESSION_TYPE_CONFIG).equals("producer")
        && Long.parseLong(
                topicValue(image, topic, TopicConfig.MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG))
            > CompressedBatches.DECOMPRESSED_BYTES_MAX;
  }

  private static List<Header> contextOf(
      String groupId, TopicPartition source, String sourceId, FailedRecord failure) {
    return List.of(
        header("topic", source.topic()),
        header("topic.id", sourceId),
        header("partition", source.partition()),
        header("offset", failure.offset()),
        header("group", groupId),
        header("delivery.count", failure.deliveryCount()),
        header("message", failure.message()),
        header("cause", failure.cause().label()),
        header("client.id", failure.clientId()));
  }

  private CompletionStage<Void> send(int leader, TopicPartition target, MemoryRecords records) {
    PartitionProduceData data =
        new PartitionProduceData().setIndex(target.partition()).setRecords(records);
    ProduceRequestData request =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs((int) TIMEOUT.toMillis());
    KeyedLists.add(
        request.topicData(),
        new TopicProduceData().setName(target.topic()).setPartitionData(List.of(data)));
    return peers
        .call(
            null,
            leader,
            ApiKeys.PRODUCE,
            PRODUCE_VERSION,
            CLIENT_ID,
            request,
            ProduceResponseData.class,
            TIMEOUT)
        .thenAccept(response -> {
          PartitionProduceResponse result =
              response.responses().iterator().next().partitionResponses().getFirst();
          Errors error = Errors.forCode(result.errorCode());
          if (error != Errors.NONE) {
            throw error.exception(
                "%s rejected them: %s"
                    .formatted(
                        target,
                        Objects.requireNonNullElse(result.errorMessage(), error.message())));
          }
        });
  }
}
