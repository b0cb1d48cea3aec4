package io.milena.connect.pipeline.message;

import io.milena.connect.pipeline.Finding;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The result of applying a pipeline file, or the predicted result in a dry run.
 *
 * @param differences the differences from the running connector
 * @param samples in a dry run, each sample record as it is after each stage
 */
public record Verdict(
    String name,
    String fileName,
    Change change,
    List<String> differences,
    List<Finding> findings,
    List<List<Stage>> samples) {

  /** The effect on the connector. If its file is rejected, it keeps running unchanged. */
  public enum Change {
    CREATED,
    CHANGED,
    UNCHANGED,
    REMOVED,
    REJECTED
  }

  /**
   * A sample record after one processing stage.
   *
   * @param name "read" for a real record; "update", "delete" or "tombstone" for a simulated one; or
   *     the name of the transform that was applied
   * @param topic the record's topic, or empty if the record was dropped
   * @param key the key as JSON, truncated if long
   * @param value the value as JSON, truncated if long
   */
  public record Stage(String name, String topic, String key, String value) {}

  /**
   * Returns the verdict for a removed connector.
   *
   * @param dropped a line for each thing that is removed with it
   * @param warnings what it leaves behind
   */
  public static Verdict removed(String name, List<String> dropped, List<Finding> warnings) {
    return new Verdict(name, name, Change.REMOVED, dropped, warnings, List.of());
  }

  /** Returns all errors on one line, each with its file name and line number. */
  public String errorSummary() {
    return errors().stream().map(error -> error.in(fileName)).collect(Collectors.joining("; "));
  }

  /** Returns the findings that cause the file to be rejected. */
  public List<Finding> errors() {
    return findings.stream().filter(each -> each.severity() == Finding.Severity.ERROR).toList();
  }
}
