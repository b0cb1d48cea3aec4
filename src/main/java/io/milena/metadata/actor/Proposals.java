package io.milena.metadata.actor;

import io.milena.metadata.actor.MetadataQuorum.Request;
import io.milena.metadata.actor.MetadataQuorum.TooLarge;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.membership.MembershipPlan;
import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.MembershipChange;
import io.milena.metadata.raft.ProposalOutcome;
import io.milena.metadata.raft.ReadOutcome;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/**
 * Turns the leader's decisions into Raft inputs: a log entry, a voter change or, if nothing
 * changes, a confirmation of leadership. Only {@link MetadataQuorum} may use this class.
 */
final class Proposals {

  /** The ID of a proposal whose outcome is not awaited. */
  static final long UNTRACKED_ID = 0;

  private final MetadataLeadership leadership;
  private final MetadataApplication application;
  private final int votersTarget;
  private final Function<Input, Effects> raft;
  private final Map<Long, List<MetadataLeadership.Response>> reads = new HashMap<>();
  private long nextId = UNTRACKED_ID + 1;

  /**
   * Creates an instance without pending proposals.
   *
   * @param raft passes an input to Raft and queues its effects
   */
  Proposals(
      MetadataLeadership leadership,
      MetadataApplication application,
      int votersTarget,
      Function<Input, Effects> raft) {
    this.leadership = leadership;
    this.application = application;
    this.votersTarget = votersTarget;
    this.raft = raft;
  }

  /**
   * Removes and decides as many queued commands as fit in one log entry.
   *
   * @param membership the latest membership
   */
  void decide(ArrayDeque<Request> commands, Membership membership) {
    if (commands.getFirst().command() instanceof MetadataCommand.ChangeVoter change) {
      changeVoter(commands.removeFirst(), change, membership);
      return;
    }
    MetadataLeadership.Batch batch = leadership.decide(commands);
    if (batch.responses().isEmpty()) {
      return;
    }
    if (batch.records().isEmpty()) {
      respondOnceConfirmed(batch.responses());
    } else {
      propose(batch);
    }
  }

  private void changeVoter(
      Request request, MetadataCommand.ChangeVoter command, Membership membership) {
    switch (leadership.validateVoterChange(command, membership, votersTarget)) {
      case MembershipPlan.VoterChangeResult.Rejected(MetadataReply.Done reply) ->
          respondOnceConfirmed(List.of(new MetadataLeadership.Response(request, reply)));
      case MembershipPlan.VoterChangeResult.Accepted(MembershipChange change) -> {
        Effects effects = raft.apply(new Input.ChangeMembership(nextId++, change));
        for (ProposalOutcome outcome : effects.proposals()) {
          onVoterProposed(request, outcome);
        }
      }
    }
  }

  private void onVoterProposed(Request request, ProposalOutcome outcome) {
    switch (outcome) {
      case ProposalOutcome.Appended(_, LogPosition position) ->
          leadership.waitFor(
              position,
              new MetadataLeadership.Response(request, new MetadataReply.Done(Errors.NONE, "")));
      case ProposalOutcome.Rejected rejected ->
          respondOnceConfirmed(
              List.of(
                  new MetadataLeadership.Response(
                      request,
                      new MetadataReply.Done(
                          Errors.REQUEST_TIMED_OUT, reasonOf(rejected.reason())))));
    }
  }

  private static String reasonOf(ProposalOutcome.Reason reason) {
    return switch (reason) {
      case NOT_CAUGHT_UP ->
          "The node has not caught up with the metadata log. Check that it is running, and retry"
              + " after it has caught up";
      case CHANGE_IN_PROGRESS ->
          "Another change to the metadata quorum's membership is in progress: retry the request";
      case NOT_LEADER, TRANSFERRING, TOO_MUCH_UNCOMMITTED, NO_SUCH_CHANGE ->
          "The metadata quorum cannot accept changes right now (" + reason + "): retry the request";
    };
  }

  private void propose(MetadataLeadership.Batch batch) {
    byte[] entry =
        MetadataRecordCodec.encode(batch.records(), ClusterFeatures.formats(batch.image()));
    if (entry.length > MetadataLeadership.BATCH_BYTES_MAX) {
      String reason =
          "A change of %d bytes is too large for the metadata log".formatted(entry.length);
      if (batch.responses().size() == 1) {
        batch.responses().getFirst().request().replyTarget().reply(new TooLarge(reason), 0);
      } else {
        // Each of these commands may fit in another batch.
        MetadataLeadership.reject(
            batch.responses(), reason + ": retry the request, or split it into smaller ones");
      }
      return;
    }
    Effects effects = raft.apply(new Input.Propose(nextId++, entry));
    for (ProposalOutcome outcome : effects.proposals()) {
      switch (outcome) {
        case ProposalOutcome.Appended appended -> leadership.appended(batch, appended.position());
        case ProposalOutcome.Rejected rejected ->
            MetadataLeadership.reject(
                batch.responses(),
                "The metadata quorum cannot accept changes right now: " + rejected.reason());
      }
    }
  }

  /**
   * Replies after leadership is confirmed. Even a reply that changes nothing must not come from a
   * deposed leader.
   */
  private void respondOnceConfirmed(List<MetadataLeadership.Response> responses) {
    if (!leadership.waitForNewest(responses, application.appliedIndex())) {
      long readId = nextId++;
      reads.put(readId, responses);
      var _ = raft.apply(new Input.ReadIndex(readId));
    }
  }

  /** Fails all pending proposals and reads, whose outcome this member will never learn. */
  void failAll(String reason) {
    leadership.rejectPending(reason);
    reads.values().forEach(responses -> MetadataLeadership.abandon(responses, reason));
    reads.clear();
  }

  /** Handles the outcome of a leadership confirmation. */
  void onRead(ReadOutcome outcome) {
    List<MetadataLeadership.Response> responses = reads.remove(outcome.readId());
    if (responses == null) {
      return;
    }
    switch (outcome) {
      case ReadOutcome.Ready _ ->
          MetadataLeadership.respond(responses, application.image().appliedIndex());
      case ReadOutcome.Rejected(_, int leaderId) when leaderId == HardState.NO_NODE ->
          leadership.retry(responses);
      case ReadOutcome.Rejected _ ->
          MetadataLeadership.reject(
              responses,
              "The metadata quorum leader could not confirm its leadership: retry the request");
    }
  }
}
