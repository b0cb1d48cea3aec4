package io.milena.http.stream;

import io.milena.http.KafkaApis;
import io.milena.http.view.Decoding;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * What a reader asked for.
 *
 * @param apis as the reader calls them
 * @param topics which
 * @param topicIds of the topics, by name, that there are when the stream begins: what is said of a
 *     partition counts for no later topic of its name
 * @param begin offset to begin with, for every partition there is when the stream begins; one that
 *     comes later begins with its first record
 * @param ends where every partition ends that there is when the stream begins, unless it follows;
 *     of one that comes later nothing is read then
 * @param query which partitions and records
 * @param decoding how they are shown
 * @param limit end after so many records
 * @param group whose partitions it shares, and commits for; empty for none
 * @param sessionTimeoutMs after which the group gives its share to others when its node is gone
 * @param follow wait for what comes; otherwise end where the partitions ended at the beginning,
 *     with a group once it has read its share up to there
 */
record StreamPlan(
    KafkaApis apis,
    TopicSelection topics,
    Map<String, Uuid> topicIds,
    Map<TopicPartition, Long> begin,
    Map<TopicPartition, Long> ends,
    ReadQuery query,
    Decoding decoding,
    OptionalLong limit,
    String group,
    int sessionTimeoutMs,
    boolean follow) {

  private static final long NO_END = Long.MAX_VALUE;

  /** The topics to read that there are now. */
  List<TopicImage> topicsIn(MetadataImage image) {
    return topics.in(image, apis.client());
  }

  /** Offset to begin with in a partition of the topic with this id; 0 for its first record. */
  long begin(TopicPartition partition, Uuid topicId) {
    return isPlanned(partition, topicId) ? begin.getOrDefault(partition, 0L) : 0;
  }

  /** Offset to end at in a partition of the topic with this id. */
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
