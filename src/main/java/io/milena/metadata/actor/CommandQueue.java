package io.milena.metadata.actor;

import io.milena.metadata.actor.MetadataQuorum.Forward;
import io.milena.metadata.actor.MetadataQuorum.ForwardResponse;
import io.milena.metadata.actor.MetadataQuorum.Request;
import io.milena.metadata.actor.MetadataQuorum.TooLarge;
import io.milena.metadata.actor.MetadataQuorum.Unavailable;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.core.RaftCore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Predicate;

/**
 * Holds the commands that are waiting to be decided, and tracks those forwarded to another node.
 * Commands go to the quorum leader; while it is unknown, up to {@link #SIZE_MAX} of them are
 * queued. Only {@link MetadataQuorum} may use this class.
 */
final class CommandQueue {

  /**
   * The queue capacity, which exceeds a node's usual number of admin requests and registrations.
   */
  static final int SIZE_MAX = 1_024;

  /**
   * The number of ticks without a known leader after which idempotent commands are forwarded to
   * other nodes, because this node may have been removed from the quorum.
   */
  private static final int LEADERLESS_TICKS_MAX = 20;

  /**
   * The number of ticks without a known leader after which the other commands fail. It covers an
   * election on slow disks.
   */
  private static final int ELECTION_TICKS_MAX = 150;

  private static final String NO_LEADER =
      "No metadata quorum leader is known: a majority of the voters must be running and connected";

  /** What the caller must do next with the queued commands. */
  enum Next {
    /** Nothing, because the queue is empty or its commands have been forwarded. */
    NONE,
    /** Decide them, because this node is the leader. */
    DECIDE,
    /** Wait, because no leader is available. */
    WAIT
  }

  private final ArrayDeque<Request> waiting = new ArrayDeque<>();
  private final Peers peers;
  private final Forwarding forwarding;
  private final long timeoutNanos;
  private int leaderlessTicks;
  private int nextContact;

  CommandQueue(Peers peers, Forwarding forwarding, Duration timeout) {
    this.timeoutNanos = timeout.toNanos();
    this.peers = peers;
    this.forwarding = forwarding;
  }

  /** Enqueues a command, or rejects it if the queue is full. */
  void add(Request request) {
    if (waiting.size() < SIZE_MAX) {
      waiting.addLast(request);
    } else {
      reject(
          request,
          SIZE_MAX
              + " commands are already waiting for the metadata quorum leader: try again later");
    }
  }

  /**
   * Enqueues a command again that a former leader has not applied, unless its caller has timed out.
   * Only the node that a command comes from retries it.
   */
  void retry(Request request, long nowNanos) {
    if (request.replyTarget() instanceof ReplyTarget.Local local
        && nowNanos - local.submittedNanos() < timeoutNanos) {
      add(new Request(request.command(), local, request.hops()));
    } else {
      request
          .replyTarget()
          .abandon(
              "The metadata quorum leader changed before the command was committed: retry the"
                  + " request");
    }
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Returns the mutable queue, from which the leader removes commands. */
  ArrayDeque<Request> waiting() {
    return waiting;
  }

  /** Forwards the queued commands if another node is the leader or may know the leader. */
  Next route(RaftCore raft, MetadataImage image, long nowNanos) {
    if (waiting.isEmpty()) {
      return Next.NONE;
    }
    if (raft.acceptsProposals()) {
      return Next.DECIDE;
    }
    List<Integer> contacts = peers.contacts();
    boolean isMember = raft.membership().contains(raft.nodeId());
    if (!raft.isLeader() && raft.leaderId() != HardState.NO_NODE) {
      boolean canBind =
          ClusterFeatures.formats(image) >= MetadataRecord.RequestApplied.FORMATS_LEVEL;
      forward(raft.leaderId(), raft.epoch(), canBind, nowNanos, _ -> true);
    } else if (!raft.isLeader()
        && (!isMember || leaderlessTicks > LEADERLESS_TICKS_MAX)
        && !contacts.isEmpty()) {
      // An arbitrary node may be the failed leader, so a command that cannot be repeated stays
      // here.
      forward(
          nextOf(contacts),
          Forwarding.ANY_EPOCH,
          false,
          nowNanos,
          request -> !isMember || Forwarding.isRepeatable(request.command()));
      if (leaderlessTicks > ELECTION_TICKS_MAX) {
        rejectAll(NO_LEADER);
      }
    }
    return waiting.isEmpty() ? Next.NONE : Next.WAIT;
  }

  private int nextOf(List<Integer> contacts) {
    return contacts.get(nextContact++ % contacts.size());
  }

  private void forward(
      int to, int epoch, boolean canBind, long nowNanos, Predicate<Request> isSelected) {
    for (int left = waiting.size(); left > 0; left--) {
      Request request = waiting.removeFirst();
      if (request.replyTarget() == ReplyTarget.NoReply.INSTANCE) {
        continue; // Drop the old leader's own commands; the new one issues its own.
      }
      if (request.replyTarget() instanceof ReplyTarget.Forwarded target && target.isBound()) {
        continue; // Its node sends it to the new leader.
      }
      if (!isSelected.test(request)) {
        waiting.addLast(request);
      } else if (request.hops() == 0 && epoch == Forwarding.ANY_EPOCH) {
        reject(request, NO_LEADER);
      } else if (request.hops() == 0) {
        reject(request, "The metadata quorum leader is changing too often: retry the request");
      } else if (forwarding.isFull()) {
        reject(
            request,
            Forwarding.SENT_MAX
                + " commands are already waiting for a response from the metadata quorum leader:"
                + " try again later");
      } else {
        send(to, request, forwarding.forward(request, epoch, canBind, nowNanos));
      }
    }
  }

  private void send(int to, Request request, Forward forward) {
    if (peers.isTooLarge(forward)) {
      forwarding.cancel(forward);
      request
          .replyTarget()
          .reply(
              new TooLarge(
                  "The request is too large to be forwarded to the metadata quorum leader"),
              0);
    } else {
      peers.send(to, forward);
    }
  }

  /** Rejects all queued commands, for example because no leader was available in time. */
  void rejectAll(String reason) {
    waiting.forEach(request -> reject(request, reason));
    waiting.clear();
  }

  /** Rejects all commands, whether queued or forwarded. */
  void failAll(String reason) {
    waiting.forEach(request -> request.replyTarget().abandon(reason));
    waiting.clear();
    forwarding.failAll(reason);
  }

  private static void reject(Request request, String reason) {
    request.replyTarget().reply(new Unavailable(reason), 0);
  }

  void tick(RaftCore raft, long nowNanos) {
    leaderlessTicks = raft.leaderId() == HardState.NO_NODE ? leaderlessTicks + 1 : 0;
    forwarding.expire(nowNanos);
    List<Integer> contacts = peers.contacts();
    if (!contacts.isEmpty()) {
      forwarding.dueRetries(nowNanos).forEach(command -> peers.send(nextOf(contacts), command));
    }
  }

  /** Handles a new leader or epoch by requeueing the forwarded commands that are safe to retry. */
  void leaderChanged(RaftCore raft) {
    forwarding.onNewEpoch(raft.epoch()).forEach(this::add);
  }

  void onResponse(ForwardResponse response, long imageIndex) {
    forwarding.onResponse(response, imageIndex);
  }

  /** Reports an applied entry, and requeues the commands that earlier leaders have not applied. */
  void onEntryApplied(int epoch, List<MetadataRecord> records, long imageIndex, long nowNanos) {
    forwarding.onEntryApplied(epoch, records, imageIndex).forEach(each -> retry(each, nowNanos));
  }

  /** Reports that a snapshot has replaced entries that this node has not seen. */
  void onEntriesSkipped() {
    forwarding.onEntriesSkipped();
  }

  /** Reports that the local image has advanced to this index. */
  void onImageApplied(long imageIndex) {
    forwarding.onImageApplied(imageIndex);
  }
}
