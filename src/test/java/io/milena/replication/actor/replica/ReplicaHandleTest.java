package io.milena.replication.actor.replica;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.TestInbox;
import io.milena.replication.FollowerPosition;
import io.milena.replication.LeaderResponse;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.actor.TestReplicas;
import io.milena.storage.segment.CompactionState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;

/** Tests which messages reach a replica's actor while the actor is being attached. */
class ReplicaHandleTest {

  private static final ReplicaCommand.Lead LEAD =
      new ReplicaCommand.Lead(3, List.of(1, 2), List.of(1, 2), 1);
  private static final FollowerPosition POSITION = new FollowerPosition(2, 7, 3, 0, 0, 0, 0, 1);

  private final ReplicaHandle handle =
      TestReplicas.handle(new TopicPartition("t", 0), Uuid.randomUuid());
  private final TestInbox<ReplicaCommand> actor = TestInbox.create();

  /**
   * The actor runs as soon as it receives its role, before the attaching thread continues. The
   * follower of a partition that stays empty reports its position only at that time.
   */
  @Test
  void followerPositionReachesLeaderActorBeforeAttachCompletes() {
    handle.assign(LEAD);
    handle.addListener(() -> handle.onFollowerPosition(POSITION));
    handle.publish(view(ReplicaRole.LEADER, 1));
    handle.mailbox().attach(actor.getRef());
    assertThat(actor.getAllReceived())
        .containsExactly(LEAD, new ReplicaCommand.FollowerFetched(POSITION));
  }

  @Test
  void leaderResponseReachesFollowerActorBeforeAttachCompletes() {
    LeaderResponse response = response();
    handle.publish(view(ReplicaRole.FOLLOWER, 2));
    CompletableFuture<Void> done = handle.onLeaderResponse(response).toCompletableFuture();
    handle.mailbox().attach(actor.getRef());
    assertThat(actor.getAllReceived())
        .singleElement()
        .isInstanceOfSatisfying(
            ReplicaCommand.LeaderResponded.class,
            responded -> assertThat(responded.response()).isSameAs(response));
    assertThat(done).isNotDone();
  }

  @Test
  void closedReplicaRejectsLeaderResponse() {
    handle.mailbox().attach(actor.getRef());
    handle.state(new ReplicaLifecycle.Closed());
    handle.onFollowerPosition(POSITION);
    assertThat(handle.onLeaderResponse(response()).toCompletableFuture())
        .isCompletedExceptionally();
    assertThat(actor.getAllReceived()).isEmpty();
  }

  private static ReplicaView view(ReplicaRole role, int leader) {
    return new ReplicaView(role, 3, leader, EmptyViews.OPENING.log(), 0, 0, 0);
  }

  private static LeaderResponse response() {
    return new LeaderResponse(
        3, 0, -1, Errors.NONE, 0, 0, 0, null, CompactionState.NONE, MemoryRecords.EMPTY);
  }
}
