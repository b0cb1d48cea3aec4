package io.milena.broker.group;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.OptionalLong;
import org.apache.kafka.common.Uuid;

/**
 * The committed offset of a group for one partition.
 *
 * @param offset the next offset that the group will read
 * @param leaderEpoch the leader epoch of the last consumed record, or -1 if the client did not
 *     provide it
 * @param metadata the client's metadata string, never null
 * @param commitTimestampMs the wall-clock time of the commit
 * @param expireTimestampMs the expiration time that an old client requested (OffsetCommit versions
 *     2 to 4), or empty if the cluster's retention applies
 * @param topicId the ID of the topic, or {@link Uuid#ZERO_UUID} if it is unknown
 */
public record CommittedOffset(
    long offset,
    int leaderEpoch,
    String metadata,
    long commitTimestampMs,
    OptionalLong expireTimestampMs,
    Uuid topicId) {

  /**
   * Returns whether this offset was committed for a topic that has since been deleted. It must not
   * apply to a new topic with the same name.
   */
  public boolean isOfDeletedTopic(String name, MetadataImage image) {
    TopicImage current = image.topic(name);
    return current == null
        ? image.topics().isDeleted(topicId)
        : !topicId.equals(Uuid.ZERO_UUID) && !topicId.equals(current.id());
  }

  /** A node's report has only the offset and its time, because the metadata can be large. */
  @JsonValue
  long[] toReport() {
    return new long[] {offset, commitTimestampMs};
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static CommittedOffset fromReport(long[] values) {
    return new CommittedOffset(values[0], -1, "", values[1], OptionalLong.empty(), Uuid.ZERO_UUID);
  }
}
