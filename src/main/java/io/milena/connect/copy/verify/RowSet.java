package io.milena.connect.copy.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.copy.SortedEntries;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The rows of a table or topic by key, in bounded memory. A later row replaces an earlier one. */
final class RowSet implements AutoCloseable {

  /** A longer value is stored as its hash. */
  private static final int VALUE_LENGTH_MAX = 48;

  private static final char RECENT = 'r';
  private static final char DELETED = 'd';

  private final SortedEntries entries = new SortedEntries();

  /**
   * A row, or the deletion of one.
   *
   * @param origin what a repair needs to know about the row
   * @param isRecent whether it was written after the comparison began
   * @param columns the text of each column that is not NULL, and null for the others; null for a
   *     deletion
   */
  record Row(
      String key,
      String origin,
      boolean isRecent,
      @Nullable Map<String, @Nullable String> columns) {}

  /** How the copy of a row relates to its source. */
  enum Match {
    EQUAL,
    MISSING,
    EXTRA,
    CHANGED,
    /** It differs, but one side has changed during the comparison. */
    CHANGING
  }

  /**
   * The result for one key.
   *
   * @param row the source's row if it has one, or else the copy's
   * @param isInSource whether the source has the row
   * @param columns the columns that differ
   */
  record Result(Match match, Row row, boolean isInSource, List<String> columns) {}

  /** A row is stored as two flags, its origin, and the name and text of each column. */
  void add(Row row) {
    StringBuilder stored = new StringBuilder();
    stored.append(row.isRecent ? RECENT : '-').append(row.columns == null ? DELETED : '-');
    append(stored, row.origin);
    if (row.columns != null) {
      row.columns.forEach((name, text) -> {
        append(stored, name);
        append(stored, shortened(text));
      });
    }
    entries.add(row.key, stored.toString());
  }

  /** Each text follows its length and a colon. NULL has no length. */
  private static void append(StringBuilder stored, @Nullable String text) {
    if (text == null) {
      stored.append(':');
    } else {
      stored.append(text.length()).append(':').append(text);
    }
  }

  private static Row parse(String key, String stored) {
    List<@Nullable String> texts = new ArrayList<>();
    for (int start = 2; start < stored.length(); ) {
      int colon = stored.indexOf(':', start);
      boolean isNull = colon == start;
      start = colon + 1 + (isNull ? 0 : Integer.parseInt(stored, start, colon, 10));
      texts.add(isNull ? null : stored.substring(colon + 1, start));
    }
    Map<String, @Nullable String> columns = new LinkedHashMap<>();
    for (int i = 1; i < texts.size(); i += 2) {
      columns.put(String.valueOf(texts.get(i)), texts.get(i + 1));
    }
    return new Row(
        key,
        String.valueOf(texts.getFirst()),
        stored.charAt(0) == RECENT,
        stored.charAt(1) == DELETED ? null : columns);
  }

  private static @Nullable String shortened(@Nullable String text) {
    return text == null || text.length() <= VALUE_LENGTH_MAX
        ? text
        : UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString();
  }

  /** Passes the result for every key that either set has a row for, in the order of the keys. */
  void compareWith(RowSet copy, Consumer<Result> results) {
    Cursor ours = new Cursor(entries.iterator());
    Cursor theirs = new Cursor(copy.entries.iterator());
    while (ours.head != null || theirs.head != null) {
      String key = first(ours.head, theirs.head).key();
      Row source = ours.take(key);
      Row copied = theirs.take(key);
      if (source.columns != null || copied.columns != null) {
        results.accept(compare(source, copied));
      }
    }
  }

  private static SortedEntries.Entry first(
      SortedEntries.@Nullable Entry one, SortedEntries.@Nullable Entry other) {
    return one == null || (other != null && other.key().compareTo(one.key()) < 0)
        ? Objects.requireNonNull(other)
        : one;
  }

  /** A copy may have more columns, such as those that its source has dropped. */
  private static Result compare(Row source, Row copy) {
    Map<String, @Nullable String> expected = source.columns;
    Map<String, @Nullable String> actual = copy.columns;
    List<String> columns =
        expected == null || actual == null
            ? List.of()
            : expected.keySet().stream()
                .filter(name -> !Objects.equals(expected.get(name), actual.get(name)))
                .toList();
    Match match;
    if (expected != null && actual != null && columns.isEmpty()) {
      match = Match.EQUAL;
    } else if (source.isRecent || copy.isRecent) {
      match = Match.CHANGING;
    } else {
      match = expected == null ? Match.EXTRA : actual == null ? Match.MISSING : Match.CHANGED;
    }
    return new Result(match, expected == null ? copy : source, expected != null, columns);
  }

  private static final class Cursor {

    private final Iterator<SortedEntries.Entry> rest;
    SortedEntries.@Nullable Entry head;

    Cursor(Iterator<SortedEntries.Entry> entries) {
      rest = entries;
      head = rest.hasNext() ? rest.next() : null;
    }

    Row take(String key) {
      String last = null;
      for (; head != null && head.key().equals(key); head = rest.hasNext() ? rest.next() : null) {
        last = head.value();
      }
      return last == null ? new Row(key, "", false, null) : parse(key, last);
    }
  }

  @Override
  public void close() {
    entries.close();
  }
}
