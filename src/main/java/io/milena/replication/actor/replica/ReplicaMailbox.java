package io.milena.replication.actor.replica;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorRef;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Delivers commands to a replica's actor. Until the first attempt to open the log has ended, only
 * those of the recovery reach it, and the others are parked in order. This class is thread-safe.
 */
final class ReplicaMailbox {

  /**
   * Enough for one in-flight request from each of several hundred producers. A log opens within
   * milliseconds unless it needs recovery.
   */
  static final int PARKED_MAX = 1_024;

  private volatile @Nullable ActorRef<ReplicaCommand> actor;

  /** Whether the actor receives all commands, and not only those of recovery. */
  private volatile boolean isAttached;

  /** Guarded by this. Null once the actor is attached. */
  private @Nullable ArrayDeque<ReplicaCommand> parked = new ArrayDeque<>(0);

  /** Returns false if the command expects a reply, and {@link #PARKED_MAX} others are parked. */
  boolean tell(ReplicaCommand command) {
    // The actor attaches itself when its log has opened, and would then spin on the sender's lock.
    if (isAttached || (actor != null && command instanceof ReplicaCommand.Recovery)) {
      requireNonNull(actor).tell(command);
      return true;
    }
    return parkOrTell(command);
  }

  private synchronized boolean parkOrTell(ReplicaCommand command) {
    ActorRef<ReplicaCommand> target = actor;
    if (target != null && (isAttached || command instanceof ReplicaCommand.Recovery)) {
      target.tell(command);
      return true;
    }
    if (parked == null || (command instanceof ReplicaCommand.Ask && parked.size() >= PARKED_MAX)) {
      return false;
    }
    parked.add(command);
    return true;
  }

  /** Lets the commands of recovery reach the actor. */
  synchronized void onActorStarted(ActorRef<ReplicaCommand> ref) {
    if (parked != null) {
      for (ReplicaCommand command : parked) {
        if (command instanceof ReplicaCommand.Recovery) {
          ref.tell(command);
        }
      }
      parked.removeIf(ReplicaCommand.Recovery.class::isInstance);
    }
    actor = ref; // Only now may later commands bypass the lock.
  }

  /** Attaches the actor, and delivers the queued commands to it first. */
  synchronized void attach(ActorRef<ReplicaCommand> ref) {
    ArrayDeque<ReplicaCommand> waiting = parked;
    parked = null;
    if (waiting != null) {
      waiting.forEach(ref::tell);
    }
    actor = ref;
    isAttached = true;
  }
}
