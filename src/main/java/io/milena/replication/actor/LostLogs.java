package io.milena.replication.actor;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica offline if its log is missing after the loss of a log directory, and no other
 * replica can be elected. An empty log would reuse the offsets of the lost records, although the
 * disk may only have failed to mount. The metadata cannot decide this, because it does not record
 * the directory of a replica. If other replicas can be elected, the log is created only when one of
 * them leads, because their disks may not be mounted either. This class is thread-safe.
 */
final class LostLogs {

  private static final Logger LOG = LoggerFactory.getLogger(LostLogs.class);

  /** The maximum number of partitions that the error names. */
  private static final int NAMED_MAX = 100;

  private final int nodeId;
  private final LogDirectories directories;

  /** The replicas that must have a log at startup, and whether it is the only electable one. */
  private final Map<ReplicaHandle, Boolean> required = new ConcurrentHashMap<>();

  private final Set<ReplicaHandle> lost = ConcurrentHashMap.newKeySet();

  LostLogs(int nodeId, LogDirectories directories) {
    this.nodeId = nodeId;
    this.directories = directories;
  }

  /** Must be called for every new replica before its log is opened. */
  void onAssigned(ReplicaHandle handle, ReplicaSetImage set) {
    if (directories.isStarting()
        && !directories.lost().isEmpty()
        && electable(set).contains(nodeId)) {
      required.put(handle, isOnlyElectable(set));
    }
  }

  private static Set<Integer> electable(ReplicaSetImage set) {
    Set<Integer> electable = new HashSet<>(set.isr());
    electable.addAll(set.eligibleReplicas());
    return electable;
  }

  private boolean isOnlyElectable(ReplicaSetImage set) {
    return electable(set).equals(Set.of(nodeId));
  }

  /** Reports that a replica has no log, and returns whether it must therefore stay offline. */
  boolean onMissing(ReplicaHandle handle) {
    return required.containsKey(handle) && lost.add(handle);
  }

  /**
   * Returns whether a replica that has lost its log may now start with an empty one. The result is
   * true at most once for each replica.
   *
   * @param set the replica set, which lists the replica as offline
   */
  boolean release(ReplicaHandle handle, ReplicaSetImage set, ReplicaConfig config) {
    boolean losesRecords = isOnlyElectable(set);
    // The log may be intact in the directory that has failed.
    boolean isLossAccepted = config.allowsUncleanElection() && !directories.hasFailedAtStart();
    if ((losesRecords && !isLossAccepted) || !lost.remove(handle)) {
      return false;
    }
    required.remove(handle);
    if (losesRecords) {
      LOG.warn(
          "Partition {} has lost its records and starts again with {}, because"
              + " unclean.leader.election.enable is true",
          handle.partition(),
          handle.tierPointer().manifest() == null ? "an empty log" : "those in the bucket");
    }
    return true;
  }

  boolean isEmpty() {
    return lost.isEmpty();
  }

  /** Logs the replicas that stay offline. Must be called when all logs have been opened. */
  void summarize() {
    List<String> names =
        lost.stream()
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
