package io.milena.connect.pipeline;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/** Summarizes a stack trace in one sentence, followed by the remedy if one is known. */
public final class Causes {

  private static final int LENGTH_MAX = 400;
  private static final String INCOMPATIBLE = "incompatible with an earlier schema";
  private static final String CAUSED_BY = "Caused by: ";
  private static final String TOO_LARGE = "RecordTooLargeException";

  private static final Pattern TRANSIENT =
      Pattern.compile(
          "java\\.net\\.|Retriable|Timeout|SQLTransient|SQLRecoverable|Connection\\w*Exception|Communications|EOFException|ClosedChannel|(?i:deadlock|timed"
              + " out|connection (is |was )?(refused|reset|closed)|terminating connection)");

  private record Remedy(Pattern sign, String text) {
    Remedy(String sign, String text) {
      this(Pattern.compile(sign), text);
    }
  }

  private static final List<Remedy> REMEDIES =
      List.of(
          new Remedy(
              "requires \"schema\" and \"payload\"",
              "The records are JSON without schemas: set value.converter = JsonConverter and"
                  + " value.converter.schemas.enable = false (for keys: key.converter)"),
          new Remedy(
              "cannot have null schema",
              "This sink needs records with keys and schemas: configure the source to write them,"
                  + " and keep schemas.enable = true on both sides"),
          new Remedy(
              "which is not a valid date",
              "Correct such dates and run 'bin/milena connect reset NAME', or set"
                  + " time.precision.mode = structured to copy them as they are"),
          new Remedy(
              "(?i)Failed to properly convert data value .* of type _?(numeric|decimal)",
              "A NUMERIC that is NaN or infinite can be copied only with decimal.handling.mode ="
                  + " string. Set that, or correct such values and run 'bin/milena connect reset"
                  + " NAME'"),
          new Remedy(
              "no longer available on the server|Could not find first log file|can no longer (get"
                  + " changes from|access) replication slot",
              "The database has purged the log that the connector needs next: run 'bin/milena"
                  + " connect reset' to copy everything again"),
          new Remedy(
              "history topic.* missing",
              "Set snapshot.mode = recovery if no table schema has changed since, or run"
                  + " 'bin/milena connect reset' to copy everything again"),
          new Remedy(
              "io\\.debezium\\.text\\.ParsingException: Trying to",
              "The source has applied this statement before a restart: delete its schema history"
                  + " topic, and run 'bin/milena connect reset NAME' to copy everything again"),
          new Remedy(
              INCOMPATIBLE,
              "Once the subject's readers can"
                  + " handle the change, set its compatibility to NONE (PUT /config/SUBJECT at the"
                  + " registry), run 'bin/milena connect restart NAME', and restore the setting."
                  + " Skipping does not help: it drops every record that has the new schema"),
          new Remedy(
              TOO_LARGE,
              "Raise both limits above the record's size: first the topic's ('bin/milena topics"
                  + " alter TOPIC --config max.message.bytes=N'), then"
                  + " producer.override.max.request.size in the pipeline's file. If the file needs"
                  + " no change, run 'bin/milena connect restart NAME'"),
          new Remedy(
              "only write ops with",
              "The search sink cannot write to a data stream: set index to the name of a regular"
                  + " index"),
          new Remedy("check the logs", "'bin/milena connect logs NAME' prints them"),
          new Remedy(
              "InvalidTopicException",
              "A topic name may contain only letters, digits, '.', '_' and '-', and must not be"
                  + " quoted"),
          new Remedy(
              "wal_level", "In PostgreSQL: ALTER SYSTEM SET wal_level = logical, and restart it"),
          new Remedy(
              "(Topic|Group|TransactionalId|Cluster)AuthorizationException",
              "Run 'bin/milena connect grant FILE' to give the worker the permissions that a"
                  + " pipeline needs"));

  private Causes() {}

  /** Returns the summary of an exception. */
  public static String summary(Throwable failure) {
    return summary(Utils.stackTrace(failure));
  }

  /**
   * Returns the innermost cause that has a message, given a printed stack trace or a plain message.
   */
  public static String summary(String trace) {
    List<String> causes = causes(trace);
    String innermost =
        causes.reversed().stream()
            .map(cause ->
                cause.replaceFirst("^((\\w+\\.)+[\\w$]*(Exception|Error)(: |$))+", "").strip())
            .filter(message -> !message.isEmpty() && !message.equals("null"))
            .findFirst()
            .orElse(causes.getLast());
    if (causes
        .getLast()
        .matches(
            "[\\w.]+\\.(UnknownHost|NoSuchFile|AccessDenied|ClassNotFound|NoClassDefFound)\\w+:"
                + " .*")) {
      innermost =
          causes
              .getLast()
              .replaceFirst("^(\\w+\\.)+", ""); // Keep the class name: the message is only a name.
    }
    String harmless = UrlPasswords.hidden(ResolvedSecrets.hidden(innermost));
    String text = shortened(harmless.replaceFirst("[.:]$", ""), LENGTH_MAX);
    String all = String.join("\n", causes);
    return REMEDIES.stream()
        .filter(remedy -> remedy.sign.matcher(all).find())
        .findFirst()
        .map(remedy -> text + ". " + remedy.text)
        .orElse(text);
  }

  /**
   * Returns whether a trace reports a transient failure, such as a connection error or a timeout.
   * Such a failure is not caused by a particular record.
   */
  public static boolean isTransient(String trace) {
    // The message of a DataException may quote the record.
    return causes(trace).stream()
        .filter(cause -> !cause.matches("[\\w.]+\\.(Data|JsonParse)Exception: .*"))
        .anyMatch(cause -> TRANSIENT.matcher(cause).find());
  }

  /** Returns whether a trace reports a schema that the registry rejects as incompatible. */
  public static boolean isIncompatibleSchema(String trace) {
    return causes(trace).stream().anyMatch(cause -> cause.contains(INCOMPATIBLE));
  }

  /**
   * Returns whether a trace reports a record that exceeds a size limit of its producer or topic.
   */
  public static boolean isTooLarge(String trace) {
    return causes(trace).stream().anyMatch(cause -> cause.contains(TOO_LARGE));
  }

  /** Returns the remedy for a transform that fails on a record without a value. */
  public static String tombstoneRemedy(String alias) {
    return ("To let tombstones bypass the transform, add 'tombstone' to predicates, and set"
            + " predicates.tombstone.type ="
            + " org.apache.kafka.connect.transforms.predicates.RecordIsTombstone,"
            + " transforms.%1$s.predicate = tombstone and transforms.%1$s.negate = true")
        .formatted(alias);
  }

  /**
   * Truncates a text to the given number of characters and appends an ellipsis if it was longer.
   */
  public static String shortened(String text, int lengthMax) {
    return text.length() <= lengthMax ? text : text.substring(0, lengthMax) + " ...";
  }

  private static List<String> causes(String trace) {
    return Stream.concat(
            Stream.of(trace.lines().findFirst().orElse("")),
            trace
                .lines()
                .filter(line -> line.startsWith(CAUSED_BY))
                .map(line -> line.substring(CAUSED_BY.length())))
        .toList();
  }
}
