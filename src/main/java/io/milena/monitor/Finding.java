package io.milena.monitor;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Something that does not advance, or is in danger, in words for people.
 *
 * @param names of the nodes, topics or groups that it is about, of which there may be thousands
 * @param title what is the matter, in a few words
 * @param cause why, in a sentence
 * @param remedy what to do; empty where the cause says it. Commands and settings are in `backticks`
 * @param sinceMs in milliseconds since 1970; null where only those know who see it begin
 */
public record Finding(
    Severity severity,
    About about,
    List<String> names,
    String title,
    String cause,
    String remedy,
    @Nullable Long sinceMs) {

  /** The worst first. */
  public static final Comparator<Finding> ORDER =
      Comparator.comparing(Finding::severity)
          .thenComparing(Finding::about)
          .thenComparing(Finding::title);

  /** From the worst to the mildest. */
  public enum Severity {
    /** Clients cannot do their work. */
    CRITICAL,
    /** They go on, but are behind, or one more fault stops them. */
    WARNING,
    /** May well be meant so. */
    NOTE
  }

  /** Causes come before their effects. */
  public enum About {
    NODE,
    TOPIC,
    GROUP
  }

  /** The same, with a time. */
  public Finding since(long otherSinceMs) {
    return new Finding(severity, about, names, title, cause, remedy, otherSinceMs);
  }

  /** "1 record", "1,204 records". */
  static String count(long count, String noun) {
    // Not by String.format, which would be most of the cost of 10,000 findings.
    StringBuilder digits = new StringBuilder().append(count);
    for (int at = digits.length() - 3; at > 0; at -= 3) {
      digits.insert(at, ',');
    }
    return digits + " " + noun + (count == 1 ? "" : "s");
  }

  /** With a capital and a full stop. */
  static String sentence(String words) {
    return words.startsWith("acks=")
        ? words + "."
        : Character.toUpperCase(words.charAt(0)) + words.substring(1) + ".";
  }
}
