package io.milena.connect.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.notation.DeadLetter;
import io.milena.common.notation.Utf8;
import io.milena.connect.pipeline.Causes;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;

/**
 * A dead letter of a pipeline.
 *
 * @param record the record in the dead letter topic
 * @param origin the partition from which the failed record was read
 * @param offset the offset of the failed record in that partition
 * @param headers the failed record's original headers
 */
record DeadLetterRecord(
    ConsumerRecord<byte[], byte[]> record,
    TopicPartition origin,
    long offset,
    String cause,
    List<Header> headers) {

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
        .map(letter ->
            new DeadLetterRecord(
                record,
                new TopicPartition(
                    letter.topic(), Objects.requireNonNullElse(letter.partition(), 0)),
                Long.parseLong(offset),
                Utf8.printable(Causes.summary(header(record, "exception.stacktrace"))),
                letter.headers()));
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

  /** Returns the original record, addressed to its source partition. */
  ProducerRecord<byte[], byte[]> toOriginalRecord() {
    return new ProducerRecord<>(
        origin.topic(), origin.partition(), record.key(), record.value(), headers);
  }
}
