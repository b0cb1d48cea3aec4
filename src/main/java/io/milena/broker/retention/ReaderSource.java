package io.milena.broker.retention;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.Reader;
import io.milena.metadata.image.MetadataImage;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the readers of one kind that this node is responsible for: those of the groups that it
 * coordinates, or those in the partitions that it leads of a topic that {@link #storesReadersIn}.
 */
@FunctionalInterface
public interface ReaderSource {

  /**
   * A request for readers.
   *
   * @param partitions the partitions whose readers are wanted, all of which are in the image
   * @param cutoffMs when the retention period began, in milliseconds since the epoch
   * @param groups the groups that this node coordinates
   */
  record Query(
      Set<TopicPartition> partitions,
      long cutoffMs,
      List<GroupStatus> groups,
      MetadataImage image) {}

  /**
   * Returns the readers, and may block for a few seconds.
   *
   * @throws IOException if some may be missing, so that nothing may be deleted
   */
  List<Reader> readers(Query query) throws IOException;

  /** Returns whether the readers are known only if the leaders of this topic have responded. */
  default boolean storesReadersIn(String topic) {
    return false;
  }
}
