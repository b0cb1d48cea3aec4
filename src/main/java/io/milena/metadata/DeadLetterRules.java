package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.config.DeadLetterTopics;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.TopicImage;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;

/**
 * Ties the lifetime of an {@linkplain DeadLetterTopics automatic dead-letter topic} to its source.
 */
final class DeadLetterRules {

  /**
   * The settings that must not come from the node. Any job that a node has accepted must fit, with
   * the headers of its letter, even if the limit of its source is raised later.
   */
  private static final Map<String, String> SETTINGS =
      Map.of(
          TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG,
          "true",
          TopicConfig.CLEANUP_POLICY_CONFIG,
          TopicConfig.CLEANUP_POLICY_DELETE,
          TopicConfig.COMPRESSION_TYPE_CONFIG,
          "producer",
          TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
          Integer.toString(96 << 20));

  private DeadLetterRules() {}

  /**
   * Adds the settings of a dead-letter topic to a request for one, and returns any other unchanged.
   *
   * @throws Rejection if its source does not exist
   */
  static NewTopic complete(MetadataImage image, NewTopic topic) {
    // Only a restore requests an internal one, and may do so before it restores the source.
    if (!DeadLetterTopics.isAutomatic(topic.name()) || topic.internal()) {
      return topic;
    }
    String source = DeadLetterTopics.sourceOf(topic.name());
    if (image.topic(source) == null) {
      throw new Rejection(
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "The name %s is reserved for the dead letters of topic %s, which does not exist."
              .formatted(topic.name(), source));
    }
    Map<String, String> settings = new HashMap<>(SETTINGS);
    settings.putAll(topic.configs());
    return new NewTopic(
        topic.name(),
        topic.partitionCount(),
        topic.replicationFactor(),
        topic.assignments(),
        settings,
        false);
  }

  /** Deletes the dead letters of a deleted topic, which the next owner of its name could read. */
  static void onTopicDeleted(Draft draft, String name) {
    TopicImage letters = draft.image().topic(DeadLetterTopics.of(name));
    if (letters != null && letters.internal()) {
      draft.add(new MetadataRecord.TopicDeleted(letters.id()));
      onTopicDeleted(draft, letters.name());
    }
  }
}
