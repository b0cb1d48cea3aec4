package io.milena.notation;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * What the headers of a record in a dead-letter topic say: those of Kafka Connect (KIP-298), of
 * Kafka Streams (KIP-1034), and of Spring's DeadLetterPublishingRecoverer.
 *
 * @param topic from which the record was read when it failed
 * @param partition of that topic; null where the headers name none
 * @param cause the exception's simple name and the first line of its message; null for neither
 * @param headers the record's others, in their order
 */
public record DeadLetter(
    String topic, @Nullable Integer partition, @Nullable String cause, List<Header> headers) {

  private static final int CAUSE_CHARACTERS_MAX = 500;

  /** Who writes dead letters, and the names of their headers behind a common prefix. */
  private enum Dialect {
    CONNECT("__connect.errors.", "", "exception.class.name", "exception.message"),
    STREAMS("__streams.errors.", "", "exception", "message"),
    SPRING("kafka_dlt-", "original-", "exception-fqcn", "exception-message");

    final String prefix;
    final String topic;
    final String partition;
    final String exception;
    final String message;

    Dialect(String prefix, String origin, String exception, String message) {
      this.prefix = prefix;
      this.topic = prefix + origin + "topic";
      this.partition = prefix + origin + "partition";
      this.exception = prefix + exception;
      this.message = prefix + message;
    }
  }

  public DeadLetter {
    headers = List.copyOf(headers);
  }

  /**
   * Reads a record's headers. Of a record that has failed several times, the last time counts.
   *
   * @return empty where they name no topic
   */
  public static Optional<DeadLetter> of(Header[] headers) {
    List<Header> all = List.of(headers);
    for (Header header : all.reversed()) {
      for (Dialect dialect : Dialect.values()) {
        if (header.key().equals(dialect.topic) && !text(header.value()).isEmpty()) {
          return Optional.of(
              new DeadLetter(
                  text(header.value()),
                  partition(dialect, last(all, dialect.partition)),
                  cause(dialect, all),
                  all.stream().filter(each -> !each.key().startsWith(dialect.prefix)).toList()));
        }
      }
    }
    return Optional.empty();
  }

  private static @Nullable Integer partition(Dialect dialect, byte @Nullable [] value) {
    if (dialect == Dialect.SPRING && value != null && value.length == Integer.BYTES) {
      int number = ByteBuffer.wrap(value).getInt();
      return number < 0 ? null : number;
    }
    return text(value).matches("\\d{1,9}") ? Integer.valueOf(text(value)) : null;
  }

  private static @Nullable String cause(Dialect dialect, List<Header> headers) {
    // Kafka Streams has the message behind the class's name, too.
    String exception = text(last(headers, dialect.exception)).split(":", 2)[0];
    String name = exception.substring(exception.lastIndexOf('.') + 1);
    String message = text(last(headers, dialect.message)).strip();
    return (name + (name.isEmpty() || message.isEmpty() ? "" : ": ") + message)
        .lines()
        .findFirst()
        .map(line ->
            Utf8.printable(line.substring(0, Math.min(line.length(), CAUSE_CHARACTERS_MAX))))
        .orElse(null);
  }

  private static byte @Nullable [] last(List<Header> headers, String name) {
    return headers.reversed().stream()
        .filter(header -> header.key().equals(name))
        .findFirst()
        .map(Header::value)
        .orElse(null);
  }

  private static String text(byte @Nullable [] value) {
    return value == null ? "" : new String(value, StandardCharsets.UTF_8);
  }
}
