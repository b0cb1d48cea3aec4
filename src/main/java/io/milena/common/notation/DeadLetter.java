package io.milena.common.notation;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * The origin and cause of a record in a dead-letter topic, from the headers of Kafka Connect
 * (KIP-298), Kafka Streams (KIP-1034), share groups (KIP-1191), Spring for Apache Kafka (including
 * {@code @RetryableTopic}), Spring Cloud Stream, or SmallRye Reactive Messaging (Quarkus).
 *
 * @param topic the topic from which the failed record was read
 * @param partition the source partition, or null if the headers do not specify it
 * @param offset the offset of the failed record, or null if the headers do not specify it
 * @param isVerbatim whether the framework always stores the exact bytes of the failed record
 * @param cause the exception's simple name and the first line of its message; null if both are
 *     missing
 * @param headers the record's remaining headers, in order
 */
public record DeadLetter(
    String topic,
    @Nullable Integer partition,
    @Nullable Long offset,
    boolean isVerbatim,
    @Nullable String cause,
    List<Header> headers) {

  private static final int CAUSE_CHARACTERS_MAX = 500;

  /** Spring's retry headers are removed too, or a resent record would have no attempts left. */
  private static final String SPRING_HEADERS =
      "(kafka_(dlt|original|exception|key-exception)|retry_topic)-.*";

  private static final String SMALLRYE_HEADERS = "(dead-letter|delayed-retry)-.*";

  /** The header conventions of the frameworks that write dead letters. */
  private enum Dialect {
    CONNECT(
        "__connect.errors.",
        "",
        "exception.class.name",
        "exception.message",
        "__connect\\.errors\\..*"),
    STREAMS("__streams.errors.", "", "exception", "message", "__streams\\.errors\\..*"),
    SHARE_GROUP("__dlq.errors.", "", "cause", "message", "__dlq\\.errors\\..*"),
    SPRING("kafka_dlt-", "original-", "exception-fqcn", "exception-message", SPRING_HEADERS),
    SPRING_RETRY("kafka_", "original-", "exception-fqcn", "exception-message", SPRING_HEADERS),
    SPRING_CLOUD(
        "x-",
        "original-",
        "exception-fqcn",
        "exception-message",
        "x-(original-(topic|partition|offset|timestamp(-type)?)|exception-(fqcn|message|stacktrace))"),
    SMALLRYE("dead-letter-", "", "exception-class-name", "reason", SMALLRYE_HEADERS),
    SMALLRYE_RETRY("delayed-retry-", "", "exception-class-name", "reason", SMALLRYE_HEADERS);

    final String topic;
    final String partition;
    final String offset;
    final String exception;
    final String message;

    /** Matches the names of all headers that the framework adds. */
    final Pattern added;

    Dialect(String prefix, String origin, String exception, String message, String added) {
      this.topic = prefix + origin + "topic";
      this.partition = prefix + origin + "partition";
      this.offset = prefix + origin + "offset";
      this.exception = prefix + exception;
      this.message = prefix + message;
      this.added = Pattern.compile(added);
    }

    boolean hasBinaryNumbers() {
      return this == SPRING || this == SPRING_RETRY || this == SPRING_CLOUD;
    }
  }

  public DeadLetter {
    headers = List.copyOf(headers);
  }

  /**
   * Parses a record's headers. If the record has failed several times, the last failure is used.
   *
   * @return empty if the headers do not specify a source topic
   */
  public static Optional<DeadLetter> of(Header[] headers) {
    List<Header> all = List.of(headers);
    for (Header header : all.reversed()) {
      for (Dialect dialect : Dialect.values()) {
        if (header.key().equals(dialect.topic) && !text(header.value()).isEmpty()) {
          // Each of Spring's retry topics may append its own name. The first is the main topic.
          List<Header> origins = dialect == Dialect.SPRING_RETRY ? all.reversed() : all;
          String topic = text(last(origins, dialect.topic));
          return Optional.of(
              new DeadLetter(
                  topic.isEmpty() || dialect != Dialect.SPRING_RETRY ? text(header.value()) : topic,
                  partition(dialect, last(origins, dialect.partition)),
                  offset(dialect, last(origins, dialect.offset)),
                  dialect == Dialect.CONNECT,
                  cause(dialect, all),
                  all.stream()
                      .filter(each -> !dialect.added.matcher(each.key()).matches())
                      .toList()));
        }
      }
    }
    return Optional.empty();
  }

  private static @Nullable Integer partition(Dialect dialect, byte @Nullable [] value) {
    if (dialect.hasBinaryNumbers() && value != null && value.length == Integer.BYTES) {
      int number = ByteBuffer.wrap(value).getInt();
      return number < 0 ? null : number;
    }
    return text(value).matches("\\d{1,9}") ? Integer.valueOf(text(value)) : null;
  }

  private static @Nullable Long offset(Dialect dialect, byte @Nullable [] value) {
    if (dialect.hasBinaryNumbers() && value != null && value.length == Long.BYTES) {
      long number = ByteBuffer.wrap(value).getLong();
      return number < 0 || number == Long.MAX_VALUE ? null : number;
    }
    return text(value).matches("\\d{1,18}") ? Long.valueOf(text(value)) : null;
  }

  private static @Nullable String cause(Dialect dialect, List<Header> headers) {
    // Kafka Streams appends the message to the class name.
    String exception = text(last(headers, dialect.exception)).split(":", 2)[0];
    String name = exception.substring(exception.lastIndexOf('.') + 1);
    String message = text(last(headers, dialect.message)).strip();
    return (name + (name.isEmpty() || message.isEmpty() ? "" : ": ") + message)
        .lines()
        .findFirst()
        .map(line ->
            Utf8.wellFormed(line.substring(0, Math.min(line.length(), CAUSE_CHARACTERS_MAX))))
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
