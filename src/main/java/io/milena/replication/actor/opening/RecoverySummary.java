package io.milena.replication.actor.opening;

import io.milena.storage.recovery.RecoveryReport;

/** Aggregates the recovery of all logs of a node into one log line. This class is thread-safe. */
final class RecoverySummary {

  private int logs;
  private int checkedLogs;
  private long checkedBytes;
  private long truncatedBytes;
  private int rebuiltIndexes;

  synchronized void add(RecoveryReport report) {
    logs++;
    if (!report.untouched()) {
      checkedLogs++;
    }
    checkedBytes += report.scannedBytes();
    truncatedBytes += report.truncatedBytes();
    rebuiltIndexes += report.rebuiltIndexes();
  }

  /** Returns whether no recovery was needed, because the node is new or was shut down cleanly. */
  synchronized boolean untouched() {
    return checkedBytes == 0 && truncatedBytes == 0;
  }

  /**
   * Returns the summary.
   *
   * @param cleanShutdown whether the last run closed every log, in which case only files that were
   *     deleted or corrupted since then needed recovery
   */
  synchronized String sentence(boolean cleanShutdown) {
    String read = "%d bytes in %d of %d logs".formatted(checkedBytes, checkedLogs, logs);
    String truncated =
        truncatedBytes == 0
            ? "no truncation was needed"
            : "truncated " + truncatedBytes + " bytes of incomplete writes";
    if (cleanShutdown && rebuiltIndexes == 0) {
      return "Some logs differ from their manifests: checked %s; %s".formatted(read, truncated);
    }
    return cleanShutdown
        ? "Rebuilt missing or corrupt indexes (%d) by reading %s; %s"
            .formatted(rebuiltIndexes, read, truncated)
        : "The last run did not stop cleanly: checked " + read + "; " + truncated;
  }
}
