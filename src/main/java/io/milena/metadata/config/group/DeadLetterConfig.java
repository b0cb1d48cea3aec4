package io.milena.metadata.config.group;

import io.milena.metadata.config.DeadLetterTopics;

/**
 * The dead-letter settings of a share group (KIP-1191).
 *
 * @param topic the dead-letter topic, {@link DeadLetterTopics#AUTOMATIC}, or an empty string if the
 *     group discards failed records
 * @param copiesRecord whether a dead letter contains the key and value of the original record
 * @param autoCreatesTopic whether the node may create a named topic if it is missing
 * @param configuredBy identifies the client that made these settings. A record's content may be
 *     copied only if that client may read the record.
 */
public record DeadLetterConfig(
    String topic, boolean copiesRecord, boolean autoCreatesTopic, String configuredBy) {

  /** Returns whether the group uses the automatic topic of each source. */
  public boolean isAutomatic() {
    return topic.equals(DeadLetterTopics.AUTOMATIC);
  }

  /** Returns the topic for the letters of a source, or an empty string if there is none. */
  public String topicOf(String source) {
    return isAutomatic() ? DeadLetterTopics.of(source) : topic;
  }
}
