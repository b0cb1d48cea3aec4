package io.milena.replication.transport;

import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import org.jspecify.annotations.Nullable;

/**
 * Listens to a replica's views and keeps it in the link to its current leader. It runs on the
 * thread of the replica's actor, and once on the thread that publishes metadata images.
 */
final class ReplicaViewListener implements Runnable {
  private final FollowerLinks links;
  private final Replica replica;

  // Guarded by this.
  private @Nullable FollowerLink link;
  private @Nullable FollowedPartition partition;
  private boolean ended;

  ReplicaViewListener(FollowerLinks links, Replica replica) {
    this.links = links;
    this.replica = replica;
  }

  void begin() {
    replica.addListener(this);
    run();
  }

  @Override
  public synchronized void run() {
    ReplicaView view = replica.view();
    boolean follows = view.role() == ReplicaRole.FOLLOWER && !ended;
    int leader = follows ? view.leaderId() : ReplicaView.NO_LEADER;
    FollowerLink current = link;
    FollowedPartition present = partition;
    if (current != null && present != null) {
      if (current.leaderId() == leader) {
        current.mark(present);
        return;
      }
      current.remove(present);
      link = null;
      partition = null;
    }
    if (leader == ReplicaView.NO_LEADER) {
      return;
    }
    FollowerLink next = links.linkTo(leader);
    if (next != null) {
      FollowedPartition added = new FollowedPartition(replica);
      next.add(added);
      link = next;
      partition = added;
    }
  }

  void end() {
    replica.removeListener(this);
    synchronized (this) {
      ended = true;
      run();
    }
  }
}
