package io.milena.sql.model;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Quotes names, and finds the name that a user probably meant. */
public final class Names {
  private static final int MAX_LISTED = 12;
  private static final int MAX_COMPARED_LENGTH = 100;

  private Names() {}

  /** Returns the name in backticks, which is valid in a statement and in Flink SQL. */
  public static String quote(String name) {
    return "`" + name.replace("`", "``") + "`";
  }

  /**
   * Returns a name as a statement declares it without quotes. Its length can change, as with "ß".
   */
  public static String folded(String name) {
    return name.toUpperCase(Locale.ROOT);
  }

  /** Returns a sentence that proposes the most similar of the known names, or else lists them. */
  public static String suggest(String unknown, Collection<String> known) {
    return closest(unknown, known)
        .map(name -> "Did you mean " + quote(name) + "?")
        .orElseGet(() ->
            "Use one of: "
                + String.join(", ", known.stream().limit(MAX_LISTED).toList())
                + (known.size() > MAX_LISTED ? ", and others." : "."));
  }

  /** Returns the known name that differs from the unknown one by the smallest typing error. */
  public static Optional<String> closest(String unknown, Collection<String> known) {
    if (unknown.length() > MAX_COMPARED_LENGTH) {
      return Optional.empty();
    }
    int tolerance = Math.min(2, unknown.length() / 2);
    return known.stream()
        .filter(name -> distance(unknown, name) <= tolerance)
        .min(Comparator.comparingInt(name -> distance(unknown, name)));
  }

  /** Returns the Levenshtein distance, ignoring case. */
  private static int distance(String first, String second) {
    String a = first.toUpperCase(Locale.ROOT);
    String b = second.toUpperCase(Locale.ROOT);
    int[] row = new int[b.length() + 1];
    for (int j = 0; j < row.length; j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j < row.length; j++) {
        int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[b.length()];
  }
}
