package io.milena.metadata;

import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.SchemaValidation;
import io.milena.metadata.image.MetadataImage;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Protects the topics that store the cluster's own state. That state is lost if such a topic is
 * deleted, if retention applies to it, or if new partitions change the partition of its keys.
 */
public final class ProtectedTopics {

  private static final String ENABLE = "internal.topic.protection.enable";

  private static final Map<String, String> CONTENTS =
      Map.of(
          Topic.GROUP_METADATA_TOPIC_NAME, "the members and offsets of all groups",
          Topic.TRANSACTION_STATE_TOPIC_NAME, "the state of all transactions",
          Topic.SHARE_GROUP_STATE_TOPIC_NAME, "the progress of all share groups",
          SchemaValidation.TOPIC, "all registered schemas");

  private ProtectedTopics() {}

  /** Describes the cluster state that a topic stores. The result is empty for other topics. */
  public static Optional<String> contents(String topic) {
    return Optional.ofNullable(CONTENTS.get(topic));
  }

  /**
   * Rejects a destructive change of a protected topic.
   *
   * @param change the change as the subject of a sentence, such as "deleting it"
   */
  static void check(MetadataImage image, DecisionContext context, String topic, String change) {
    String contents = CONTENTS.get(topic);
    if (contents == null) {
      return;
    }
    String enabled = EffectiveConfigs.effectiveNodeValue(image, context.nodeConfig(), ENABLE);
    if (enabled == null || Boolean.parseBoolean(enabled.trim())) {
      throw new Rejection(
          Errors.POLICY_VIOLATION,
          "Topic %s stores %s, and %s can lose that data. To allow it, run 'bin/milena cluster config --config %s=false'."
              .formatted(topic, contents, change, ENABLE));
    }
  }
}
