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
 * Where a reader is in each of its partitions, as text: the id of an event, which a browser sends
 * back as {@code Last-Event-ID} when it comes again.
 *
 * <pre>
 * orders@Xk3f:0=1523,1=877;users@b_2A:0=12
 * </pre>
 *
 * Numbers are the partition and the offset to be read next in it. Behind the {@code @} are the
 * first characters of the topic's id: a topic that was deleted and created anew has another. Who
 * writes such a text may leave them out.
 */
public final class Positions {

  /** Longest text taken: 10,000 partitions, whatever their offsets. */
  private static final int LENGTH_MAX = 256 * 1024;

  /** Of a topic's id: enough to tell it from those before it, as every event has them. */
  private static final int ID_LENGTH = 4;

  static final int PARTITION_NOT_FOUND = 40402;

  private Positions() {}

  /** The order in which partitions are named. */
  static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  /** Such a text in the making; partitions are added in {@link #ORDER}. */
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
   * Reads such a text.
   *
   * @param topics finds those that there are; what is said of others is left out, as it is of an
   *     earlier topic of the same name
   * @throws HttpFailure 400 for what is none
   */
  public static Map<TopicPartition, Long> parse(
      String text, Function<String, @Nullable TopicImage> topics) {
    return parse(text, topics, false);
  }

  /**
   * Reads such a text, of which nothing may be left out.
   *
   * @throws HttpFailure 400 for what is none, 404 for a partition that is not there, or was of an
   *     earlier topic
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
        TopicImage meant =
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
          if (meant != null && (!isWhole || meant.has(number))) {
            next.put(new TopicPartition(name, number), offset);
          } else if (isWhole) {
            throw new HttpFailure(
                404,
                PARTITION_NOT_FOUND,
                "there is no partition %s-%d, or the topic was created anew"
                    .formatted(name, number));
          }
        }
      }
    } catch (NumberFormatException | StringIndexOutOfBoundsException _) {
      throw HttpFailure.badRequest(
          "'" + text + "' is no position: it reads TOPIC:PARTITION=OFFSET,...;TOPIC:...");
    }
    return next;
  }
}
