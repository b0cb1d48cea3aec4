package io.milena.cli.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.notation.DeadLetter;
import io.milena.notation.Utf8;
import io.milena.pipeline.Causes;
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
 * @param record as it is in the topic of dead letters
 * @param origin where it was read when it failed
 * @param offset at which
 * @param headers those that it had then
 */
record Letter(
    ConsumerRecord<byte[], byte[]> record,
    TopicPartition origin,
    long offset,
    String cause,
    List<Header> headers) {

  /** Empty for a record of another pipeline, or without Connect's headers. */
  static Optional<Letter> of(ConsumerRecord<byte[], byte[]> record, String pipeline) {
    String offset = header(record, "offset");
    if (!header(record, "connector.name").equals(pipeline) || !offset.matches("\\d{1,18}")) {
      return Optional.empty();
    }
    return DeadLetter.of(record.headers().toArray())
        .map(letter ->
            new Letter(
                record,
                new TopicPartition(
                    letter.topic(), Objects.requireNonNullElse(letter.partition(), 0)),
                Long.parseLong(offset),
                Utf8.printable(Causes.sentence(header(record, "exception.stacktrace"))),
                letter.headers()));
  }

  private static String header(ConsumerRecord<byte[], byte[]> record, String name) {
    Header header = record.headers().lastHeader("__connect.errors." + name);
    return header == null || header.value() == null ? "" : new String(header.value(), UTF_8);
  }

  /** Its cause without the ids and values in which letters of one cause differ. */
  String kind() {
    return cause.replaceAll("(?<!\\w)'[^']*'", "'*'").replaceAll("\\b\\d+\\b", "N");
  }

  /** As it was before it failed. */
  ProducerRecord<byte[], byte[]> again() {
    return new ProducerRecord<>(
        origin.topic(), origin.partition(), record.key(), record.value(), headers);
  }
}
