package io.milena.replication.actor.opening;

import io.milena.common.files.OsError;
import io.milena.metadata.placement.RepairSource;
import io.milena.replication.actor.replica.Damage;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.replica.ReplicaLifecycle;
import io.milena.storage.UnreadableFiles;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what happens to a log that fails to open because some of its files cannot be read. An
 * index is rebuilt. Any other file counts as lost if there are other replicas, but is set aside
 * only once one of them leads, because the error may pass. This class is thread-safe.
 */
final class UnreadableLogs {

  private static final Logger LOG = LoggerFactory.getLogger(UnreadableLogs.class);

  /**
   * The files that each replica has had to replace. If the replacement fails too, the disk is at
   * fault, and further copies would only fill it.
   */
  private final Map<ReplicaHandle, Set<String>> replaced =
      Collections.synchronizedMap(new WeakHashMap<>());

  /**
   * Handles the failure of an attempt to open a log. Blocks on the disk.
   *
   * @param state the state of the replica when the attempt began
   * @return the failure to report, or null if the attempt should be repeated at once
   */
  @Nullable Throwable onFailure(ReplicaHandle replica, ReplicaLifecycle state, Throwable failure) {
    if (!(failure instanceof LogFailedException ofLog && OsError.EIO.hasCaused(ofLog))) {
      return failure;
    }
    Path directory = ofLog.directory();
    try {
      UnreadableFiles files = UnreadableFiles.find(directory);
      Set<String> earlier = replaced.computeIfAbsent(replica, _ -> new HashSet<>());
      if (files.names().isEmpty() || !Collections.disjoint(earlier, files.names())) {
        return failure;
      }
      if (files.areIndexes() || copiesFromLeader(state)) {
        earlier.addAll(files.names());
        files.remove(replica.partition());
        LOG.warn(
            "Replacing {} in {}, which cannot be read; check the disk", files.names(), directory);
        return null;
      }
      return replica.hasOthers() && !(state instanceof ReplicaLifecycle.Repairing)
          ? LogFailedException.lostRecords(
              directory, files.names() + " cannot be read", files.firstLostOffset())
          : failure;
    } catch (IOException alsoFailed) {
      failure.addSuppressed(alsoFailed);
      return failure;
    }
  }

  private static boolean copiesFromLeader(ReplicaLifecycle state) {
    return state instanceof ReplicaLifecycle.Repairing repair
        && repair.damage() instanceof Damage.LostRecords
        && repair.source() == RepairSource.LEADER;
  }
}
