package io.milena;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The records that one reader has seen in one partition, and the violations found in them. The
 * records must be numbered and written by a single idempotent producer. This class is thread-safe.
 */
public final class SeenRecords {

  /** Limits the size of the report if the whole log is broken. */
  private static final int VIOLATIONS_MAX = 20;

  private final String reader;
  private final Map<Long, Long> numbers = new TreeMap<>();
  private final List<String> violations = new ArrayList<>();
  private long nextOffset = -1;
  private long lastNumber = -1;
  private long highWatermark = -1;

  /**
   * @param reader a description of the reader and partition, for messages
   */
  public SeenRecords(String reader) {
    this.reader = reader;
  }

  /** Notes a record that the reader received. */
  public synchronized void see(long offset, long number) {
    if (nextOffset >= 0 && offset != nextOffset) {
      violation("%s: offset %d after %d", reader, offset, nextOffset - 1);
    }
    if (number <= lastNumber) {
      violation(
          "%s: record %d at offset %d after record %d: doubled or out of order",
          reader, number, offset, lastNumber);
    }
    nextOffset = offset + 1;
    lastNumber = Math.max(lastNumber, number);
    Long before = numbers.put(offset, number);
    if (before != null && before != number) {
      violation("%s: offset %d was record %d, is now %d", reader, offset, before, number);
    }
  }

  /** Notes a high watermark that the reader received. */
  public synchronized void seeHighWatermark(long offset) {
    if (offset < highWatermark) {
      violation("%s: high watermark %d after %d", reader, offset, highWatermark);
    }
    highWatermark = Math.max(highWatermark, offset);
  }

  /** Adds a violation that the reader encountered. */
  public synchronized void violation(String format, Object... arguments) {
    if (violations.size() < VIOLATIONS_MAX) {
      violations.add(format.formatted(arguments));
    }
  }

  /** Returns the number of records seen. */
  public synchronized int count() {
    return numbers.size();
  }

  /**
   * Returns all violations: those within the seen records, and differences from the expected ones.
   *
   * @param expected record numbers by offset, all of which must have been seen
   * @param client the source of the expected records, for messages
   */
  public synchronized List<String> violations(Map<Long, Long> expected, String client) {
    List<String> all = new ArrayList<>(violations);
    expected.forEach((offset, number) -> {
      Long found = numbers.get(offset);
      if (!number.equals(found) && all.size() < VIOLATIONS_MAX) {
        all.add(
            "%s: record %d, %s at offset %d, is %s"
                .formatted(
                    reader, number, client, offset, found == null ? "lost" : "record " + found));
      }
    });
    return all;
  }

  /** Returns the record numbers by offset. */
  public synchronized Map<Long, Long> numbers() {
    return new TreeMap<>(numbers);
  }
}
