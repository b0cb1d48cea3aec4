package io.milena.metadata.config;

import org.apache.kafka.common.resource.ResourceType;

/**
 * The names of the automatic dead-letter topics. Each topic has its own, which all its share groups
 * use. A name thus needs nothing from a group ID, and determines who may read the letters: an
 * automatic topic has no permissions of its own, but always those of its source.
 */
public final class DeadLetterTopics {

  private static final String PREFIX = "__dlq.";

  /** The value of {@code errors.deadletterqueue.topic.name} that selects the automatic topics. */
  public static final String AUTOMATIC = PREFIX + "{topic}";

  private DeadLetterTopics() {}

  /** Returns the name of a topic's automatic dead-letter topic, which may be too long to exist. */
  public static String of(String source) {
    return PREFIX + source;
  }

  /** Returns whether a name is that of an automatic dead-letter topic. */
  public static boolean isAutomatic(String topic) {
    return topic.startsWith(PREFIX) && topic.length() > PREFIX.length();
  }

  /** Returns the source of an {@linkplain #isAutomatic automatic} dead-letter topic. */
  public static String sourceOf(String topic) {
    return topic.substring(PREFIX.length());
  }

  /** Returns the name under which a resource is authorized. */
  public static String authorizedAs(ResourceType type, String name) {
    int start = 0;
    while (type == ResourceType.TOPIC
        && name.startsWith(PREFIX, start)
        && name.length() > start + PREFIX.length()) {
      start += PREFIX.length();
    }
    return name.substring(start);
  }
}
