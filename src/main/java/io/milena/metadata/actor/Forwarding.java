package io.milena.metadata.actor;

import akka.actor.typed.ActorRef;
import io.milena.metadata.actor.MetadataQuorum.Command;
import io.milena.metadata.actor.MetadataQuorum.Decided;
import io.milena.metadata.actor.MetadataQuorum.Forward;
import io.milena.metadata.actor.MetadataQuorum.ForwardResponse;
import io.milena.metadata.actor.MetadataQuorum.Outcome;
import io.milena.metadata.actor.MetadataQuorum.Request;
import io.milena.metadata.actor.MetadataQuorum.TooLarge;
import io.milena.metadata.actor.MetadataQuorum.Unavailable;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the commands that this node has forwarded to another node, and holds each response until
 * the local image reflects it.
 *
 * <p>An idempotent command is simply repeated at a new leader. Any other is <em>bound</em> to the
 * epoch of the leader that it is sent to, which marks the command's entry with the request ID. Once
 * this node has applied an entry of a later epoch, it knows whether the command was applied, and
 * retries it only if it was not.
 *
 * <p>Only {@link MetadataQuorum} may use this class.
 */
final class Forwarding {

  /**
   * The maximum number of times a command is forwarded. More hops would be needed only if
   * leadership moved faster than the messages.
   */
  static final int HOPS_MAX = 3;

  /** The maximum number of outstanding commands from this node. Further commands are rejected. */
  static final int SENT_MAX = 4_096;

  /** A placeholder epoch for a command sent to an arbitrary node, which may know the leader. */
  static final int ANY_EPOCH = -1;

  /** The bound epoch of a command that any leader may decide. */
  static final int UNBOUND = 0;

  private static final String RESPONSE_LOST =
      "The metadata quorum leader failed after it had applied the command, and its response is"
          + " lost";

  private static final String LOST =
      "The metadata quorum leader changed before it responded; the outcome of the command is"
          + " unknown";

  private static final String NO_RESPONSE =
      "The metadata quorum leader did not respond; the outcome of the command is unknown";

  /**
   * The delay before a command sent to an arbitrary node is retried on the next one, in case the
   * first is down.
   */
  private static final long NEXT_NODE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The outcome of a bound command, according to the applied entries. */
  private enum Evidence {
    NOT_APPLIED,
    APPLIED,
    /** A snapshot has replaced entries, which may have contained the command. */
    UNKNOWN
  }

  /** A forwarded command that is awaiting its response. */
  private static final class Sent {
    final Request request;
    final int epoch;
    final boolean isBound;
    final long sentNanos;

    /** The time of the latest attempt. */
    long triedNanos;

    Evidence evidence = Evidence.NOT_APPLIED;

    /** The outcome that holds if the command is applied. */
    @Nullable Outcome tentative;

    Sent(Request request, int epoch, boolean isBound, long sentNanos) {
      this.request = request;
      this.epoch = epoch;
      this.isBound = isBound;
      this.sentNanos = sentNanos;
      triedNanos = sentNanos;
    }
  }

  private record HeldResponse(long imageIndex, ReplyTarget replyTarget, Outcome outcome) {}

  private final ActorRef<Command> self;
  private final long timeoutNanos;
  private final Map<Long, Sent> sent = new LinkedHashMap<>();
  private final PriorityQueue<HeldResponse> waiting =
      new PriorityQueue<>(Comparator.comparingLong(HeldResponse::imageIndex));
  private long nextRequestId;
  private int appliedEpoch;

  /**
   * Creates a tracker without outstanding commands.
   *
   * @param self the recipient of responses
   * @param firstRequestId a request ID that no earlier incarnation of this node has used
   * @param timeout how long to wait for a response
   */
  Forwarding(ActorRef<Command> self, long firstRequestId, Duration timeout) {
    this.self = self;
    this.timeoutNanos = timeout.toNanos();
    this.nextRequestId = firstRequestId;
  }

  /**
   * Returns whether too many commands are waiting for a response, or for the image that reflects
   * it.
   */
  boolean isFull() {
    return sent.size() + waiting.size() >= SENT_MAX;
  }

  /**
   * Returns the message that forwards a command.
   *
   * @param epoch the epoch of the destination leader, or {@link #ANY_EPOCH}
   * @param canBind whether that leader can mark its entries with request IDs
   */
  Forward forward(Request request, int epoch, boolean canBind, long nowNanos) {
    return switch (request.replyTarget()) {
      // The originating node tracks the request and receives the response directly.
      case ReplyTarget.Forwarded(ActorRef<Command> member, long requestId, _, _) ->
          new Forward(member, requestId, request.command(), request.hops() - 1);
      case ReplyTarget.Local _, ReplyTarget.NoReply _ -> {
        long requestId = nextRequestId++;
        MetadataCommand<?> command = request.command();
        // The entry of a voter change has no room for the request ID.
        boolean isBound =
            canBind && !isRepeatable(command) && !(command instanceof MetadataCommand.ChangeVoter);
        sent.put(requestId, new Sent(request, epoch, isBound, nowNanos));
        yield new Forward(
            self, requestId, command, request.hops() - 1, null, isBound ? epoch : UNBOUND);
      }
    };
  }

  /** Stops tracking a command that {@link #forward} has returned, and that was not sent. */
  void cancel(Forward forward) {
    if (forward.from().equals(self)) {
      sent.remove(forward.requestId());
    }
  }

  /**
   * Returns the retries that are due: idempotent commands that were sent to an arbitrary node and
   * have had no response.
   */
  List<Forward> dueRetries(long nowNanos) {
    List<Forward> again = new ArrayList<>();
    sent.forEach((requestId, each) -> {
      if (each.epoch == ANY_EPOCH
          && nowNanos - each.triedNanos >= NEXT_NODE_NANOS
          && isRepeatable(each.request.command())) {
        again.add(new Forward(self, requestId, each.request.command(), each.request.hops() - 1));
        each.triedNanos = nowNanos;
      }
    });
    return again;
  }

  /** Delivers a response, or holds it until the local image reflects it. */
  void onResponse(ForwardResponse response, long imageIndex) {
    Sent request = sent.get(response.requestId());
    if (request == null) {
      return;
    }
    if (response.isTentative() && request.evidence != Evidence.APPLIED) {
      request.tentative = response.outcome();
      return;
    }
    sent.remove(response.requestId());
    ReplyTarget replyTo = request.request.replyTarget();
    if (!changesImage(response.outcome()) || response.imageIndex() <= imageIndex) {
      replyTo.reply(response.outcome(), imageIndex);
    } else {
      waiting.add(new HeldResponse(response.imageIndex(), replyTo, response.outcome()));
    }
  }

  /**
   * Returns whether the outcome must wait for an image. A node whose registration is rejected is
   * not a quorum member, and never receives one.
   */
  private static boolean changesImage(Outcome outcome) {
    return switch (outcome) {
      case Unavailable _, TooLarge _ -> false;
      case Decided(MetadataReply.NodeRegistered registered) -> registered.error() == Errors.NONE;
      case Decided _ -> true;
    };
  }

  /**
   * Settles the bound commands that an applied entry contains, or whose epoch it ends.
   *
   * @return the commands that will never be applied, which should be retried
   */
  List<Request> onEntryApplied(int epoch, List<MetadataRecord> records, long imageIndex) {
    for (MetadataRecord record : records) {
      if (record instanceof MetadataRecord.RequestApplied(long requestId)) {
        Sent each = sent.get(requestId);
        if (each == null) {
          continue;
        }
        each.evidence = Evidence.APPLIED;
        if (each.tentative != null) {
          onResponse(new ForwardResponse(requestId, each.tentative, imageIndex), imageIndex);
        }
      }
    }
    if (epoch == appliedEpoch) {
      return List.of();
    }
    appliedEpoch = epoch;
    List<Request> again = new ArrayList<>();
    for (Iterator<Sent> all = sent.values().iterator(); all.hasNext(); ) {
      Sent each = all.next();
      if (each.isBound && each.epoch < epoch) {
        all.remove();
        switch (each.evidence) {
          case NOT_APPLIED -> again.add(each.request);
          case APPLIED -> each.request.replyTarget().abandon(RESPONSE_LOST);
          case UNKNOWN -> each.request.replyTarget().abandon(LOST);
        }
      }
    }
    return Collections.unmodifiableList(again);
  }

  /** Records that a snapshot has replaced entries that this node has not seen. */
  void onEntriesSkipped() {
    sent.values().stream()
        .filter(each -> each.evidence == Evidence.NOT_APPLIED)
        .forEach(each -> each.evidence = Evidence.UNKNOWN);
  }

  /** Delivers the responses that the image at this index reflects. */
  void onImageApplied(long imageIndex) {
    while (!waiting.isEmpty() && waiting.peek().imageIndex() <= imageIndex) {
      HeldResponse ready = waiting.poll();
      ready.replyTarget().reply(ready.outcome(), imageIndex);
    }
  }

  /**
   * Fails the commands that have timed out because the request or the response was lost. Their
   * callers have timed out as well, so a retry in a later epoch would apply a stale command.
   */
  void expire(long nowNanos) {
    sent.values()
        .removeIf(each -> {
          boolean isExpired = nowNanos - each.sentNanos > timeoutNanos;
          if (isExpired) {
            each.request.replyTarget().reply(new Unavailable(NO_RESPONSE), 0);
          }
          return isExpired;
        });
  }

  /**
   * Handles the start of an epoch. Leaders of earlier epochs no longer respond, except to a voter
   * removal.
   *
   * @return the idempotent commands, which should be retried; the others fail unless they are bound
   */
  List<Request> onNewEpoch(int epoch) {
    List<Request> again = new ArrayList<>();
    for (Iterator<Sent> all = sent.values().iterator(); all.hasNext(); ) {
      Sent each = all.next();
      if (each.isBound
          || (each.epoch == ANY_EPOCH && !isRepeatable(each.request.command()))
          || each.epoch >= epoch
          || respondsAfterTransfer(each.request.command())) {
        continue;
      }
      all.remove();
      if (isRepeatable(each.request.command())) {
        again.add(each.request);
      } else {
        each.request.replyTarget().reply(new Unavailable(LOST), 0);
      }
    }
    return again;
  }

  /** Fails all outstanding commands, because responses can no longer be received. */
  void failAll(String reason) {
    Unavailable rejection = new Unavailable(reason);
    sent.values().forEach(each -> each.request.replyTarget().reply(rejection, 0));
    sent.clear();
    waiting.forEach(each -> each.replyTarget().reply(rejection, 0));
    waiting.clear();
  }

  /**
   * Returns whether the response may come from a former leader. A leader that is removed from the
   * voters transfers leadership first, and responds afterwards.
   */
  private static boolean respondsAfterTransfer(MetadataCommand<?> command) {
    return command instanceof MetadataCommand.ChangeVoter change && !change.votes();
  }

  /** Returns whether the command is safe to decide twice. */
  static boolean isRepeatable(MetadataCommand<?> command) {
    return command instanceof MetadataCommand.RegisterNode
        || command instanceof MetadataCommand.UnfenceNode
        || command instanceof MetadataCommand.FenceNode
        || command instanceof MetadataCommand.BeginShutdown
        || command instanceof MetadataCommand.LeaveInSync
        || command instanceof MetadataCommand.ReportOffline
        || command instanceof MetadataCommand.ReportUsable
        || command instanceof MetadataCommand.ClaimLeadership
        || command instanceof MetadataCommand.ResignLeadership
        || command instanceof MetadataCommand.AllocateProducerIds;
  }
}
