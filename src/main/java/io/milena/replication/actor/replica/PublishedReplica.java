package io.milena.replication.actor.replica;

import static java.util.Objects.requireNonNull;

import io.milena.metadata.placement.LogSummary;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.Checkpoint;
import io.milena.storage.PartitionLog;
import io.milena.storage.segment.LogView;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The view of a replica, the listeners that it notifies, and the offsets that outlast it. Only the
 * replica's actor publishes, and any thread may call the other methods.
 */
final class PublishedReplica {

  private volatile ReplicaView view = EmptyViews.OPENING;

  /** Created lazily, because most replicas never have a listener. */
  private volatile @Nullable Set<Runnable> listeners;

  /** The last log that was opened, or null. Only its thread-safe methods may be called here. */
  private volatile @Nullable PartitionLog openedLog;

  /** The offsets to keep checkpointing after the log has failed or could not be opened, or null. */
  private volatile Checkpoint.@Nullable Entry lastOffsets;

  ReplicaView view() {
    return view;
  }

  /**
   * Publishes a view, and notifies the listeners.
   *
   * @param assignment has the offsets of a log that has never been open
   */
  void publish(ReplicaView next, ReplicaHandle.Assignment assignment) {
    if (next.role() == ReplicaRole.OFFLINE) {
      lastOffsets = offsets(assignment);
    }
    view = next;

    Set<Runnable> present = listeners;
    if (present != null && !present.isEmpty()) {
      present.forEach(Runnable::run);
    }
  }

  /** Replaces the checkpointed offsets with those of the log that has been opened. */
  void onLogOpened(PartitionLog log, long highWatermark) {
    openedLog = log;
    lastOffsets = offsetsOf(log.view(), highWatermark);
  }

  boolean hasHadLog() {
    return openedLog != null;
  }

  /** See {@link ReplicaHandle#offsets}. */
  Checkpoint.Entry offsets(ReplicaHandle.Assignment assignment) {
    ReplicaView current = view;
    if (EmptyViews.hasLog(current)) {
      return offsetsOf(current.log(), current.highWatermark());
    }
    Checkpoint.Entry last = lastOffsets;
    return last == null ? assignment.offsetsAtStart() : last;
  }

  private Checkpoint.Entry offsetsOf(LogView log, long highWatermark) {
    PartitionLog owned = requireNonNull(openedLog);
    return new Checkpoint.Entry(
        owned.recoveryPoint(),
        owned.manifestNumber(),
        highWatermark,
        LogSummary.Position.of(log, highWatermark).epoch());
  }

  void addListener(Runnable listener) {
    Set<Runnable> present = listeners;
    (present == null ? firstListeners() : present).add(listener);
  }

  private synchronized Set<Runnable> firstListeners() {
    Set<Runnable> present = listeners;
    if (present == null) {
      present = ConcurrentHashMap.newKeySet();
      listeners = present;
    }
    return present;
  }

  void removeListener(Runnable listener) {
    Set<Runnable> present = listeners;
    if (present != null) {
      present.remove(listener);
    }
  }
}
