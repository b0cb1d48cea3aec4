package io.milena.replication.actor;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogDirectory;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The writable side of a {@link ReplicaHandle.Assignment}, which only this package can reach. The
 * image thread copies the facts from the metadata. The thread that opens or moves the log writes
 * its directory.
 */
final class ReplicaAssignment implements ReplicaHandle.Assignment {

  private final Supplier<Checkpoint.Entry> atStart;
  private volatile int replicaSetId;
  private volatile ReplicaConfig config;
  private volatile boolean hasOthers;
  private volatile int leaderEpoch = -1;
  private volatile @Nullable LogDirectory directory;
  private volatile @Nullable LogDirectory movingTo;

  ReplicaAssignment(int replicaSetId, ReplicaConfig config, Supplier<Checkpoint.Entry> atStart) {
    this.replicaSetId = replicaSetId;
    this.config = config;
    this.atStart = atStart;
  }

  /** Returns the assignment of a replica that {@link ReplicaReconciler} has created. */
  static ReplicaAssignment of(ReplicaHandle replica) {
    return (ReplicaAssignment) replica.assignment();
  }

  /** Copies the state of the partition's replica set. */
  void follow(ReplicaSetImage set) {
    hasOthers = set.replicas().size() > 1;
    leaderEpoch = set.leaderEpoch();
  }

  void changeSet(int newSetId) {
    replicaSetId = newSetId;
  }

  /** The caller must notify the actor. */
  void reconfigure(ReplicaConfig newConfig) {
    config = newConfig;
  }

  void placeIn(@Nullable LogDirectory newDirectory) {
    directory = newDirectory;
  }

  /** Announces the destination of a move, or null when the move has ended. */
  void announceMove(@Nullable LogDirectory destination) {
    movingTo = destination;
  }

  /** Returns the log directory to which the log is about to switch, or null if there is none. */
  @Nullable LogDirectory movingTo() {
    return movingTo;
  }

  @Override
  public int replicaSetId() {
    return replicaSetId;
  }

  @Override
  public ReplicaConfig config() {
    return config;
  }

  @Override
  public boolean hasOthers() {
    return hasOthers;
  }

  @Override
  public int leaderEpoch() {
    return leaderEpoch;
  }

  @Override
  public @Nullable LogDirectory directory() {
    return directory;
  }

  @Override
  public Checkpoint.Entry offsetsAtStart() {
    return atStart.get();
  }
}
