package io.milena.notation;

import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * A place in partitions as a person names it, the same wherever one can be given: in {@code
 * consume}, {@code groups reset-offsets}, {@code /stream?from=} and {@code offsets:reset}.
 *
 * <pre>
 * earliest                      the first record there is
 * latest                        after the last one
 * 42                            an offset
 * -5                            so many before the end
 * 2026-01-31T12:00:00+01:00     the first record that is not older; without a zone it is UTC
 * 2026-01-31                    the same, at midnight
 * -15m                          the same, so long ago: any {@link DurationText}
 * timestamp:1769860800000       the same, in milliseconds since 1970
 * </pre>
 *
 * {@code timestamp:} may stand before every time.
 */
public sealed interface StartOffset {

  /** How it is written, for help and errors. */
  String SYNTAX =
      "earliest, latest, an offset, -5 (the last five), or a time: 2026-01-31,"
          + " 2026-01-31T12:00:00+01:00 (UTC without a zone), -15m, -3d,"
          + " timestamp:1769860800000 (milliseconds)";

  /** Before a time; only so can it be in milliseconds, as a number alone is an offset. */
  String TIMESTAMP = "timestamp:";

  /** From here on a number is rather a time, of 1973 or later, than an offset that is too large. */
  long TIME_LEAST_MS = 100_000_000_000L;

  /** The first record there is. */
  record Earliest() implements StartOffset {}

  /** After the last record there is. */
  record Latest() implements StartOffset {}

  /** The record with this offset. */
  record At(long offset) implements StartOffset {}

  /** So many offsets before the end. */
  record BeforeEnd(long count) implements StartOffset {}

  /** The first record with this timestamp (milliseconds since 1970, UTC) or a later one. */
  record AtTime(long timestampMs) implements StartOffset {}

  /**
   * Reads a place.
   *
   * @param nowMs what relative times such as {@code -15m} count from
   * @throws InputException where the text is none of {@link #SYNTAX}
   */
  static StartOffset parse(String text, long nowMs) {
    String word = text.strip().toLowerCase(Locale.ROOT);
    try {
      return switch (word) {
        case "earliest", "beginning", "start" -> new Earliest();
        case "latest", "end" -> new Latest();
        default ->
            word.startsWith(TIMESTAMP)
                ? new AtTime(TimeText.parse(word.substring(TIMESTAMP.length()), nowMs, true))
                : word.matches("-\\d+")
                    ? new BeforeEnd(Long.parseLong(word.substring(1)))
                    : word.matches("\\d+")
                        ? new At(Long.parseLong(word))
                        : new AtTime(TimeText.parse(word, nowMs, false));
      };
    } catch (IllegalArgumentException | InputException _) {
      throw new InputException(
          "'%s' is no place to begin: say %s".formatted(SentJson.shown(text), SYNTAX));
    }
  }

  /**
   * Refuses an offset that lies behind the end of every partition: who copies it from a record's
   * timestamp means a time.
   *
   * @param reached what comes closest to it in each partition
   * @param least the smallest offset that is refused; smaller ones have the end in their place
   */
  default void refuseBeyond(Collection<Long> reached, long least) {
    if (this instanceof At(long offset)
        && offset >= least
        && !reached.isEmpty()
        && reached.stream().allMatch(each -> each < offset)) {
      throw new InputException(
          "no partition goes as far as offset %d, but to %d at most: for a time say %s%d or %s"
              .formatted(
                  offset,
                  Collections.max(reached),
                  TIMESTAMP,
                  offset,
                  Instant.ofEpochMilli(offset)));
    }
  }

  /**
   * The offset in each partition, within what the partition holds.
   *
   * @param starts the first offset of each partition, inclusive
   * @param ends the end of each partition, exclusive
   * @param found for a time: the first record that is not older; -1, or nothing, where there is
   *     none
   */
  default Map<TopicPartition, Long> resolve(
      Map<TopicPartition, Long> starts,
      Map<TopicPartition, Long> ends,
      Map<TopicPartition, Long> found) {
    Map<TopicPartition, Long> resolved = wanted(starts, ends, found);
    resolved.replaceAll((partition, offset) ->
        within(offset, starts.getOrDefault(partition, 0L), ends.getOrDefault(partition, 0L)));
    return resolved;
  }

  /**
   * The offset or, where a partition does not hold it, the nearest that it does; its end counts.
   */
  static long within(long offset, long start, long end) {
    return Math.clamp(offset, start, Math.max(start, end));
  }

  /** As {@link #resolve}, whatever the partitions hold. */
  default Map<TopicPartition, Long> wanted(
      Map<TopicPartition, Long> starts,
      Map<TopicPartition, Long> ends,
      Map<TopicPartition, Long> found) {
    Map<TopicPartition, Long> resolved = HashMap.newHashMap(ends.size());
    ends.forEach((partition, end) -> {
      long start = starts.getOrDefault(partition, 0L);
      resolved.put(partition, wanted(start, end, found.getOrDefault(partition, -1L)));
    });
    return resolved;
  }

  /** The same in one partition. */
  default long wanted(long start, long end, long found) {
    return switch (this) {
      case Earliest _ -> start;
      case Latest _ -> end;
      case At(long offset) -> offset;
      case BeforeEnd(long count) -> Math.max(start, end - Math.min(count, end));
      case AtTime _ -> found < 0 ? end : found;
    };
  }
}
