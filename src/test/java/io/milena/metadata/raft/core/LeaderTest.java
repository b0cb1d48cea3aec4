package io.milena.metadata.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Envelope;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.MembershipChange;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.ProposalOutcome;
import io.milena.metadata.raft.RaftStatus;
import io.milena.metadata.raft.ReadOutcome;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the timers, the limits and the status of a leader, which the safety checks do not cover.
 */
class LeaderTest {
  private final RaftGroup group = RaftGroup.ofVoters(1, 2, 3);
  private final RaftCore leader = group.core(1);

  @BeforeEach
  void elect() {
    group.elect(1);
    group.run(2);
    group.forgetHistory();
  }

  @Test
  void statusShowsLaggingSilentAndExitedPeers() {
    group.stop(3);
    group.propose(1, 1);
    group.run(10);

    assertThat(leader.commitIndex()).isEqualTo(2);
    assertThat(leader.matchIndex(3)).isOne();
    assertThat(group.core(2).matchIndex(3)).isZero();
    assertThat(leader.status().peers())
        .isEqualTo(
            Map.of(
                2, new RaftStatus.Peer(2, true, false), 3, new RaftStatus.Peer(1, false, false)));
    group.step(1, new Input.PeerExited(2));
    assertThat(leader.status().peers().get(2).isActive()).isFalse();
  }

  @Test
  void idleQuorumExchangesOnlyHeartbeats() {
    group.run(6);

    assertThat(group.sent(Message.Heartbeat.class))
        .hasSize(6)
        .allMatch(each -> each.ticksSilent() == 0);
    assertThat(group.sent(Message.AppendRequest.class)).isEmpty();
    assertThat(leader.idleTicks()).isZero();
    assertThat(group.core(2).idleTicks()).isBetween(10, 19);
    group.tick(2, 3);
    assertThat(group.core(2).ticksSinceQuorumContact()).isEqualTo(3);
  }

  @Test
  void transferToADeadVoterBlocksProposalsForOneElectionTimeout() {
    group.stop(3);
    group.step(1, new Input.TransferLeadership(3));
    group.run(9);
    assertThat(leader.acceptsProposals()).isFalse();
    assertThat(group.sent(Message.TimeoutNow.class)).hasSizeGreaterThan(1);

    group.run(1);
    assertThat(leader.acceptsProposals()).isTrue();
  }

  @Test
  void transferCompletesAsSoonAsTheTargetCatchesUp() {
    group.propose(1, 1);
    group.step(1, new Input.TransferLeadership(3));
    group.deliverAll();

    assertThat(group.leaders()).containsExactly(3);
  }

  @Test
  void commitFreesTheCapacityForProposals() {
    for (int round = 0; round < 3; round++) {
      assertThat(propose(400)).isInstanceOf(ProposalOutcome.Appended.class);
      assertThat(propose(400)).isInstanceOf(ProposalOutcome.Appended.class);
      assertThat(propose(400)).isInstanceOf(ProposalOutcome.Rejected.class);
      group.deliverAll();
    }
  }

  @Test
  void restartedFollowerCatchesUpWithoutWaitingForAHeartbeat() {
    group.stop(3);
    for (int i = 0; i < 8; i++) {
      propose(300);
      group.deliverAll();
    }
    group.restart(3, group.disk(3));
    group.deliverAll();

    assertThat(group.applied(3)).hasSize(8);
  }

  @Test
  void newLearnerReceivesASnapshotWithoutWaitingForAHeartbeat() {
    group.step(1, new Input.SnapshotTaken(1, new byte[40]));
    group.restart(4, DurableState.initial(Membership.EMPTY));
    group.step(1, new Input.ChangeMembership(1, new MembershipChange.AddLearner(4)));
    assertThat(leader.isMembershipChanging()).isTrue();
    group.deliverAll();

    assertThat(leader.isMembershipChanging()).isFalse();
    assertThat(leader.matchIndex(4)).isEqualTo(2);
    assertThat(group.sent(Message.SnapshotChunk.class)).hasSize(3);
  }

  @Test
  void eachReadNeedsItsOwnConfirmation() {
    group.step(1, new Input.ReadIndex(1));
    group.deliverAll();
    assertThat(group.sent(Message.Heartbeat.class)).hasSize(2);
    group.cutOff(1);
    group.step(1, new Input.ReadIndex(2));
    group.deliverAll();

    assertThat(group.reads(1)).containsExactly(new ReadOutcome.Ready(1, 1));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void readsBeyondTheLimitAreRejected(int nodeId) {
    for (int readId = 1; readId <= 5; readId++) {
      group.step(nodeId, new Input.ReadIndex(readId));
    }
    group.tick(nodeId, 1);

    assertThat(group.reads(nodeId)).containsExactly(new ReadOutcome.Rejected(5, 1));
    assertThat(group.core(nodeId).idleTicks()).isZero();
  }

  @Test
  void readOfAFollowerCountsAgainstTheLimitOfTheLeader() {
    group.step(2, new Input.ReadIndex(9));
    for (int readId = 1; readId <= 4; readId++) {
      group.step(1, new Input.ReadIndex(readId));
    }
    group.deliverAll();

    assertThat(group.reads(2)).containsExactly(new ReadOutcome.Rejected(9, 1));
    assertThat(group.sent(Message.Heartbeat.class)).as("two rounds").hasSize(4);
  }

  @Test
  void requestOfADeposedLeaderOnlyTellsItTheNewEpoch() {
    var stale = new Message.AppendRequest(leader.epoch() - 1, LogPosition.START, List.of(), 0);

    assertThat(group.step(2, new Input.Receive(3, stale)).messages())
        .containsExactly(new Envelope(3, new Message.HeartbeatResponse(leader.epoch(), 0), true));
  }

  private ProposalOutcome propose(int sizeBytes) {
    return group.step(1, new Input.Propose(1, new byte[sizeBytes])).proposals().getFirst();
  }
}
