package io.milena.connect.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.notation.DeadLetter;
import io.milena.common.notation.Utf8;
import io.milena.connect.pipeline.Causes;
import io.milena.share.Letter;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A dead letter of a pipeline.
 *
 * @param record the record in the dead letter topic
 * @param letter the failed record and its position
 */
record DeadLetterRecord(ConsumerRecord<byte[], byte[]> record, Letter letter, String cause) {

  /**
   * Parses a dead letter. Returns empty if the record belongs to another pipeline or lacks
   * Connect's error headers.
   */
  static Optional<DeadLetterRecord> of(ConsumerRecord<byte[], byte[]> record, String pipeline) {
    String offset = header(record, "offset");
    if (!header(record, "connector.name").equals(pipeline) || !offset.matches("\\d{1,18}")) {
      return Optional.empty();
    }
    return DeadLetter.of(record.headers().toArray())
        .map(origin ->
            new DeadLetterRecord(
                record,
                Letter.of(
                    new TopicPartition(record.topic(), record.partition()),
                    record.offset(),
                    new SimpleRecord(record.timestamp(), record.key(), record.value()),
                    origin,
                    Objects.requireNonNullElse(origin.partition(), 0)),
                Utf8.printable(Causes.summary(header(record, "exception.stacktrace")))));
  }

  private static String header(ConsumerRecord<byte[], byte[]> record, String name) {
    Header header = record.headers().lastHeader("__connect.errors." + name);
    return header == null || header.value() == null ? "" : new String(header.value(), UTF_8);
  }

  /**
   * Returns the cause with numbers and quoted values masked, so that similar failures group
   * together.
   */
  String kind() {
    return cause.replaceAll("(?<!\\w)'[^']*'", "'*'").replaceAll("\\b\\d+\\b", "N");
  }
}
