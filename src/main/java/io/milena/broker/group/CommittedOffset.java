package io.milena.broker.group;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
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
