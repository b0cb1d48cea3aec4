package io.milena.share;

import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * A record that a share group has written to its dead-letter topic (KIP-1191).
 *
 * @param topicId the ID of the source topic, or an empty string if the letter does not have it
 * @param offset the offset of the failed record
 * @param cause a {@link FailureCause#label}, or an empty string
 * @param content the key, value and headers of the letter
 */
public record ShareDeadLetter(
    String group,
    TopicPartition source,
    String topicId,
    long offset,
    String cause,
    String message,
    SimpleRecord content) {

  /** The prefix of the headers that a dead letter adds to those of the failed record. */
  public static final String HEADER_PREFIX = "__dlq.errors.";

  /** Parses a record, and returns empty if it is not a dead letter of a share group. */
  public static Optional<ShareDeadLetter> of(SimpleRecord record) {
    String partition = header(record, "partition");
    String offset = header(record, "offset");
    if (header(record, "group").isEmpty()
        || !partition.matches("\\d{1,9}")
        || !DeliveryHeaders.isNumber(offset)) {
      return Optional.empty();
    }
    return Optional.of(
        new ShareDeadLetter(
            header(record, "group"),
            new TopicPartition(header(record, "topic"), Integer.parseInt(partition)),
            header(record, "topic.id"),
            Long.parseLong(offset),
            header(record, "cause"),
            header(record, "message"),
            record));
  }

  /** Returns whether a header marks its record as a dead letter with this cause. */
  public static boolean isCause(Header header, FailureCause cause) {
    return header.key().equals(HEADER_PREFIX + "cause")
        && Arrays.equals(header.value(), Utils.utf8(cause.label()));
  }

  private static String header(SimpleRecord record, String name) {
    String value = "";
    for (Header header : record.headers()) {
      if (header.key().equals(HEADER_PREFIX + name)) {
        value = header.value() == null ? "" : Utils.utf8(header.value());
      }
    }
    return value;
  }

  /** Returns the number of delivery attempts, or 0 if the letter does not have it. */
  public int deliveryCount() {
    String count = header(content, "delivery.count");
    return count.matches("\\d{1,9}") ? Integer.parseInt(count) : 0;
  }

  /** Returns whether the key and the value of the failed record were copied to this letter. */
  public boolean hasPayload() {
    return content.key() != null || content.value() != null;
  }

  /**
   * Returns the record that makes the group run the job again.
   *
   * @param original this letter's content, or the failed record itself
   */
  SimpleRecord redriven(SimpleRecord original, long nowMs) {
    Header[] headers =
        Stream.concat(
                Stream.of(original.headers()).filter(header -> stillApplies(header, nowMs)),
                Stream.of(new RecordHeader(Redrive.GROUP_HEADER, Utils.utf8(group))))
            .toArray(Header[]::new);
    return new SimpleRecord(nowMs, original.key(), original.value(), headers);
  }

  /** Times that have passed or are invalid are dropped, but a job must never run early. */
  private boolean stillApplies(Header header, long nowMs) {
    Header[] only = {header};
    return switch (header.key()) {
      case DeliveryHeaders.DELIVER_AT, DeliveryHeaders.EXPIRES_AT -> {
        try {
          yield DeliveryHeaders.timeMs(only, header.key()) > nowMs;
        } catch (IllegalArgumentException _) {
          yield false;
        }
      }
      // With any other cause, the delay had ended before the job failed.
      case DeliveryHeaders.DELIVER_AFTER_MS ->
          cause.equals(FailureCause.INVALID_HEADER.label())
              && DeliveryHeaders.isNumber(String.valueOf(DeliveryHeaders.last(only, header.key())));
      case Redrive.GROUP_HEADER -> false;
      default -> !header.key().startsWith(HEADER_PREFIX);
    };
  }
}
