package io.milena.common.notation;

import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A user-specified position in a topic's partitions. {@code consume}, {@code groups reset-offsets},
 * {@code /stream?from=} and {@code offsets:reset} share this syntax:
 *
 * <pre>
 * earliest                      the log start offset
 * latest                        the end offset
 * 42                            an offset
 * -5                            five offsets before the end
 * 2026-01-31T12:00:00+01:00     the first record at or after this time; UTC without a zone
 * 2026-01-31                    the same, at midnight
 * -15m                          the same, relative to now: any {@link DurationText}
 * timestamp:1769860800000       the same, in epoch milliseconds
 * </pre>
 *
 * Any time may have the prefix {@code timestamp:}.
 */
public sealed interface StartOffset {

  /** A description of the syntax, for help texts and error messages. */
  String SYNTAX =
      "earliest, latest, an offset, -5 (the last five), or a time: 2026-01-31,"
          + " 2026-01-31T12:00:00+01:00 (UTC without a zone), -15m, -3d,"
          + " timestamp:1769860800000 (milliseconds)";

  /** The prefix of a time. Epoch milliseconds require it, because a bare number is an offset. */
  String TIMESTAMP = "timestamp:";

  /** The value from which an out-of-range offset is assumed to be a timestamp, in any unit. */
  long TIMESTAMP_MIN_MS = TimeText.SECONDS_MIN;

  /** The log start offset. */
  record Earliest() implements StartOffset {}

  /** The end offset. */
  record Latest() implements StartOffset {}

  /** The record with this offset. */
  record At(long offset) implements StartOffset {}

  /** The position {@code count} offsets before the end. */
  record BeforeEnd(long count) implements StartOffset {}

  /** The first record with this timestamp (milliseconds since 1970, UTC) or a later one. */
  record AtTime(long timestampMs) implements StartOffset {}

  /**
   * Parses a position.
   *
   * @param nowMs the reference time for relative times such as {@code -15m}
   * @throws InputException if the text does not match {@link #SYNTAX}, or is an ambiguous time
   */
  static StartOffset parse(String text, long nowMs) {
    return find(text, nowMs)
        .orElseThrow(() ->
            new InputException(
                "'%s' is not a valid start position: specify %s"
                    .formatted(Excerpts.of(text), SYNTAX)));
  }

  /** Like {@link #parse}, but returns empty if the text does not match {@link #SYNTAX}. */
  static Optional<StartOffset> find(String text, long nowMs) {
    String typed = text.strip();
    String word = typed.toLowerCase(Locale.ROOT);
    try {
      return Optional.of(
          switch (word) {
            case "earliest", "beginning", "start" -> new Earliest();
            case "latest", "end" -> new Latest();
            default ->
                word.startsWith(TIMESTAMP)
                    ? new AtTime(TimeText.parse(typed.substring(TIMESTAMP.length()), nowMs, true))
                    : word.matches("-\\d+")
                        ? new BeforeEnd(Long.parseLong(word.substring(1)))
                        : word.matches("\\d+")
                            ? new At(Long.parseLong(word))
                            : new AtTime(TimeText.parse(typed, nowMs, false));
          });
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /**
   * Rejects an offset that is beyond the end of every partition, because it was probably meant as a
   * timestamp.
   *
   * @param reached the closest available offset in each partition
   * @param least the smallest offset to reject; smaller ones are later clamped to the end offset
   */
  default void rejectBeyondEnd(Collection<Long> reached, long least) {
    if (this instanceof At(long offset)
        && offset >= least
        && !reached.isEmpty()
        && reached.stream().allMatch(each -> each < offset)) {
      long ms = TimeText.probableMs(offset);
      throw new InputException(
          "offset %d is beyond the end of every partition (the highest is %d): for a time, specify %s"
              .formatted(
                  offset,
                  Collections.max(reached),
                  Long.toString(offset).matches("20\\d\\d[01]\\d[0-3]\\d")
                      ? "the date with dashes, as in 2026-01-31"
                      : TIMESTAMP + ms + " or " + Instant.ofEpochMilli(ms)));
    }
  }

  /** Returns the time of this position in ISO 8601, or null if it is not a time. */
  default @Nullable String time() {
    return this instanceof AtTime(long ms) ? Instant.ofEpochMilli(ms).toString() : null;
  }

  /**
   * Returns the offset for each partition, clamped to the partition's range.
   *
   * @param starts the first offset of each partition, inclusive
   * @param ends the end offset of each partition, exclusive
   * @param found for a time, the offset of the first record at or after it; -1 or absent if there
   *     is none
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

  /** Clamps an offset to the range from {@code start} to {@code end}, both inclusive. */
  static long within(long offset, long start, long end) {
    return Math.clamp(offset, start, Math.max(start, end));
  }

  /** Like {@link #resolve}, but does not clamp an explicit offset. */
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

  /** Returns the unclamped offset for one partition. */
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
