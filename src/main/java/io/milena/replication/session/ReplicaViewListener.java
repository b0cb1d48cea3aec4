package io.milena.replication.session;

import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import org.jspecify.annotations.Nullable;

/**
 * Listens to a replica's views and keeps it in a session with its current leader. It runs on the
 * thread of the replica's actor, and on the thread that publishes metadata images.
 */
final class ReplicaViewListener implements Runnable {

  private final FollowerSessions sessions;
  private final Replica replica;

  // Guarded by this.
  private @Nullable FollowerSession session;
  private @Nullable FollowedPartition partition;
  private boolean isActive;
  private boolean isInSync;

  ReplicaViewListener(FollowerSessions sessions, Replica replica) {
    this.sessions = sessions;
    this.replica = replica;
  }

  /** Starts fetching, or continues after a change of the replica set. */
  synchronized void follow(boolean isInIsr) {
    isActive = true;
    isInSync = isInIsr;
    run();
  }

  @Override
  public synchronized void run() {
    ReplicaView view = replica.view();
    boolean follows =
        isActive && view.role() == ReplicaRole.FOLLOWER && view.leaderId() != ReplicaView.NO_LEADER;
    FollowerSessions.Source source = new FollowerSessions.Source(view.leaderId(), isInSync);
    if (session != null && partition != null) {
      if (follows && session.source().equals(source)) {
        session.mark(partition);
        return;
      }
      session.remove(partition);
    }
    partition = null;
    session = follows ? sessions.nextSession(source) : null;
    if (session != null) {
      partition = new FollowedPartition(replica);
      session.add(partition);
    }
  }

  void end() {
    replica.removeListener(this);
    synchronized (this) {
      isActive = false;
      run();
    }
  }
}
