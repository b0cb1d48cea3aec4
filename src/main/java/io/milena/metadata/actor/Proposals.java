package io.milena.metadata.actor;

import io.milena.metadata.MembershipPlan;
import io.milena.metadata.actor.MetadataGroup.Request;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.raft.Effects;
import io.milena.raft.Input;
import io.milena.raft.LogPosition;
import io.milena.raft.Membership;
import io.milena.raft.MembershipChange;
import io.milena.raft.ProposalOutcome;
import io.milena.raft.ReadOutcome;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/**
 * What a leader asks of Raft for the commands that it decides: an entry of the log, a change of the
 * voters, or, where nothing changes, whether it still leads. Confined to {@link MetadataGroup}.
 */
final class Proposals {

  /** In place of an id, for a proposal whose outcome nobody waits for. */
  static final long OF_NOBODY = 0;

  private final MetadataLeadership leadership;
  private final MetadataApplication application;
  private final int votersTarget;
  private final Function<Input, Effects> raft;
  private final Map<Long, List<MetadataLeadership.Answer>> reads = new HashMap<>();
  private long nextId = OF_NOBODY + 1;

  /**
   * @param raft takes an input, and carries out the effects in their turn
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
   * Decides as many of the commands as make one entry of the log, and takes them from the queue.
   *
   * @param membership the newest
   */
  void decide(ArrayDeque<Request> commands, Membership membership) {
    if (commands.getFirst().command() instanceof MetadataCommand.ChangeVoter change) {
      changeVoter(commands.removeFirst(), change, membership);
      return;
    }
    MetadataLeadership.Batch batch = leadership.decide(commands);
    if (batch.records().isEmpty()) {
      answerOnceConfirmed(batch.answers());
    } else {
      propose(batch);
    }
  }

  private void changeVoter(
      Request request, MetadataCommand.ChangeVoter command, Membership membership) {
    switch (leadership.requested(command, membership, votersTarget)) {
      case MembershipPlan.Requested.Refused(MetadataReply.Done reply) ->
          answerOnceConfirmed(List.of(new MetadataLeadership.Answer(request, reply)));
      case MembershipPlan.Requested.Due(MembershipChange change) -> {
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
              new MetadataLeadership.Answer(request, new MetadataReply.Done(Errors.NONE, "")));
      case ProposalOutcome.Refused refused ->
          answerOnceConfirmed(
              List.of(
                  new MetadataLeadership.Answer(
                      request,
                      new MetadataReply.Done(
                          Errors.REQUEST_TIMED_OUT, reasonOf(refused.reason())))));
    }
  }

  private static String reasonOf(ProposalOutcome.Reason reason) {
    return switch (reason) {
      case NOT_CAUGHT_UP ->
          "The node has not caught up with the metadata log: is it running? Ask again once it has";
      case CHANGE_IN_PROGRESS -> "Another change of the metadata group is under way: ask again";
      case NOT_LEADER, TRANSFERRING, TOO_MUCH_UNCOMMITTED, NO_SUCH_CHANGE ->
          "The metadata group takes no change now (" + reason + "): ask again";
    };
  }

  private void propose(MetadataLeadership.Batch batch) {
    byte[] entry =
        MetadataRecordCodec.encode(batch.records(), ClusterFeatures.formats(batch.image()));
    if (entry.length > MetadataLeadership.BATCH_BYTES_MAX) {
      MetadataLeadership.refuse(
          batch.answers(),
          "A change of %d bytes is too large for the metadata group: ask for less at a time"
              .formatted(entry.length));
      return;
    }
    Effects effects = raft.apply(new Input.Propose(nextId++, entry));
    for (ProposalOutcome outcome : effects.proposals()) {
      switch (outcome) {
        case ProposalOutcome.Appended appended -> leadership.appended(batch, appended.position());
        case ProposalOutcome.Refused refused ->
            MetadataLeadership.refuse(
                batch.answers(), "The metadata group takes no change now: " + refused.reason());
      }
    }
  }

  /** A reply that changes nothing still must not come from a leader that has been deposed. */
  private void answerOnceConfirmed(List<MetadataLeadership.Answer> answers) {
    if (!leadership.waitForNewest(answers, application.appliedIndex())) {
      long readId = nextId++;
      reads.put(readId, answers);
      var _ = raft.apply(new Input.ReadIndex(readId));
    }
  }

  /** Nothing will become of what was asked of Raft, as far as can be known here. */
  void end(String reason) {
    leadership.refuseWaiting(reason);
    reads.values().forEach(answers -> MetadataLeadership.refuse(answers, reason));
    reads.clear();
  }

  /** What became of a confirmation. */
  void onRead(ReadOutcome outcome) {
    List<MetadataLeadership.Answer> answers = reads.remove(outcome.readId());
    if (answers == null) {
      return;
    }
    switch (outcome) {
      case ReadOutcome.Ready _ ->
          MetadataLeadership.answer(answers, application.image().appliedIndex());
      case ReadOutcome.Refused _ ->
          MetadataLeadership.refuse(
              answers, "The metadata leader could not confirm that it still leads: ask again");
    }
  }
}
