package io.milena.sql.catalog;

import io.milena.sql.state.SourceClock;
import java.io.Serializable;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * A point in the input of a query. Its results before that point are those of the records before
 * the offsets, as far as they wait for no later watermark.
 *
 * @param scans the position of each scan that is not a lookup, by its name
 */
public record Cut(Map<String, Position> scans) implements Serializable {

  /**
   * The position of one scan.
   *
   * @param offsets the next offsets by partition. A missing partition is at its beginning
   * @param watermark in milliseconds since the epoch, or {@link SourceClock#NONE}
   */
  public record Position(Map<Integer, Long> offsets, long watermark) implements Serializable {
    /** The position of a scan that has read nothing. */
    public static final Position START = new Position(Map.of(), SourceClock.NONE);

    /** Returns the offsets as those of the partitions of a topic. */
    public Map<TopicPartition, Long> offsetsIn(String topic) {
      return offsets.entrySet().stream()
          .collect(
              Collectors.toMap(
                  each -> new TopicPartition(topic, each.getKey()), Map.Entry::getValue));
    }

    /** Returns whether this position is at or after another one in every respect. */
    public boolean includes(Position other) {
      return watermark >= other.watermark
          && other.offsets.entrySet().stream()
              .allMatch(each -> offsets.getOrDefault(each.getKey(), 0L) >= each.getValue());
    }
  }

  /** Returns the position of a scan. */
  public Position of(String scan) {
    return scans.getOrDefault(scan, Position.START);
  }

  /** Returns whether this cut is at or after another one in every scan. */
  public boolean includes(Cut other) {
    return other.scans.entrySet().stream()
        .allMatch(each -> of(each.getKey()).includes(each.getValue()));
  }
}
