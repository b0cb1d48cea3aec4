package io.milena.metadata.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand.FenceNode;
import io.milena.metadata.membership.NodeLiveness.FenceDecision;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Input;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Message;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.core.RaftCore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the timers and exits. {@link LivenessSimulationTest} covers what counts as progress. */
class NodeLivenessTest {

  private static final long MILLISECOND = TimeUnit.MILLISECONDS.toNanos(1);

  private final MetadataFixture group = MetadataFixture.withNodes(3);
  private final NodeLiveness liveness = new NodeLiveness(0, 3_600 * MILLISECOND, 50 * MILLISECOND);
  private final RaftCore leader = electNode0();

  private static RaftCore electNode0() {
    var raft =
        new RaftCore(RaftConfig.defaults(0), DurableState.initial(Membership.ofVoters(0, 1, 2)), 1);
    raft.start();
    raft.step(new Input.Receive(1, new Message.PreVoteResponse(0, 1, true)));
    raft.step(new Input.Receive(1, new Message.VoteResponse(1, true)));
    return raft;
  }

  private long epoch(int node) {
    return group.image().nodes().get(node).nodeEpoch();
  }

  private List<FenceDecision> decisionsAfter(long millis) {
    liveness.advanceClock(millis * MILLISECOND);
    return liveness.fenceDecisions(group.image(), leader);
  }

  private List<Integer> fencedAfter(long millis) {
    return decisionsAfter(millis).stream()
        .map(FenceDecision::command)
        .map(FenceNode::nodeId)
        .toList();
  }

  @Test
  void timeoutIsRepeatedAfterADelayButCountedOnce() {
    group.fence(1);
    assertThat(decisionsAfter(0)).isEmpty();
    assertThat(decisionsAfter(3_600)).isEmpty();
    assertThat(decisionsAfter(1)).singleElement().matches(FenceDecision::isNewTimeout);
    assertThat(decisionsAfter(999)).isEmpty();
    assertThat(decisionsAfter(1)).singleElement().matches(decision -> !decision.isNewTimeout());
    group.fence(2);
    assertThat(decisionsAfter(5_000)).isEmpty();
  }

  @Test
  void noSessionExpiresWhileLeaderHasNoMajority() {
    assertThat(fencedAfter(0)).isEmpty();
    for (int tick = 0; tick < RaftConfig.defaults(0).electionTicks(); tick++) {
      leader.step(new Input.Tick());
    }
    assertThat(leader.isLeader()).isTrue();
    assertThat(fencedAfter(3_601)).isEmpty();

    acknowledge(leader.lastIndex());
    leader.step(new Input.Tick());

    assertThat(fencedAfter(0)).containsExactly(2);
  }

  @Test
  void fencesCrashedNodeImmediatelyButNotItsNextIncarnation() {
    long before = epoch(2);
    liveness.recordExit(2, before);
    assertThat(decisionsAfter(0)).singleElement().matches(decision -> !decision.isNewTimeout());
    group.start(2, Optional.empty());
    assertThat(fencedAfter(1_000)).isEmpty();
    liveness.recordExit(2, before);
    assertThat(fencedAfter(1_000)).as("a late report about the previous incarnation").isEmpty();
  }

  /** After a restart of the cluster, an absent node's partitions wait until it is fenced. */
  @Test
  void nodeThatRefusesConnectionsIsFencedEarlyUnlessItResponds() {
    assertThat(fencedAfter(0)).isEmpty();
    liveness.recordRefusal(1, epoch(1));
    liveness.recordRefusal(2, epoch(2));
    assertThat(fencedAfter(500)).isEmpty();

    liveness.onMessage(1, new Message.HeartbeatResponse(1, 0), leader);

    assertThat(fencedAfter(900)).containsExactly(2);
  }

  @Test
  void unfencingDisprovesAReportedExit() {
    liveness.recordExit(2, epoch(2));
    assertThat(fencedAfter(0)).containsExactly(2);
    group.fence(2);
    liveness.observe(group.image());
    group.unfence(2);
    assertThat(fencedAfter(1_000)).isEmpty();
  }

  @Test
  void newLeaderRestartsTheTimeoutsOfAllButThePreviousLeader() {
    followNode1();
    assertThat(fencedAfter(0)).isEmpty();
    assertThat(fencedAfter(3_000)).isEmpty();
    liveness.becomeLeader();
    assertThat(fencedAfter(601)).containsExactly(1);
    group.fence(1);
    assertThat(fencedAfter(3_000)).containsExactly(2);
  }

  @Test
  void reelectedLeaderRestartsTheTimeoutOfAPredecessorThatHasFollowedIt() {
    followNode1();
    liveness.becomeLeader();
    liveness.onMessage(1, new Message.HeartbeatResponse(leader.epoch(), 0), leader);
    assertThat(fencedAfter(3_000)).isEmpty();

    liveness.becomeLeader();

    assertThat(fencedAfter(3_000)).isEmpty();
  }

  @Test
  void followerIsCaughtUpToTheLatestLogEndThatItHasStored() {
    liveness.becomeLeader();
    long first = append();
    acknowledge(first - 1);
    assertThat(liveness.msSinceCaughtUp()).isEmpty();

    // The follower never reaches the current end of the log.
    long second = append();
    long third = append();
    acknowledge(first);
    assertThat(liveness.msSinceCaughtUp()).containsExactly(entry(1, 200L));
    long fourth = append();
    acknowledge(second);
    assertThat(liveness.msSinceCaughtUp()).containsExactly(entry(1, 300L));
    acknowledge(third);
    assertThat(liveness.msSinceCaughtUp()).containsExactly(entry(1, 100L));

    acknowledge(fourth);
    assertThat(liveness.msSinceCaughtUp()).containsExactly(entry(1, 0L));
    liveness.becomeLeader();
    assertThat(liveness.msSinceCaughtUp()).isEmpty();
  }

  /** Appends an entry after 100 ms, and returns its index. */
  private long append() {
    liveness.advanceClock(100 * MILLISECOND);
    leader.step(new Input.Propose(0, new byte[1]));
    return leader.lastIndex();
  }

  private void acknowledge(long index) {
    var response = new Message.AppendResponse(leader.epoch(), index);
    leader.step(new Input.Receive(1, response));
    liveness.onMessage(1, response, leader);
  }

  private void followNode1() {
    var raft =
        new RaftCore(RaftConfig.defaults(0), DurableState.initial(Membership.ofVoters(0, 1, 2)), 1);
    var heartbeat = new Message.Heartbeat(1, 0, 0, 0);
    raft.start();
    raft.step(new Input.Receive(1, heartbeat));
    liveness.onMessage(1, heartbeat, raft);
  }

  @Test
  void noNodeIsFencedWithoutTimeout() {
    NodeLiveness patient = new NodeLiveness(0, 0, 50 * MILLISECOND);
    assertThat(patient.fenceDecisions(group.image(), leader)).isEmpty();
    patient.advanceClock(TimeUnit.HOURS.toNanos(1));
    assertThat(patient.fenceDecisions(group.image(), leader)).isEmpty();
  }
}
