package io.milena.connect.copy.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.connect.copy.RowText;
import io.milena.connect.copy.SortedEntries;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rows of a table or topic by key, in bounded memory. A later row replaces an earlier one. */
final class RowSet implements AutoCloseable {

  /** A longer value is stored as its hash. */
  private static final int VALUE_LENGTH_MAX = 48;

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

  void add(Row row) {
    ObjectNode stored =
        JsonNodeFactory.instance.objectNode().put("o", row.origin).put("r", row.isRecent);
    if (row.columns != null) {
      ObjectNode columns = stored.putObject("c");
      row.columns.forEach((name, text) -> columns.put(name, shortened(text)));
    }
    entries.add(row.key, stored.toString());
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
      String key =
          Stream.of(ours.head, theirs.head)
              .filter(Objects::nonNull)
              .map(SortedEntries.Entry::key)
              .min(Comparator.naturalOrder())
              .orElseThrow();
      Row source = ours.take(key);
      Row copied = theirs.take(key);
      if (source.columns != null || copied.columns != null) {
        results.accept(compare(source, copied));
      }
    }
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
      String last = "{}";
      for (; head != null && head.key().equals(key); head = rest.hasNext() ? rest.next() : null) {
        last = head.value();
      }
      JsonNode stored = RowText.parse(last);
      Map<String, @Nullable String> columns = new LinkedHashMap<>();
      stored.path("c").forEachEntry((name, text) -> columns.put(name, text.textValue()));
      return new Row(
          key,
          stored.path("o").asText(),
          stored.path("r").asBoolean(),
          stored.has("c") ? columns : null);
    }
  }

  @Override
  public void close() {
    entries.close();
  }
}
