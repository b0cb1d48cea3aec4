package io.milena.broker.monitor;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A human-readable description of something that is stalled or at risk.
 *
 * @param names the names of the affected nodes, topics or groups, of which there may be thousands
 * @param title a short summary of the problem
 * @param cause a sentence that explains the cause
 * @param remedy the recommended action, or empty if the cause includes it; commands and settings
 *     are in `backticks`
 * @param sinceMs when the problem began, in milliseconds since the epoch; null if that can be known
 *     only by observing its start
 * @param isRisk whether nothing is failing yet, and the finding describes what a failure would
 *     break
 */
public record Finding(
    Severity severity,
    Subject about,
    List<String> names,
    String title,
    String cause,
    String remedy,
    @Nullable Long sinceMs,
    boolean isRisk) {

  /** Orders findings from most to least severe, and failures before risks of the same severity. */
  public static final Comparator<Finding> ORDER =
      Comparator.comparing(Finding::severity)
          .thenComparing(Finding::isRisk)
          .thenComparing(Finding::about)
          .thenComparing(Finding::title);

  /** The severities, from highest to lowest. */
  public enum Severity {
    /** Clients cannot make progress. */
    CRITICAL,
    /** Clients are working but lagging, or one more failure would stop them. */
    WARNING,
    /** The situation may be intentional. */
    NOTE
  }

  /** The subject of a finding, ordered so that causes come before their effects. */
  public enum Subject {
    NODE,
    TOPIC,
    PIPELINE,
    GROUP,
    QUERY
  }

  /** Creates the finding for something that is failing now. */
  public Finding(
      Severity severity,
      Subject about,
      List<String> names,
      String title,
      String cause,
      String remedy,
      @Nullable Long sinceMs) {
    this(severity, about, names, title, cause, remedy, sinceMs, false);
  }

  /** Returns a copy that is a {@linkplain #isRisk risk}. */
  public Finding asRisk() {
    return new Finding(severity, about, names, title, cause, remedy, sinceMs, true);
  }

  /** Returns a copy with the given start time. */
  public Finding since(long otherSinceMs) {
    return new Finding(severity, about, names, title, cause, remedy, otherSinceMs, isRisk);
  }

  /** Formats a count with its noun, such as "1 record" or "1,204 records". */
  public static String count(long count, String noun) {
    // String.format would dominate the cost of building 10,000 findings.
    StringBuilder digits = new StringBuilder().append(count);
    for (int at = digits.length() - 3; at > 0; at -= 3) {
      digits.insert(at, ',');
    }
    return digits + " " + noun + (count == 1 ? "" : "s");
  }

  /** Capitalizes a clause and appends a period. */
  static String sentence(String words) {
    String ended = words.endsWith(".") ? words : words + ".";
    return ended.startsWith("acks=")
        ? ended
        : Character.toUpperCase(ended.charAt(0)) + ended.substring(1);
  }
}
