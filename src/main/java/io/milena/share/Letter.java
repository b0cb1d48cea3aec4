package io.milena.share;

import io.milena.common.notation.DeadLetter;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * A dead letter that can be sent back.
 *
 * @param at the letter's own partition in the dead-letter topic
 * @param atOffset the letter's own offset
 * @param source the partition of the failed record
 * @param offset the offset of the failed record, or -1 if the letter does not state it
 * @param content the letter's key and value. Unless it is a job, it has only the original headers.
 * @param isVerbatim whether a genuine letter has exactly the value of the failed record
 * @param job the details, if the record failed in a share group
 */
public record Letter(
    TopicPartition at,
    long atOffset,
    TopicPartition source,
    long offset,
    SimpleRecord content,
    boolean isVerbatim,
    @Nullable ShareDeadLetter job) {

  /** Returns the letter of a share group. */
  public static Letter of(TopicPartition at, long atOffset, ShareDeadLetter job) {
    return new Letter(at, atOffset, job.source(), job.offset(), job.content(), false, job);
  }

  /**
   * Returns the letter of a framework such as Kafka Connect.
   *
   * @param partition the source partition, which the caller chooses if the letter states none
   */
  public static Letter of(
      TopicPartition at, long atOffset, SimpleRecord record, DeadLetter origin, int partition) {
    Long offset = origin.partition() == null ? null : origin.offset();
    return new Letter(
        at,
        atOffset,
        new TopicPartition(origin.topic(), partition),
        offset == null ? -1 : offset,
        new SimpleRecord(
            record.timestamp(),
            record.key(),
            record.value(),
            origin.headers().toArray(Header[]::new)),
        origin.isVerbatim() && offset != null,
        null);
  }

  /** Returns the share group in which the record failed, or an empty string. */
  public String group() {
    return job == null ? "" : job.group();
  }

  /** Returns whether the record can be sent without reading it from its source. */
  boolean hasPayload() {
    return job == null || job.hasPayload();
  }

  /** Returns whether the letter states where its record is in the current source topic. */
  boolean isLocatedIn(Uuid topicId) {
    return offset >= 0
        && (job == null || job.topicId().isEmpty() || job.topicId().equals(topicId.toString()));
  }

  /** Returns the record to append, given this letter's content or the failed record itself. */
  SimpleRecord copyOf(SimpleRecord original, long nowMs) {
    return job == null
        ? new SimpleRecord(nowMs, original.key(), original.value(), original.headers())
        : job.redriven(original, nowMs);
  }
}
