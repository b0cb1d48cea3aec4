package io.milena.replication.actor.replica;

import io.milena.common.TaskFailures;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LogSummary;
import java.util.HashSet;
import java.util.Set;

/** The reason why a replica is offline, which determines how it returns to service. */
public sealed interface Damage {

  /**
   * Records are corrupt or missing. They are repaired once another replica leads. Until then, the
   * replica takes part in elections with what it has left, and continues with that if it wins.
   *
   * @param summary what is left of the log
   * @param firstLostOffset the offset from which the log is copied again, or {@code Long.MAX_VALUE}
   *     if it only has corrupt ranges
   * @param isFileMissing whether a segment file disappeared while the log was open
   */
  record LostRecords(LogSummary summary, long firstLostOffset, boolean isFileMissing)
      implements Damage {}

  /**
   * The log is missing after the loss of a log directory. If no other replica can be elected, the
   * operator must accept the loss: an empty log would reuse the offsets of the lost records,
   * although the disk may only have failed to mount.
   *
   * @param mayBeIntact whether the log may be in a directory that could not be read at startup
   */
  record LostDirectory(boolean mayBeIntact) implements Damage {

    /** Returns the replicas that an election may choose. */
    public static Set<Integer> electable(ReplicaSetImage set) {
      Set<Integer> electable = new HashSet<>(set.isr());
      electable.addAll(set.eligibleReplicas());
      return electable;
    }

    /** Returns whether an election can choose no replica other than that of a node. */
    public static boolean isOnlyCopy(ReplicaSetImage set, int nodeId) {
      return electable(set).equals(Set.of(nodeId));
    }
  }

  /**
   * A bug or a resource shortage has interrupted an operation. After a backoff, the log is
   * recovered as after a crash.
   */
  record Interrupted() implements Damage {}

  /**
   * The replica stays offline until the node restarts. An I/O error is not retried, because a
   * failed fsync leaves the files in an unknown state.
   */
  record Unusable() implements Damage {}

  /** Returns a sentence that describes how the replica returns to service. */
  default String remedy() {
    return switch (this) {
      case LostRecords _ -> "It will be repaired once another replica is the leader.";
      case Interrupted _ -> TaskFailures.RETRIED;
      case LostDirectory _, Unusable _ -> "Repair the disk or its directory and restart the node.";
    };
  }
}
