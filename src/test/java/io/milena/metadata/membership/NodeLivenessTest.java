package io.milena.metadata.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand.FenceNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NodeLivenessTest {

  private static final long INTERVAL = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long SESSION_TIMEOUT = TimeUnit.MILLISECONDS.toNanos(1_200);

  private final MetadataFixture group = MetadataFixture.withNodes(3);
  private final NodeLiveness liveness = new NodeLiveness(0, SESSION_TIMEOUT);

  private long epoch(int node) {
    return group.image().nodes().get(node).nodeEpoch();
  }

  private FenceNode fence(int node) {
    return new FenceNode(node, epoch(node));
  }

  private List<FenceNode> verdicts() {
    return liveness.fenceDecisions(group.image()).stream()
        .map(NodeLiveness.FenceDecision::command)
        .toList();
  }

  /**
   * Runs the given number of ticks at the normal rate, with a heartbeat from the given nodes in
   * each.
   */
  private void ticks(int count, int... received) {
    for (int i = 0; i < count; i++) {
      liveness.advanceClock(INTERVAL);
      for (int node : received) {
        liveness.recordHeartbeat(node);
      }
    }
  }

  private void restart(int... nodes) {
    liveness.observe(group.image());
    ticks(1);
    for (int node : nodes) {
      group.start(node, Optional.empty());
    }
    liveness.observe(group.image());
  }

  @Test
  void nodeStartedBeforeThisOneGetsNoGracePeriod() {
    liveness.observe(group.image());
    ticks(1, 1, 2);
    ticks(25, 1);
    assertThat(verdicts()).containsExactly(fence(2));
  }

  @Test
  void fencesNodeWithoutHeartbeatsOnlyAfterTimeout() {
    ticks(1, 1, 2);
    assertThat(verdicts()).isEmpty();
    ticks(24, 1);
    assertThat(verdicts()).isEmpty();
    ticks(1, 1);
    assertThat(verdicts()).containsExactly(fence(2));
  }

  @Test
  void recentlyStartedNodeGetsGracePeriod() {
    restart(1, 2);
    ticks(1, 1, 2);
    ticks(72, 1);
    assertThat(verdicts()).isEmpty();
    ticks(1, 1);
    assertThat(verdicts()).containsExactly(fence(2));

    ticks(100, 1);
    assertThat(verdicts()).as("a second time").containsExactly(fence(2));
    liveness.observe(group.image());
    ticks(25);
    assertThat(verdicts())
        .as("the startup grace period has ended")
        .containsExactly(fence(1), fence(2));
  }

  @Test
  void activeNodeGetsLimitedGracePeriod() {
    ticks(1, 1, 2);
    for (int tick = 0; tick < 72; tick++) {
      ticks(1, 1);
      liveness.recordActivity(2);
      assertThat(verdicts()).isEmpty();
    }
    ticks(1, 1);
    liveness.recordActivity(2);
    assertThat(verdicts()).containsExactly(fence(2));
  }

  @Test
  void stalledNodeGetsNoGracePeriodDespiteEarlierActivity() {
    ticks(1, 1, 2);
    ticks(8, 1);
    liveness.recordActivity(2);
    ticks(16, 1);
    assertThat(verdicts()).isEmpty();
    ticks(1, 1);
    assertThat(verdicts()).containsExactly(fence(2));
  }

  @Test
  void previousLeaderGetsNoGracePeriodEvenIfRecentlyStarted() {
    restart(2);
    ticks(1, 1, 2);
    ticks(25);
    liveness.becomeLeader(2);
    assertThat(verdicts()).containsExactly(fence(2));

    group.start(2, Optional.empty());
    liveness.observe(group.image());
    ticks(1, 1, 2);
    ticks(25, 1);
    assertThat(verdicts()).as("the node's next incarnation").isEmpty();
  }

  @Test
  void fencingDecisionIsRepeatedOnlyAfterDelay() {
    ticks(1, 1, 2);
    ticks(30, 1);
    assertThat(verdicts()).containsExactly(fence(2));
    assertThat(verdicts()).isEmpty();
    ticks(25, 1);
    assertThat(verdicts()).containsExactly(fence(2));
    group.submit(fence(2));
    ticks(25, 1);
    assertThat(verdicts()).isEmpty();
  }

  @Test
  void fencesCrashedNodeImmediatelyButNotItsNextIncarnation() {
    ticks(1, 1, 2);
    long before = epoch(2);
    liveness.recordExit(2, before);
    assertThat(verdicts()).containsExactly(fence(2));
    group.start(2, Optional.empty());
    ticks(1, 1, 2);
    assertThat(verdicts()).isEmpty();
    liveness.recordExit(2, before);
    assertThat(verdicts()).as("a late report about the previous incarnation").isEmpty();
  }

  @Test
  void newLeaderGrantsGracePeriodToAllButPreviousLeader() {
    ticks(1, 1, 2);
    ticks(20);
    liveness.becomeLeader(1);
    ticks(5);
    assertThat(verdicts()).containsExactly(fence(1));
    group.submit(fence(1));
    ticks(20);
    assertThat(verdicts()).containsExactly(fence(2));
  }

  @Test
  void noNodeIsFencedWithoutTimeout() {
    NodeLiveness patient = new NodeLiveness(0, 0);
    patient.advanceClock(1_000 * SESSION_TIMEOUT);
    assertThat(patient.fenceDecisions(group.image())).isEmpty();
  }
}
