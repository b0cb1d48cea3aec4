package io.milena.connect.copy.verify;

import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.message.Comparison;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Counts the results of a comparison. */
final class Tally {

  private static final int EXAMPLES_MAX = 5;

  private final Map<RowSet.Match, Long> counts = new EnumMap<>(RowSet.Match.class);
  private final List<String> examples = new ArrayList<>();
  private long rows;

  /** Adds a result, and returns whether it is a difference. */
  boolean add(RowSet.Result result, String key) {
    rows += result.isInSource() ? 1 : 0;
    counts.merge(result.match(), 1L, Long::sum);
    if (result.match() == RowSet.Match.EQUAL || result.match() == RowSet.Match.CHANGING) {
      return false;
    }
    if (examples.size() < EXAMPLES_MAX) {
      examples.add(
          Causes.shortened(
              "%s %s%s"
                  .formatted(
                      result.match().name().toLowerCase(Locale.ROOT),
                      key,
                      result.columns().isEmpty()
                          ? ""
                          : " in " + String.join(", ", result.columns())),
              200));
    }
    return true;
  }

  long differences() {
    return count(RowSet.Match.MISSING) + count(RowSet.Match.EXTRA) + count(RowSet.Match.CHANGED);
  }

  Comparison result(String source, String copy, String note) {
    return new Comparison(
        source,
        copy,
        differences() == 0 ? Comparison.Outcome.EQUAL : Comparison.Outcome.DIFFERENT,
        rows,
        count(RowSet.Match.MISSING),
        count(RowSet.Match.EXTRA),
        count(RowSet.Match.CHANGED),
        count(RowSet.Match.CHANGING),
        List.copyOf(examples),
        note);
  }

  private long count(RowSet.Match match) {
    return counts.getOrDefault(match, 0L);
  }
}
