package io.milena.pipeline.message;

import io.milena.pipeline.Finding;
import java.util.List;
import java.util.stream.Collectors;

/**
 * What was done with a pipeline's file, or in a dry run would be.
 *
 * @param differences from the connector that runs
 * @param samples of a dry run: for each record what it is after each stage
 */
public record Verdict(
    String name,
    String fileName,
    Change change,
    List<String> differences,
    List<Finding> findings,
    List<List<Stage>> samples) {

  /** What becomes of the connector. One whose file is refused runs on as it was. */
  public enum Change {
    CREATED,
    CHANGED,
    UNCHANGED,
    REMOVED,
    REFUSED
  }

  /**
   * A record on its way.
   *
   * @param name "read", or the transform that it has passed
   * @param topic empty where the record was dropped
   * @param key as JSON, cut off if long
   * @param value likewise
   */
  public record Stage(String name, String topic, String key, String value) {}

  /** Returns the verdict for a removed connector, with warnings about what it leaves behind. */
  public static Verdict removed(String name, List<Finding> warnings) {
    return new Verdict(name, name, Change.REMOVED, List.of(), warnings, List.of());
  }

  /** Its faults, each with file and line. */
  public String faultsInALine() {
    return faults().stream().map(fault -> fault.in(fileName)).collect(Collectors.joining("; "));
  }

  /** The findings for which it is refused. */
  public List<Finding> faults() {
    return findings.stream().filter(each -> each.severity() == Finding.Severity.FAULT).toList();
  }
}
