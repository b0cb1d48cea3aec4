package io.milena.http.stream;

import io.milena.http.KafkaApis;
import io.milena.http.view.Decoding;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * The resolved parameters of a stream.
 *
 * @param apis the Kafka APIs, called as the reader's principal
 * @param topics the selected topics
 * @param topicIds the IDs of the topics that exist when the stream starts, by name; the planned
 *     offsets do not apply to a recreated topic
 * @param begin the start offset of each partition that exists when the stream starts; a later
 *     partition is read from its first record
 * @param resumed the partitions whose start offset is a position that the reader has sent
 * @param ends the end offset of each partition when the stream starts, unless it follows; later
 *     partitions are then not read
 * @param query selects the partitions and records
 * @param decoding the deserializers
 * @param limit the number of records after which the stream ends
 * @param group the group to join and commit for; empty for none
 * @param commitsOnTimer whether records count as processed some time after they were sent
 * @param commitsAtEnd whether they count as processed when the response is complete
 * @param skipsGaps whether the reader accepts the loss of records that were deleted unread
 * @param skipsIncomparable whether it accepts the omission of records that its filter cannot
 *     compare
 * @param sessionTimeoutMs the time after which the group reassigns the partitions if this node
 *     fails
 * @param follow whether to wait for new records; otherwise the stream ends when its partitions, or
 *     those that its group assigned, reach their initial end offsets
 */
record StreamPlan(
    KafkaApis apis,
    TopicSelection topics,
    Map<String, Uuid> topicIds,
    Map<TopicPartition, Long> begin,
    Set<TopicPartition> resumed,
    Map<TopicPartition, Long> ends,
    ReadQuery query,
    Decoding decoding,
    OptionalLong limit,
    String group,
    boolean commitsOnTimer,
    boolean commitsAtEnd,
    boolean skipsGaps,
    boolean skipsIncomparable,
    int sessionTimeoutMs,
    boolean follow) {

  private static final long NO_END = Long.MAX_VALUE;

  /** Returns the selected topics that currently exist. */
  List<TopicImage> topicsIn(MetadataImage image) {
    return topics.in(image, apis.client());
  }

  /** Returns the start offset in a partition of the topic with this ID; 0 for the log start. */
  long begin(TopicPartition partition, Uuid topicId) {
    return isPlanned(partition, topicId) ? begin.getOrDefault(partition, 0L) : 0;
  }

  /** Returns whether {@link #begin} is a specific offset, as opposed to the log start. */
  boolean hasBegin(TopicPartition partition, Uuid topicId) {
    return isPlanned(partition, topicId) && begin.containsKey(partition);
  }

  /** Returns the offset that the reader has confirmed by resuming there, or else 0. */
  long confirmed(TopicPartition partition, Uuid topicId) {
    return resumed.contains(partition) ? begin(partition, topicId) : 0;
  }

  /** Returns the end offset in a partition of the topic with this ID. */
  long end(TopicPartition partition, Uuid topicId) {
    if (follow) {
      return NO_END;
    }
    return isPlanned(partition, topicId) ? ends.getOrDefault(partition, 0L) : 0;
  }

  private boolean isPlanned(TopicPartition partition, Uuid topicId) {
    return topicId.equals(topicIds.get(partition.topic()));
  }
}
