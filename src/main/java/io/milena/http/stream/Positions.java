package io.milena.http.stream;

import io.milena.http.HttpFailure;
import io.milena.metadata.image.TopicImage;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The text form of a reader's position in each partition. It is the event ID that a browser sends
 * back as {@code Last-Event-ID} when it reconnects.
 *
 * <pre>
 * orders@Xk3f:0=1523,1=877;users@b_2A:0=12
 * </pre>
 *
 * Each pair is a partition and the next offset to read. The {@code @} is followed by the first
 * characters of the topic ID, which changes when a topic is recreated. Clients may omit the ID.
 */
public final class Positions {

  /** The maximum length, which fits 10,000 partitions with any offsets. */
  private static final int LENGTH_MAX = 256 * 1024;

  /**
   * The length of the topic ID prefix: short, since every event has it, but enough to detect a
   * recreated topic.
   */
  private static final int ID_LENGTH = 4;

  static final int PARTITION_NOT_FOUND = 40402;

  private Positions() {}

  /** The order in which partitions are listed. */
  static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  /** A builder for a position. Add partitions in {@link #ORDER}. */
  public static final class Text {
    private final StringBuilder text = new StringBuilder();
    private String topic = "";

    public void add(TopicPartition partition, Uuid topicId, long next) {
      if (partition.topic().equals(topic)) {
        text.append(',');
      } else {
        topic = partition.topic();
        text.append(text.isEmpty() ? "" : ";")
            .append(topic)
            .append('@')
            .append(start(topicId))
            .append(':');
      }
      text.append(partition.partition()).append('=').append(next);
    }

    @Override
    public String toString() {
      return text.toString();
    }
  }

  private static String start(Uuid topicId) {
    return topicId.toString().substring(0, ID_LENGTH);
  }

  /**
   * Parses a position, ignoring topics that do not exist or have been recreated.
   *
   * @param topics looks up a topic by name
   * @throws HttpFailure 400 if the text is malformed
   */
  public static Map<TopicPartition, Long> parse(
      String text, Function<String, @Nullable TopicImage> topics) {
    return parse(text, topics, false);
  }

  /**
   * Parses a position whose partitions must all exist.
   *
   * @throws HttpFailure 400 if the text is malformed, 404 if a partition does not exist or its
   *     topic was recreated
   */
  public static Map<TopicPartition, Long> parseWhole(
      String text, Function<String, @Nullable TopicImage> topics) {
    return parse(text, topics, true);
  }

  private static Map<TopicPartition, Long> parse(
      String text, Function<String, @Nullable TopicImage> topics, boolean isWhole) {
    Map<TopicPartition, Long> next = new HashMap<>();
    if (text.isEmpty()) {
      return next;
    }
    if (text.length() > LENGTH_MAX) {
      throw HttpFailure.badRequest("the position is longer than " + LENGTH_MAX + " characters");
    }
    try {
      for (String part : text.split(";", -1)) {
        int colon = part.indexOf(':');
        String topic = part.substring(0, colon);
        int at = topic.indexOf('@');
        String name = at < 0 ? topic : topic.substring(0, at);
        TopicImage present = topics.apply(name);
        TopicImage intended =
            present != null && (at < 0 || start(present.id()).equals(topic.substring(at + 1)))
                ? present
                : null;
        for (String partition : part.substring(colon + 1).split(",", -1)) {
          int equals = partition.indexOf('=');
          long offset = Long.parseLong(partition.substring(equals + 1));
          int number = Integer.parseInt(partition.substring(0, equals));
          if (name.isEmpty() || offset < 0 || number < 0) {
            throw new NumberFormatException();
          }
          if (intended != null && (!isWhole || intended.has(number))) {
            next.put(new TopicPartition(name, number), offset);
          } else if (isWhole) {
            throw new HttpFailure(
                404,
                PARTITION_NOT_FOUND,
                "there is no partition %s-%d, or the topic was recreated".formatted(name, number));
          }
        }
      }
    } catch (NumberFormatException | StringIndexOutOfBoundsException _) {
      throw HttpFailure.badRequest(
          "'"
              + text
              + "' is not a valid position: the format is TOPIC:PARTITION=OFFSET,...;TOPIC:...");
    }
    return next;
  }
}
