package io.milena.replication.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.image.MetadataReplay;
import io.milena.replication.Replica;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which replicas {@code replica.rebalance.throttled.rate} limits. */
class ReplicationThrottleTest {

  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final int RATE = 1_024;

  private final MetadataFixture group = MetadataFixture.withNodes(3);
  private final ReplicationThrottle throttle = new ReplicationThrottle(2);

  @BeforeEach
  void createTopic() {
    group.create(MetadataFixture.topic("orders", 1, 2));
    throttle.limitRebalancing(RATE, 0);
  }

  @Test
  void aPlannedMoveIsLimitedOnBothSidesUntilTheRateIsRaised() {
    move();
    assertThat(delayAfterSending(2)).isPositive();
    assertThat(delayAfterReceiving()).isPositive();
    assertThat(delayAfterSending(1)).as("a replica in sync").isZero();

    throttle.limitRebalancing(1_000 * RATE, 0);
    assertThat(delayAfterSending(2)).isZero();
    assertThat(delayAfterReceiving()).isZero();
  }

  @Test
  void aReplicaThatCatchesUpAfterARestartIsNotLimited() {
    move();
    group.fence(1);
    assertThat(delayAfterSending(1)).isZero();
  }

  @Test
  void aManualReassignmentIsNotLimited() {
    group.submit(
        new MetadataCommand.AlterReassignments(
            List.of(new Reassignment(PARTITION, Optional.of(List.of(0, 2)))), true));
    assertThat(delayAfterSending(2)).isZero();
    assertThat(delayAfterReceiving()).isZero();
  }

  @Test
  void aPlannedMoveOfAManuallyPlacedPartitionIsLimited() {
    group.submit(
        new MetadataCommand.AlterReassignments(
            List.of(new Reassignment(PARTITION, Optional.of(List.of(0, 1)))), true));
    move();
    assertThat(delayAfterSending(2)).isPositive();
  }

  private void move() {
    group.submit(
        new MetadataCommand.MoveReplicas(
            List.of(new MetadataCommand.ReplicaMove(PARTITION, List.of(0, 1), List.of(0, 2)))));
  }

  private long delayAfterSending(int follower) {
    throttle.onImage(MetadataReplay.everything(group.image()), group.image());
    throttle.sent(replica(), follower, 2 * RATE, 0);
    return throttle.leadingDelayMs(replica(), follower, 0);
  }

  private long delayAfterReceiving() {
    throttle.received(replica(), 2 * RATE, 0);
    return throttle.followingDelayMs(replica(), 0);
  }

  /** Returns a replica that knows only its identity. */
  private Replica replica() {
    Uuid topicId = group.image().topic("orders").id();
    return (Replica)
        Proxy.newProxyInstance(
            Replica.class.getClassLoader(),
            new Class<?>[] {Replica.class},
            (_, method, _) -> method.getName().equals("topicId") ? topicId : PARTITION);
  }
}
