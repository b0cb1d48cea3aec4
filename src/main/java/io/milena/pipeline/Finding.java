package io.milena.pipeline;

/**
 * Something that a dry run has to say.
 *
 * @param line in the file, from 1; 0 for the file as a whole
 * @param text what is so, and what to do about it
 */
public record Finding(Step step, Severity severity, int line, String text) {

  /** The steps of a dry run, in their order. */
  public enum Step {
    /** Unknown and misspelt settings, and those without effect. */
    SETTINGS,
    /** What Connect and the connector say of the values. */
    VALUES,
    /** Topics, rights and replication. */
    TOPICS,
    /** The login to the other system. */
    LOGIN,
    /** Real records through converters and transforms. */
    RECORDS
  }

  /** Only a fault keeps a pipeline from being applied. */
  public enum Severity {
    NOTE,
    /** The step could not be done. */
    SKIPPED,
    WARNING,
    FAULT
  }

  /** Whether it is a warning or a fault. */
  public boolean isComplaint() {
    return severity == Severity.WARNING || severity == Severity.FAULT;
  }

  /** With file and line before it, as compilers write them. */
  public String in(String fileName) {
    return fileName
        + (line > 0 ? ":" + line : "")
        + (severity == Severity.WARNING ? ": warning: " : ": ")
        + text;
  }
}
