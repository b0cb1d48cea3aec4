package io.milena.broker.monitor;

import org.apache.kafka.common.TopicPartition;

/**
 * Something for which the built-in retention keeps the records of a partition.
 *
 * @param name the ID of the group or query, or the name of the dead-letter topic
 * @param offset the first offset that it still needs
 */
public record Reader(Kind kind, String name, TopicPartition partition, long offset) {

  /** The kinds of readers. A sink pipeline reads as a group. */
  public enum Kind {
    GROUP,
    QUEUE,
    QUERY,
    DEAD_LETTERS
  }

  /** Returns the reader that keeps all records of a partition of a dead-letter topic. */
  public static Reader ofDeadLetters(TopicPartition partition) {
    return new Reader(Kind.DEAD_LETTERS, partition.topic(), partition, 0);
  }
}
