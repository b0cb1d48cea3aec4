package io.milena.broker.monitor.health;

import java.nio.file.Path;
import java.util.List;

/**
 * The logs that one node has quarantined and that the operator has not yet restored or deleted.
 *
 * @param count the total number of quarantined logs
 * @param paths the directories of the first {@link #PATHS_MAX} logs
 */
public record QuarantinedLogs(int count, List<String> paths) {

  /** The maximum number of paths in one response. */
  public static final int PATHS_MAX = 1_000;

  /** Summarizes the directories of all quarantined logs of a node. */
  public static QuarantinedLogs of(List<Path> all) {
    return new QuarantinedLogs(
        all.size(), all.stream().map(Path::toString).sorted().limit(PATHS_MAX).toList());
  }
}
