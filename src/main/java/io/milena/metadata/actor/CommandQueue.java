package io.milena.metadata.actor;

import io.milena.metadata.actor.MetadataGroup.Answered;
import io.milena.metadata.actor.MetadataGroup.Request;
import io.milena.metadata.actor.MetadataGroup.Unavailable;
import io.milena.raft.HardState;
import io.milena.raft.core.RaftCore;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Commands that wait to be decided, and those that another node was asked to decide. They go to
 * whoever leads; while that is not known they wait, at most {@link #SIZE_MAX}. Confined to {@link
 * MetadataGroup}.
 */
final class CommandQueue {

  /** More than a node's admin requests and registrations. */
  static final int SIZE_MAX = 1_024;

  /** Ticks without a leader after which other nodes are asked: they may have left this one out. */
  private static final int LEADERLESS_TICKS_MAX = 20;

  /** What is to be done about the commands that wait. */
  enum Next {
    /** Nothing: there are none, or they are on their way to the leader. */
    NONE,
    /** This node leads. */
    DECIDE,
    /** There is no leader to ask. */
    WAIT
  }

  private final ArrayDeque<Request> waiting = new ArrayDeque<>();
  private final Peers peers;
  private final Forwarding forwarding;
  private int leaderlessTicks;
  private int nextContact;

  CommandQueue(Peers peers, Forwarding forwarding) {
    this.peers = peers;
    this.forwarding = forwarding;
  }

  /** Takes a command, or refuses it where too many wait. */
  void add(Request request) {
    if (waiting.size() < SIZE_MAX) {
      waiting.addLast(request);
    } else {
      refuse(request, SIZE_MAX + " commands already wait for the metadata leader: try again later");
    }
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** To be taken from by a leader. */
  ArrayDeque<Request> waiting() {
    return waiting;
  }

  /** Sends the commands to another node's member, if one leads or may know who does. */
  Next place(RaftCore raft, long nowNanos) {
    if (waiting.isEmpty()) {
      return Next.NONE;
    }
    if (raft.takesProposals()) {
      return Next.DECIDE;
    }
    List<Integer> contacts = peers.contacts();
    boolean isLeftOut =
        !raft.membership().contains(raft.nodeId()) || leaderlessTicks > LEADERLESS_TICKS_MAX;
    if (!raft.isLeader() && raft.leaderId() != HardState.NOBODY) {
      forward(raft.leaderId(), raft.epoch(), nowNanos);
    } else if (!raft.isLeader() && isLeftOut && !contacts.isEmpty()) {
      forward(nextOf(contacts), Forwarding.TO_ANYONE, nowNanos);
    } else {
      return Next.WAIT;
    }
    return Next.NONE;
  }

  private int nextOf(List<Integer> contacts) {
    return contacts.get(nextContact++ % contacts.size());
  }

  private void forward(int to, int epoch, long nowNanos) {
    for (Request request; (request = waiting.pollFirst()) != null; ) {
      if (request.asker() == Asker.Nobody.INSTANCE) {
        continue; // The leader's own initiative is the next leader's now.
      }
      if (request.hops() == 0) {
        refuse(request, "The metadata leader changes too often: ask again");
      } else if (forwarding.isFull()) {
        refuse(
            request,
            Forwarding.SENT_MAX
                + " commands already wait for an answer of the metadata leader: try again later");
      } else {
        peers.send(to, forwarding.forward(request, epoch, nowNanos));
      }
    }
  }

  /** Nobody could be asked for too long. */
  void refuseAll(String reason) {
    waiting.forEach(request -> refuse(request, reason));
    waiting.clear();
  }

  /** Refuses all that wait, here or for an answer of another node. */
  void end(String reason) {
    refuseAll(reason);
    forwarding.end(reason);
  }

  private static void refuse(Request request, String reason) {
    request.asker().tell(new Unavailable(reason), 0);
  }

  void tick(RaftCore raft, long nowNanos) {
    leaderlessTicks = raft.leaderId() == HardState.NOBODY ? leaderlessTicks + 1 : 0;
    forwarding.expire(nowNanos);
    List<Integer> contacts = peers.contacts();
    if (!contacts.isEmpty()) {
      forwarding.again(nowNanos).forEach(command -> peers.send(nextOf(contacts), command));
    }
  }

  /** Another leader, or another epoch of one, is known. */
  void leaderChanged(RaftCore raft) {
    forwarding.lost(raft.epoch()).forEach(this::add);
  }

  void answered(Answered answered, long imageIndex) {
    forwarding.answered(answered, imageIndex);
  }

  /** The image has come so far. */
  void shown(long imageIndex) {
    forwarding.shown(imageIndex);
  }
}
