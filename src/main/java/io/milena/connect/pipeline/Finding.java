package io.milena.connect.pipeline;

/**
 * An error, warning or note from a dry run.
 *
 * @param line the 1-based line in the file, or 0 for the file as a whole
 * @param text the problem and its remedy
 */
public record Finding(Step step, Severity severity, int line, String text) {

  /** The steps of a dry run, in execution order. */
  public enum Step {
    /** Checks for unknown, misspelled and ineffective settings. */
    SETTINGS,
    /** Validates the values with Connect and the connector. */
    VALUES,
    /** Checks topics, permissions and replication. */
    TOPICS,
    /** Connects and authenticates to the external system. */
    CONNECTION,
    /** Passes real records through the converters and transforms. */
    RECORDS
  }

  /** The severity of a finding. Only {@link #ERROR} prevents a pipeline from being applied. */
  public enum Severity {
    NOTE,
    /** The step could not be run. */
    SKIPPED,
    WARNING,
    ERROR
  }

  /** Returns whether this is a warning or an error. */
  public boolean isWarningOrError() {
    return severity == Severity.WARNING || severity == Severity.ERROR;
  }

  /** Formats this finding like a compiler message, prefixed with the file name and line. */
  public String in(String fileName) {
    return fileName
        + (line > 0 ? ":" + line : "")
        + (severity == Severity.WARNING ? ": warning: " : ": ")
        + text;
  }
}
