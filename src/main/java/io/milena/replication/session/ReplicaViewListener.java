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

  /**
   * The session for the time in the ISR. It connects early, so that producers never wait for that.
   */
  private @Nullable FollowerSession reserved;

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
    reserveFor(follows ? view.leaderId() : ReplicaView.NO_LEADER);
    session = follows && !isInSync ? sessions.nextSession(source) : reserved;
    if (session != null) {
      partition = new FollowedPartition(replica);
      session.add(partition);
    }
  }

  private void reserveFor(int leaderId) {
    if (reserved != null && reserved.source().leaderId() != leaderId) {
      reserved.cancelReservation();
      reserved = null;
    }
    if (reserved == null && leaderId != ReplicaView.NO_LEADER) {
      reserved = sessions.nextSession(new FollowerSessions.Source(leaderId, true));
      if (reserved != null) {
        reserved.reserve();
      }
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
