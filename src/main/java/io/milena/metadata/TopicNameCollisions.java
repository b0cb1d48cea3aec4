package io.milena.metadata;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * Detects topic names that differ only in dots and underscores. Kafka allows only one such topic,
 * because their metric names would collide. An instance serves one command.
 *
 * <p>A name with n dots and underscores has 2^n variants, which are looked up individually. If a
 * command would need more lookups than there are topics, all topics are indexed once instead.
 */
final class TopicNameCollisions {

  private static final char[] COLLISION_CHARS = {'.', '_'};

  private long lookups;
  private @Nullable Map<String, String> byUnified;

  /**
   * Returns the existing topic that collides with a new name, or null.
   *
   * @param topics the existing topics by name
   */
  @Nullable String find(String name, Map<String, ?> topics) {
    long ruledOut =
        1L << Math.min(62, name.chars().filter(TopicNameCollisions::isCollisionChar).count());
    if (ruledOut == 1) {
      return null;
    }
    Map<String, String> all = byUnified;
    if (all == null && lookups + ruledOut <= topics.size()) {
      lookups += ruledOut;
      return find(name.toCharArray(), 0, topics);
    }
    if (all == null) {
      all = new HashMap<>();
      for (String topic : topics.keySet()) {
        all.put(Topic.unifyCollisionChars(topic), topic);
      }
      byUnified = all;
    }
    return all.get(Topic.unifyCollisionChars(name));
  }

  /** Records a topic that the current command creates. */
  void add(String name) {
    if (byUnified != null) {
      byUnified.put(Topic.unifyCollisionChars(name), name);
    }
  }

  /** Tries both characters at every dot or underscore from index {@code from} onward. */
  private static @Nullable String find(char[] name, int from, Map<String, ?> topics) {
    int index = from;
    while (index < name.length && !isCollisionChar(name[index])) {
      index++;
    }
    if (index == name.length) {
      String similar = new String(name);
      return topics.containsKey(similar) ? similar : null;
    }
    for (char character : COLLISION_CHARS) {
      name[index] = character;
      String found = find(name, index + 1, topics);
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  private static boolean isCollisionChar(int character) {
    return character == COLLISION_CHARS[0] || character == COLLISION_CHARS[1];
  }
}
