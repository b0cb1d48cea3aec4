package io.milena.metadata.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.raft.Effects;
import io.milena.metadata.raft.Envelope;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.ProposalOutcome;
import io.milena.metadata.raft.RaftStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Raft, sections 5.2 and 5.4.1; thesis, sections 3.10, 4.2.3, 6.2 and 9.6. */
class ElectionTest {

  /** Section 5.2. */
  @Test
  void followerCampaignsOnlyAfterElectionTimeout() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(3);
    group.drain();
    group.forgetHistory();
    group.tick(1, 9);
    assertThat(group.drain()).isEmpty();

    group.tick(1, 11);

    assertThat(group.sent(Message.PreVoteRequest.class)).isNotEmpty();
  }

  /**
   * When all servers have just started, the first voter requests votes immediately, before the
   * others.
   */
  @Test
  void freshlyStartedServersElectLeaderWithoutTimeout() {
    var group = RaftGroup.ofVoters(1, 2, 3);

    group.deliverAll();

    assertThat(group.core(1).isLeader()).isTrue();
    assertThat(group.core(2).leaderId()).isEqualTo(1);
    assertThat(group.core(3).leaderId()).isEqualTo(1);
  }

  /**
   * A single restarted server requests votes, is rejected without disrupting the quorum, and
   * discovers the leader.
   */
  @Test
  void aRestartedServerLetsTheLeaderKnowThatItIsBack() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(2);
    group.drain();
    group.forgetHistory();
    int epoch = group.core(2).epoch();

    group.add(RaftGroup.config(1), group.disk(1));
    assertThat(group.sent(Message.Poll.class)).hasSize(2);
    group.deliverAll();
    group.tick(2, 2);
    group.deliverAll();

    assertThat(group.core(2).isLeader()).isTrue();
    assertThat(group.core(1).leaderId()).isEqualTo(2);
    assertThat(List.of(group.core(1).epoch(), group.core(2).epoch(), group.core(3).epoch()))
        .containsOnly(epoch);
  }

  /** Section 5.2: a vote is durable before the response is sent. */
  @Test
  void voteIsPersistedByEffectsThatCarryResponse() {
    var core = RaftGroup.ofVoters(1, 2, 3).core(2);

    Effects effects =
        core.step(new Input.Receive(1, new Message.VoteRequest(1, LogPosition.START, false)));

    assertThat(effects.persist().hardState()).contains(new HardState(1, 1));
    assertThat(effects.messages())
        .containsExactly(new Envelope(1, new Message.VoteResponse(1, true), true));
  }

  @Test
  void repeatedVoteRequestIsGrantedWithoutAnotherWrite() {
    var core = RaftGroup.ofVoters(1, 2, 3).core(2);
    var request = new Input.Receive(1, new Message.VoteRequest(1, LogPosition.START, false));
    core.step(request);

    Effects effects = core.step(request);

    assertThat(effects.persist().isEmpty()).isTrue();
    assertThat(effects.messages())
        .containsExactly(new Envelope(1, new Message.VoteResponse(1, true), true));
  }

  /** Section 5.2: a server votes once per epoch, even across a restart. */
  @Test
  void secondCandidateOfAnEpochGetsNoVoteEvenAfterARestart() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.step(2, new Input.Receive(1, new Message.VoteRequest(1, LogPosition.START, false)));

    group.drain();

    group.restart(2, group.disk(2));
    group.deliverAll();

    assertThat(
            group
                .step(2, new Input.Receive(3, new Message.VoteRequest(1, LogPosition.START, false)))
                .messages())
        .containsExactly(new Envelope(3, new Message.VoteResponse(1, false), true));
  }

  /** Section 5.4.1. */
  @Test
  void shorterOrOlderLogIsNotVotedFor() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    group.propose(1, 7);
    group.deliverAll();
    LogPosition last = group.core(2).status().last();
    int epoch = group.core(2).epoch();

    for (var stale :
        List.of(new LogPosition(last.index() - 1, last.epoch()), new LogPosition(99, 0))) {
      var request = new Message.VoteRequest(epoch + 1, stale, true);
      assertThat(
              new RaftCore(RaftGroup.config(2), group.disk(2), 1)
                  .step(new Input.Receive(3, request))
                  .messages())
          .containsExactly(new Envelope(3, new Message.VoteResponse(epoch + 1, false), true));
    }
  }

  /**
   * A pre-candidate has not voted in this epoch, so it may grant its vote. It then stops
   * campaigning.
   */
  @Test
  void preCandidateVotesForACandidateOfItsEpoch() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.step(2, new Input.Receive(3, new Message.VoteResponse(1, false)));
    group.tick(2, 25);
    assertThat(group.core(2).status().role()).isEqualTo(RaftStatus.RoleName.PRE_CANDIDATE);

    Effects effects =
        group.step(2, new Input.Receive(3, new Message.VoteRequest(1, LogPosition.START, false)));

    assertThat(effects.messages())
        .containsExactly(new Envelope(3, new Message.VoteResponse(1, true), true));
    assertThat(group.core(2).status().role()).isEqualTo(RaftStatus.RoleName.FOLLOWER);
  }

  /** Thesis, section 9.6. */
  @Test
  void partitionedServerRejoinsWithoutNewEpoch() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    int epoch = group.core(1).epoch();
    group.cutOff(3);
    group.tick(3, 200);
    group.deliverAll();
    group.heal();

    group.tick(3, 30);
    group.tick(1, 2);
    group.deliverAll();

    assertThat(group.core(1).isLeader()).isTrue();
    assertThat(group.core(3).epoch()).isEqualTo(epoch);
    assertThat(group.core(3).leaderId()).isEqualTo(1);
  }

  /** Thesis, section 4.2.3. */
  @Test
  void followerWithActiveLeaderIgnoresCandidate() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    int epoch = group.core(2).epoch();
    var request = new Message.VoteRequest(epoch + 5, new LogPosition(99, epoch), false);

    assertThat(group.step(2, new Input.Receive(3, request)).messages()).isEmpty();
    assertThat(group.step(1, new Input.Receive(3, request)).messages()).isEmpty();

    assertThat(group.core(2).epoch()).isEqualTo(epoch);
    assertThat(group.core(1).isLeader()).isTrue();
  }

  /** Thesis, section 6.2. */
  @Test
  void leaderWithoutAMajorityStepsDown() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    group.cutOff(1);

    group.tick(1, 25);

    assertThat(group.core(1).isLeader()).isFalse();
  }

  /**
   * Heartbeats from a leader that receives no messages do not prevent the others from electing a
   * new leader.
   */
  @Test
  void leaderThatSendsButCannotReceiveIsReplacedWithinOneElectionTimeout() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    group.dropInbound(1);

    for (int tick = 0;
        tick < 22 && !group.core(2).isLeader() && !group.core(3).isLeader();
        tick++) {
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        group.tick(nodeId, 1);
        group.deliverAll();
      }
    }

    assertThat(group.core(2).isLeader() || group.core(3).isLeader()).isTrue();
  }

  /** Architecture, section 2: the leader's process is known to have crashed. */
  @Test
  void crashedLeaderIsReplacedWithoutATick() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    group.cutOff(1);

    group.step(2, new Input.PeerExited(1));
    group.step(3, new Input.PeerExited(1));
    group.deliverAll();

    assertThat(group.core(2).isLeader()).isTrue();
    assertThat(group.core(3).leaderId()).isEqualTo(2);
  }

  @Test
  void crashedLeaderIsReplacedEvenIfOthersLearnOfItLate() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    group.cutOff(1);
    group.step(2, new Input.PeerExited(1));
    group.deliverAll();
    assertThat(group.core(2).isLeader()).isFalse();

    group.step(3, new Input.PeerExited(1));
    group.tick(2, 2);
    group.deliverAll();

    assertThat(group.core(2).isLeader()).isTrue();
  }

  /** Thesis, section 3.10. */
  @Test
  void leadershipIsHandedOverWithoutATick() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);

    group.step(1, new Input.TransferLeadership(3));
    assertThat(group.propose(1, 1).proposals())
        .containsExactly(new ProposalOutcome.Rejected(1, ProposalOutcome.Reason.TRANSFERRING, 1));
    group.deliverAll();

    assertThat(group.core(3).isLeader()).isTrue();
    assertThat(group.core(1).leaderId()).isEqualTo(3);
  }

  /** A leader always knows which servers are reachable, even immediately after its quorum check. */
  @Test
  void leadershipCanBeHandedOverAtAnyTick() {
    for (int ticks = 0; ticks < 25; ticks++) {
      var group = RaftGroup.ofVoters(1, 2, 3);
      group.elect(1);
      for (int i = 0; i < ticks; i++) {
        group.tick(1, 1);
        group.deliverAll();
      }
      group.tick(1, 1);

      group.step(1, new Input.TransferLeadership(HardState.NO_NODE));
      group.deliverAll();

      assertThat(group.core(1).isLeader()).as("after %s ticks", ticks).isFalse();
    }
  }

  /** Two writes take longer than any normal timeout. */
  @Test
  void votersWithSlowDisksElectLeaderAndKeepIt() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    int leader = electWithSlowDisks(group);
    int epoch = group.core(leader).epoch();

    for (int value = 0; value < 30; value++) {
      group.propose(leader, value);
      group.run(30);
    }

    group.runUntil(() -> group.applied(leader).size() == 30);
    assertThat(group.core(leader).epoch()).isEqualTo(epoch);
  }

  @Test
  void slowDisksDoNotDelayTheResignationOfALeaderWithoutMajority() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    int leader = electWithSlowDisks(group);

    group.cutOff(leader);
    group.run(20);

    assertThat(group.leaders()).isEmpty();
  }

  @Test
  void leaderResignsAfterLengthenedTimeout() {
    var group = RaftGroup.ofVoters(1, 2);
    int leader = electAfterTwoFailures(group);
    group.run(20);

    group.cutOff(leader);
    group.run(20);
    assertThat(group.leaders()).containsExactly(leader);

    group.run(20);
    assertThat(group.leaders()).isEmpty();
  }

  @Test
  void timeoutReturnsToNormalWhenTheLeaderIsStable() {
    var group = RaftGroup.ofVoters(1, 2);
    int leader = electAfterTwoFailures(group);
    group.run(250);

    group.cutOff(leader);
    group.run(20);

    assertThat(group.leaders()).isEmpty();
  }

  /** Lets two leaders lose their majority before they have committed, and returns the third. */
  private static int electAfterTwoFailures(RaftGroup group) {
    for (int failures = 0; failures < 2; failures++) {
      group.runUntil(() -> !group.leaders().isEmpty());
      group.cutOff(1);
      group.runUntil(() -> group.leaders().isEmpty());
      group.heal();
    }
    group.runUntil(() -> group.core(1).isLeaderUpToDate() || group.core(2).isLeaderUpToDate());
    return group.leaders().getFirst();
  }

  @Test
  void successfulElectionsDoNotLengthenTimeout() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    for (int leader : List.of(1, 2, 1, 2)) {
      group.step(leader, new Input.TransferLeadership(3 - leader));
      group.run(4);
    }
    assertThat(group.leaders()).containsExactly(1);

    group.cutOff(1);
    group.run(20);

    assertThat(group.leaders()).doesNotContain(1);
  }

  @Test
  void abortsHandOverToDeadServer() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);
    group.cutOff(3);
    group.step(1, new Input.TransferLeadership(3));

    for (int i = 0; i < 12; i++) {
      group.tick(1, 1);
      group.deliverAll();
    }

    assertThat(group.propose(1, 1).proposals())
        .hasOnlyElementsOfType(ProposalOutcome.Appended.class);
  }

  @Test
  void nonLeaderRejectsProposalAndNamesLeader() {
    var group = RaftGroup.ofVoters(1, 2, 3);
    group.elect(1);

    assertThat(group.propose(2, 5).proposals())
        .containsExactly(new ProposalOutcome.Rejected(5, ProposalOutcome.Reason.NOT_LEADER, 1));
  }

  /** Stops the first leader, and returns its successor once that has committed an entry. */
  private static int electWithSlowDisks(RaftGroup group) {
    group.elect(1);
    group.setWriteTicks(12);
    group.stop(1);
    group.runUntil(() -> group.core(2).isLeaderUpToDate() || group.core(3).isLeaderUpToDate());
    return group.leaders().getFirst();
  }
}
