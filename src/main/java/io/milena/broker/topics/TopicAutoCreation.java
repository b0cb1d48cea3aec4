package io.milena.broker.topics;

import io.milena.broker.AuditLog;
import io.milena.broker.NodeIdentity;
import io.milena.common.budget.SharedBudget;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataReply.TopicCreated;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.network.handler.Caller;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics automatically when they are first requested. User topics get the cluster defaults,
 * and internal topics get their required settings. This class is thread-safe, and concurrent
 * requests for the same topic share one creation.
 */
public final class TopicAutoCreation {

  private static final Logger LOG = LoggerFactory.getLogger(TopicAutoCreation.class);

  /**
   * The maximum number of topics being created at once. Beyond it, the largest tenants receive a
   * retriable error.
   */
  static final int IN_CREATION_COUNT_MAX = 1_000;

  private static final int CLUSTER_DEFAULT = -1;

  private final MetadataService metadata;
  private final NodeIdentity node;
  private final Map<String, CompletableFuture<Errors>> inCreation = new ConcurrentHashMap<>();
  private final SharedBudget budget =
      new SharedBudget(IN_CREATION_COUNT_MAX, "topics being created automatically");

  /**
   * The last policy violation that was logged. Clients do not receive the reason and retry
   * indefinitely, so repeats are not logged.
   */
  private volatile String lastLoggedViolation = "";

  public TopicAutoCreation(MetadataService metadata, NodeIdentity node) {
    this.metadata = metadata;
    this.node = node;
  }

  /** Returns the value of {@code auto.create.topics.enable}. */
  public boolean enabled() {
    return node.flag(metadata.image(), "auto.create.topics.enable");
  }

  /**
   * Creates the topics that do not exist, regardless of {@link #enabled()}.
   *
   * @return for each name, NONE once the topic is in this node's image, LEADER_NOT_AVAILABLE if the
   *     client should retry, or the error that prevents its creation. The stage never fails.
   */
  public CompletionStage<Map<String, Errors>> create(Caller caller, Collection<String> names) {
    String tenant = caller.tenant();
    MetadataImage image = metadata.image();
    Map<String, CompletableFuture<Errors>> outcomes = new HashMap<>();
    List<NewTopic> requested = new ArrayList<>();
    Map<String, CompletableFuture<Errors>> queriedOutcomes = new HashMap<>();
    for (String name : names) {
      if (!Topic.isValid(name) || name.equals(Topic.CLUSTER_METADATA_TOPIC_NAME)) {
        outcomes.put(name, CompletableFuture.completedFuture(Errors.INVALID_TOPIC_EXCEPTION));
        continue;
      }
      CompletableFuture<Errors> mine = new CompletableFuture<>();
      CompletableFuture<Errors> earlier = inCreation.putIfAbsent(name, mine);
      outcomes.put(name, earlier == null ? mine : earlier);
      if (earlier == null) {
        queriedOutcomes.put(name, mine);
        requested.add(newTopic(image, name));
      }
    }
    if (!budget.tryAcquire(tenant, requested.size())) {
      queriedOutcomes.forEach((name, mine) -> settle(name, mine, Errors.LEADER_NOT_AVAILABLE));
    } else if (!requested.isEmpty()) {
      queriedOutcomes.values().forEach(mine -> mine.thenRun(() -> budget.release(tenant, 1)));
      submit(caller, requested, queriedOutcomes);
    }
    return CompletableFuture.allOf(outcomes.values().toArray(CompletableFuture[]::new))
        .thenApply(_ -> {
          Map<String, Errors> errors = new HashMap<>();
          outcomes.forEach((name, outcome) -> errors.put(name, outcome.join()));
          return errors;
        });
  }

  private void submit(
      Caller caller, List<NewTopic> requested, Map<String, CompletableFuture<Errors>> outcomes) {
    metadata
        .submit(caller.tenant(), new MetadataCommand.CreateTopics(requested, false))
        .whenComplete((reply, failure) -> {
          if (failure == null) {
            AuditLog.created(caller, "created topics automatically", reply.topics());
            for (TopicCreated topic : reply.topics()) {
              CompletableFuture<Errors> outcome = outcomes.get(topic.name());
              if (topic.error() == Errors.POLICY_VIOLATION
                  && !topic.message().equals(lastLoggedViolation)) {
                lastLoggedViolation = topic.message();
                LOG.warn(
                    "Topic {} was not created automatically: {}",
                    topic.name(),
                    lastLoggedViolation);
              }
              if (outcome != null) {
                settle(topic.name(), outcome, clientError(topic.error()));
              }
            }
          }
          outcomes.forEach((name, outcome) -> settle(name, outcome, Errors.LEADER_NOT_AVAILABLE));
        });
  }

  private void settle(String name, CompletableFuture<Errors> outcome, Errors error) {
    if (!outcome.isDone()) {
      inCreation.remove(name, outcome);
      outcome.complete(error);
    }
  }

  private static Errors clientError(Errors error) {
    return switch (error) {
      case NONE, TOPIC_ALREADY_EXISTS -> Errors.NONE;
      case INVALID_TOPIC_EXCEPTION, INVALID_REPLICATION_FACTOR, POLICY_VIOLATION -> error;
      // Any other error may be transient.
      default -> Errors.LEADER_NOT_AVAILABLE;
    };
  }

  private NewTopic newTopic(MetadataImage image, String name) {
    return switch (name) {
      case Topic.GROUP_METADATA_TOPIC_NAME ->
          internalTopic(
              image,
              name,
              "offsets.topic",
              Map.of(
                  TopicConfig.CLEANUP_POLICY_CONFIG,
                  TopicConfig.CLEANUP_POLICY_COMPACT,
                  TopicConfig.COMPRESSION_TYPE_CONFIG,
                  "producer",
                  TopicConfig.SEGMENT_BYTES_CONFIG,
                  node.config(image, "offsets.topic.segment.bytes")));
      case Topic.TRANSACTION_STATE_TOPIC_NAME ->
          internalTopic(
              image,
              name,
              "transaction.state.log",
              Map.of(
                  TopicConfig.CLEANUP_POLICY_CONFIG,
                  TopicConfig.CLEANUP_POLICY_COMPACT,
                  TopicConfig.COMPRESSION_TYPE_CONFIG,
                  "uncompressed",
                  TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
                  "false",
                  TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
                  node.config(image, "transaction.state.log.min.isr"),
                  TopicConfig.SEGMENT_BYTES_CONFIG,
                  node.config(image, "transaction.state.log.segment.bytes")));
      default ->
          new NewTopic(
              name, CLUSTER_DEFAULT, CLUSTER_DEFAULT, Map.of(), Map.of(), Topic.isInternal(name));
    };
  }

  /**
   * Defines an internal topic. The replication factor is capped at the number of available nodes,
   * so that small clusters work.
   */
  private NewTopic internalTopic(
      MetadataImage image, String name, String prefix, Map<String, String> configs) {
    int nodeCount = 0;
    for (NodeImage each : CordonedDirs.uncordonedNodes(image)) {
      nodeCount += each.fenced() ? 0 : 1;
    }
    int replicationFactor = Integer.parseInt(node.config(image, prefix + ".replication.factor"));
    return new NewTopic(
        name,
        Integer.parseInt(node.config(image, prefix + ".num.partitions")),
        Math.clamp(nodeCount, 1, replicationFactor),
        Map.of(),
        configs,
        true);
  }
}
