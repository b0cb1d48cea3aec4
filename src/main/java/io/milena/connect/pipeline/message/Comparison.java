package io.milena.connect.pipeline.message;

import java.util.List;

/**
 * The result of comparing a copy with its source by key.
 *
 * @param source the captured table, or the topic
 * @param copy the topic, or the sink's table
 * @param rows the number of rows in the source
 * @param changing the rows that differ, but that changed during the comparison
 * @param examples some of the differences, which quote keys
 * @param note what could not be compared or repaired; may be empty
 */
public record Comparison(
    String source,
    String copy,
    Outcome outcome,
    long rows,
    long missing,
    long extra,
    long changed,
    long changing,
    List<String> examples,
    String note) {

  /** The note for a sink whose repair would stop halfway, and leave its rows in an older state. */
  public static final String STALLED =
      "the sink has stopped before the end of its topics, and cannot be repaired until it"
          + " continues: see 'bin/milena connect status'";

  /** Whether the copy equals its source. */
  public enum Outcome {
    EQUAL,
    /** It differed as the counts show, and is equal now. */
    REPAIRED,
    DIFFERENT,
    /** It could not be compared. */
    UNKNOWN
  }

  /** Returns the result for a copy that cannot be compared. */
  public static Comparison unknown(String source, String copy, String reason) {
    return new Comparison(source, copy, Outcome.UNKNOWN, 0, 0, 0, 0, 0, List.of(), reason);
  }

  /** Returns whether the copy is known to equal its source. */
  public boolean isEqual() {
    return outcome == Outcome.EQUAL || outcome == Outcome.REPAIRED;
  }

  /** Returns whether the copy differs, and its pipeline could write it again. */
  public boolean needsRepair() {
    return outcome == Outcome.DIFFERENT && !note.contains(STALLED);
  }

  /** Returns this result with another outcome, and with a further note unless that is empty. */
  public Comparison with(Outcome other, String more) {
    return new Comparison(
        source,
        copy,
        other,
        rows,
        missing,
        extra,
        changed,
        changing,
        examples,
        note.isEmpty() || more.isEmpty() ? note + more : note + "; " + more);
  }
}
