package io.milena.storage.check;

import java.nio.file.Path;
import java.util.List;

/**
 * The result of a {@link LogCheck}.
 *
 * @param directory the log's directory
 * @param startOffset the first offset in any segment
 * @param endOffset the exclusive end of the valid records before the first corruption
 * @param knownEndOffset the exclusive end of all records known to have been in the log; those from
 *     {@code endOffset} on are lost or come after the corruption
 * @param segments the number of log files
 * @param sizeBytes the total size of the log files
 * @param batches the number of valid batches, including those after the corruption
 * @param records the number of records in the valid batches
 * @param findings the problems and notes, if any
 */
public record LogCondition(
    Path directory,
    long startOffset,
    long endOffset,
    long knownEndOffset,
    int segments,
    long sizeBytes,
    long batches,
    long records,
    List<Finding> findings) {

  public LogCondition {
    findings = List.copyOf(findings);
  }

  /** The severity of a finding, which determines the remedy. */
  public enum Kind {
    /** Informational. The next startup handles it, or no action is needed. */
    NOTE,
    /** An auxiliary file is corrupt. It can be rebuilt from the records, and no data is lost. */
    SIDE_FILE,
    /** Records are missing, and can only be restored from a copy. */
    LOST,
    /** Records are corrupt. Reads fail there, but consumers can seek past them. */
    CORRUPT
  }

  /**
   * A problem or note.
   *
   * @param kind the severity
   * @param file the name of the affected file, or empty if the finding concerns the whole log
   * @param description a one-sentence description
   */
  public record Finding(Kind kind, String file, String description) {}

  /** Returns whether there is a finding of the given kind. */
  public boolean has(Kind kind) {
    return findings.stream().anyMatch(finding -> finding.kind() == kind);
  }

  /** Returns whether the log has no problems. It may still have notes. */
  public boolean isValid() {
    return findings.stream().allMatch(finding -> finding.kind() == Kind.NOTE);
  }
}
