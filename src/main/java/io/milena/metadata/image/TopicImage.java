package io.milena.metadata.image;

import org.apache.kafka.common.Uuid;
import org.pcollections.PVector;

/**
 * A topic.
 *
 * @param name the name, which is unique among existing topics
 * @param id the topic ID, which is never reused
 * @param partitions the partitions in index order, without gaps
 * @param internal true for internal topics such as {@code __consumer_offsets}
 */
public record TopicImage(
    String name, Uuid id, PVector<PartitionImage> partitions, boolean internal) {

  /** Returns whether the topic has a partition with this index. */
  public boolean has(int partition) {
    return partition >= 0 && partition < partitions.size();
  }
}
