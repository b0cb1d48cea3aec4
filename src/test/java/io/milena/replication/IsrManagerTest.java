package io.milena.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Node 1 leads replica set 4, which consists of nodes 1, 2 and 3. Times are in arbitrary units. */
class IsrManagerTest {

  private static final int SET = 4;
  private static final int EPOCH = 7;
  private static final long PAUSE = 10;
  private static final long JOINING_MAX = 100;
  private static final TopicIdPartition P = partition(0);
  private static final TopicIdPartition Q = partition(1);

  private final List<String> reported = new ArrayList<>();
  private final List<IsrProposal> proposals = new ArrayList<>();
  private final IsrManager isrManager =
      new IsrManager(
          new IsrManager.Effects() {
            @Override
            public void join(TopicIdPartition partition, int epoch, int node, long nodeEpoch) {
              reported.add("join " + name(partition) + " " + node + "@" + nodeEpoch);
            }

            @Override
            public void withdraw(TopicIdPartition partition, int epoch, int node) {
              reported.add("withdraw " + name(partition) + " " + node);
            }

            @Override
            public void propose(IsrProposal proposal) {
              proposals.add(proposal);
            }
          },
          PAUSE,
          JOINING_MAX);

  private static TopicIdPartition partition(int index) {
    return new TopicIdPartition(new Uuid(1, 1), new TopicPartition("t", index));
  }

  private static String name(TopicIdPartition partition) {
    return partition.equals(P) ? "P" : "Q";
  }

  private void image(int partitionEpoch, List<Integer> isr, TopicIdPartition... partitions) {
    image(partitionEpoch, isr, Map.of(1, 10L, 2, 20L, 3, 30L), partitions);
  }

  private void image(
      int partitionEpoch,
      List<Integer> isr,
      Map<Integer, Long> live,
      TopicIdPartition... partitions) {
    isrManager.onLed(
        new LeaderSetState(
            SET,
            EPOCH,
            partitionEpoch,
            List.of(1, 2, 3),
            isr,
            false,
            live,
            Map.of(),
            Set.of(partitions)),
        0);
  }

  private void caughtUp(TopicIdPartition partition, int node, long nodeEpoch) {
    isrManager.onCaughtUp(SET, partition, EPOCH, node, nodeEpoch, 0);
  }

  private void joined(TopicIdPartition partition, int node, long nodeEpoch, long now) {
    isrManager.onJoined(SET, partition, EPOCH, node, nodeEpoch, now);
  }

  private void joinBoth(int node, long nodeEpoch) {
    caughtUp(P, node, nodeEpoch);
    caughtUp(Q, node, nodeEpoch);
    joined(P, node, nodeEpoch, 0);
    joined(Q, node, nodeEpoch, 0);
  }

  @Test
  void expandsIsrAfterEveryPartitionCatchesUpAndThenWaitsForReplica() {
    image(5, List.of(1, 2), P, Q);
    caughtUp(P, 3, 30);
    assertThat(reported).as("Q has not").isEmpty();
    caughtUp(Q, 3, 30);
    assertThat(reported).containsExactlyInAnyOrder("join P 3@30", "join Q 3@30");
    joined(Q, 3, 30, 0);
    assertThat(proposals).as("P does not wait for it yet").isEmpty();
    joined(P, 3, 30, 0);
    assertThat(proposals)
        .containsExactly(
            new IsrProposal(0, SET, EPOCH, 5, List.of(1, 2, 3), List.of(10L, 20L, 30L)));
    image(6, List.of(1, 2, 3));
    isrManager.onResponse(proposals.getFirst(), 0);
    isrManager.onTime(1_000);
    assertThat(proposals).hasSize(1);
    assertThat(reported).hasSize(2);
  }

  @Test
  void settlingReplicaJoinsAfterItsSettlingPeriod() {
    LeaderSetState settling =
        new LeaderSetState(
            SET,
            EPOCH,
            5,
            List.of(1, 2, 3),
            List.of(1, 2),
            false,
            Map.of(1, 10L, 2, 20L, 3, 30L),
            Map.of(3, 40L),
            Set.of(P));
    isrManager.onLed(settling, 0);
    assertThat(isrManager.nanosToNext(15))
        .as("nothing to do before it has caught up")
        .isGreaterThan(25);
    caughtUp(P, 3, 30);
    isrManager.onTime(39);
    assertThat(reported).isEmpty();
    assertThat(isrManager.nanosToNext(15)).isEqualTo(25);
    isrManager.onTime(40);
    assertThat(reported).containsExactly("join P 3@30");
  }

  @Test
  void settlingReplicaJoinsImmediatelyWhenNextImageNeedsIt() {
    isrManager.onLed(
        new LeaderSetState(
            SET,
            EPOCH,
            5,
            List.of(1, 2, 3),
            List.of(1, 2),
            false,
            Map.of(1, 10L, 2, 20L, 3, 30L),
            Map.of(3, 40L),
            Set.of(P)),
        0);
    caughtUp(P, 3, 30);
    assertThat(reported).isEmpty();
    image(6, List.of(1), P);
    assertThat(reported).containsExactly("join P 3@30");
  }

  @Test
  void addsTwoReplicasInOneProposal() {
    image(5, List.of(1), P);
    caughtUp(P, 2, 20);
    caughtUp(P, 3, 30);
    joined(P, 2, 20, 0);
    assertThat(proposals).extracting(IsrProposal::isr).containsExactly(List.of(1, 2));
    joined(P, 3, 30, 0);
    assertThat(proposals).as("one at a time").hasSize(1);
    image(6, List.of(1, 2), P);
    assertThat(proposals)
        .extracting(IsrProposal::isr)
        .containsExactly(List.of(1, 2), List.of(1, 2, 3));
  }

  @Test
  void rejectedProposalStaysPendingAndIsRetriedAfterBackoff() {
    image(5, List.of(1, 2), P, Q);
    joinBoth(3, 30);
    reported.clear();
    isrManager.onResponse(proposals.getFirst(), 0);
    isrManager.onTime(PAUSE - 1);
    assertThat(proposals).hasSize(1);
    assertThat(isrManager.nanosToNext(PAUSE - 1)).isEqualTo(1);
    isrManager.onTime(PAUSE);
    assertThat(proposals).hasSize(2);
    assertThat(proposals.getLast().number()).isEqualTo(1);
    isrManager.onTime(10 * JOINING_MAX);
    assertThat(reported).as("it may have been accepted after all").isEmpty();
  }

  @Test
  void newerSetVersionReplacesPendingProposal() {
    image(5, List.of(1, 2), P, Q);
    joinBoth(3, 30);
    image(6, List.of(1, 2), P, Q);
    assertThat(proposals).extracting(IsrProposal::partitionEpoch).containsExactly(5, 6);
    isrManager.onResponse(proposals.getFirst(), 0);
    isrManager.onTime(PAUSE);
    assertThat(proposals).as("a stale response").hasSize(2);
  }

  @Test
  void addedPartitionMustAlsoJoin() {
    image(5, List.of(1, 2), P);
    caughtUp(P, 3, 30);
    joined(P, 3, 30, 0);
    assertThat(proposals).hasSize(1);
    image(6, List.of(1, 2), P, Q);
    assertThat(proposals).hasSize(1);
    reported.clear();
    caughtUp(Q, 3, 30);
    assertThat(reported).containsExactly("join Q 3@30");
    joined(Q, 3, 30, 0);
    assertThat(proposals).extracting(IsrProposal::partitionEpoch).containsExactly(5, 6);
  }

  @Test
  void endOfNodeIncarnationCancelsPendingJoin() {
    image(5, List.of(1, 2), P, Q);
    joinBoth(3, 30);
    reported.clear();
    image(5, List.of(1, 2), Map.of(1, 10L, 2, 20L), P, Q);
    assertThat(reported).containsExactlyInAnyOrder("withdraw P 3", "withdraw Q 3");
    isrManager.onResponse(proposals.getFirst(), 0);
    isrManager.onTime(PAUSE);
    assertThat(proposals).hasSize(1);
    image(5, List.of(1, 2), Map.of(1, 10L, 2, 20L, 3, 31L), P, Q);
    joinBoth(3, 30);
    assertThat(proposals).as("the life that is over").hasSize(1);
    joinBoth(3, 31);
    assertThat(proposals.getLast().nodeEpochs()).containsExactly(10L, 20L, 31L);
  }

  @Test
  void remembersNewerIncarnationThatFetchesBeforeImageShowsIt() {
    image(5, List.of(1, 2), P, Q);
    caughtUp(P, 3, 31);
    caughtUp(Q, 3, 31);
    caughtUp(Q, 3, 30);
    assertThat(reported).isEmpty();
    image(5, List.of(1, 2), Map.of(1, 10L, 2, 20L, 3, 31L), P, Q);
    assertThat(reported).containsExactlyInAnyOrder("join P 3@31", "join Q 3@31");
  }

  @Test
  void stalledJoinEndsEarlyAndGetsMoreTimeWithEachAttempt() {
    image(5, List.of(1, 2), P, Q);
    caughtUp(P, 3, 30);
    caughtUp(Q, 3, 30);
    long start = 0;
    // P joins after 5, which restarts the wait for Q.
    for (long duration : List.of(5 + 2 * PAUSE, 5 + 4 * PAUSE, 5 + 8 * PAUSE, JOINING_MAX)) {
      assertThat(reported).containsExactlyInAnyOrder("join P 3@30", "join Q 3@30");
      joined(P, 3, 30, start + 5);
      reported.clear();
      long end = start + duration;
      isrManager.onTime(end);
      assertThat(reported).isEmpty();
      assertThat(isrManager.nanosToNext(end)).isEqualTo(1);

      isrManager.onTime(end + 1);
      assertThat(reported).containsExactlyInAnyOrder("withdraw P 3", "withdraw Q 3");
      joined(Q, 3, 30, end + 1);
      assertThat(proposals).as("from a join that has ended").isEmpty();

      caughtUp(P, 3, 30);
      caughtUp(Q, 3, 30);
      reported.clear();
      start = end + 1 + PAUSE;
      isrManager.onTime(start);
    }
  }

  @Test
  void aReplicaThatLagsInOnePartitionLeavesTheSet() {
    image(5, List.of(1, 2, 3));
    isrManager.onLagging(SET, EPOCH, 3, 0);
    assertThat(proposals)
        .containsExactly(new IsrProposal(0, SET, EPOCH, 5, List.of(1, 2), List.of(10L, 20L)));
    isrManager.onLagging(SET, EPOCH, 2, 0);
    assertThat(proposals).as("one at a time").hasSize(1);
    image(6, List.of(1, 2), P);
    assertThat(proposals).extracting(IsrProposal::isr).containsExactly(List.of(1, 2), List.of(1));
  }

  @Test
  void replicaThatCatchesUpBeforeNextReviewStaysInIsr() {
    image(5, List.of(1, 2, 3));
    isrManager.onLagging(SET, EPOCH, 3, 0);
    isrManager.onReview(1);
    isrManager.onResponse(proposals.getFirst(), 1);
    isrManager.onTime(1 + PAUSE);
    assertThat(proposals).hasSize(1);
  }

  @Test
  void newLeaderEpochResetsState() {
    image(5, List.of(1, 2), P, Q);
    joinBoth(3, 30);
    reported.clear();
    isrManager.onLed(
        new LeaderSetState(
            SET,
            EPOCH + 1,
            6,
            List.of(1, 2, 3),
            List.of(1, 2),
            false,
            Map.of(1, 10L, 2, 20L, 3, 30L),
            Map.of(),
            Set.of(P, Q)),
        0);
    joinBoth(3, 30);
    assertThat(reported).as("stale reports").isEmpty();
    isrManager.onLost(SET);
    isrManager.onLagging(SET, EPOCH + 1, 2, 0);
    assertThat(proposals).hasSize(1);
  }

  @Test
  void setWithoutPartitionsAddsEveryLiveReplica() {
    image(5, List.of(1), Map.of(1, 10L, 3, 30L));
    assertThat(proposals).extracting(IsrProposal::isr).containsExactly(List.of(1, 3));
  }

  @Test
  void proposesNothingUntilImageShowsIsrShrink() {
    Map<Integer, Long> live = new LinkedHashMap<>(Map.of(1, 10L, 3, 30L));
    image(5, List.of(1, 2), live, P);
    caughtUp(P, 3, 30);
    joined(P, 3, 30, 0);
    assertThat(proposals).isEmpty();
  }
}
