package io.milena.replication.actor;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.actor.replica.Damage;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.replica.ReplicaLifecycle;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes the logs that are missing because a log directory was lost ({@link
 * Damage.LostDirectory}). The metadata cannot decide this, because it does not record the directory
 * of a replica. This class is thread-safe.
 */
final class LostLogs {

  private static final Logger LOG = LoggerFactory.getLogger(LostLogs.class);

  /** The maximum number of partitions that the error names. */
  private static final int NAMED_MAX = 100;

  private final int nodeId;
  private final LogDirectories directories;

  /** The replicas that must have a log at startup, and whether it is the only electable one. */
  private final Map<ReplicaHandle, Boolean> required = new ConcurrentHashMap<>();

  LostLogs(int nodeId, LogDirectories directories) {
    this.nodeId = nodeId;
    this.directories = directories;
  }

  /** Must be called for every new replica before its log is opened. */
  void onAssigned(ReplicaHandle handle, ReplicaSetImage set) {
    if (directories.isStarting()
        && !directories.lost().isEmpty()
        && Damage.LostDirectory.electable(set).contains(nodeId)) {
      required.put(handle, Damage.LostDirectory.isOnlyCopy(set, nodeId));
    }
  }

  /** Returns whether a replica must stay offline if it has no log. */
  boolean requiresLog(ReplicaHandle handle) {
    return handle.state() instanceof ReplicaLifecycle.Opening && required.containsKey(handle);
  }

  static boolean isLost(ReplicaHandle handle) {
    return handle.state().damage() instanceof Damage.LostDirectory;
  }

  /** Logs the replicas that stay offline. Must be called when all logs have been opened. */
  void summarize() {
    List<String> names =
        required.keySet().stream()
            .filter(LostLogs::isLost)
            .filter(each -> required.getOrDefault(each, false))
            .map(each -> each.partition().toString())
            .sorted()
            .toList();
    required.clear();
    if (!names.isEmpty()) {
      LOG.error(
          "{} partition(s) stay offline, because their only copy is missing since log directories"
              + " {} were emptied, replaced or removed: {}{}. If a disk is not mounted, stop the"
              + " node, mount the disk and start the node again. To accept the loss of their"
              + " records, run 'bin/milena topics alter TOPIC --config"
              + " unclean.leader.election.enable=true'{}. See docs/operations/replace-a-disk.md",
          names.size(),
          directories.lost(),
          names.subList(0, Math.min(names.size(), NAMED_MAX)),
          names.size() > NAMED_MAX ? " and others" : "",
          directories.hasFailedAtStart()
              ? ", after repairing or removing the log directory that has failed"
              : "");
    }
  }
}
