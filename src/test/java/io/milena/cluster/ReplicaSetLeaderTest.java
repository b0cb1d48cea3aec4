package io.milena.cluster;

import static io.milena.cluster.ReplicaSetLeader.Phase.LEADING;
import static io.milena.cluster.ReplicaSetLeader.Phase.STANDING_BY;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.SerializationTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.serialization.SerializationExtension;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.ReplicaSetImage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the leader entities in a real single-node cluster whose metadata contains a second node.
 */
@Tag("slow")
class ReplicaSetLeaderTest {

  private static final MemberIdentity ELSEWHERE = new MemberIdentity(2, new Uuid(2, 1));

  @TempDir Path directory;

  private final SharedMetadata metadata = new SharedMetadata();
  private TestMember member;

  @BeforeEach
  void startMember() {
    member = new TestMember(1, directory);
    metadata.start(member.identity);
    metadata.start(ELSEWHERE);
    member.join(member).lead(metadata, () -> metadata.nodeEpoch(1));
  }

  @AfterEach
  void stopMember() {
    member.close();
  }

  private void assertStatus(int set, ReplicaSetLeader.Phase phase, int leaderEpoch) {
    assertThat(member.status(set))
        .isEqualTo(new ReplicaSetLeader.Status(set, 1, phase, leaderEpoch));
  }

  @Test
  void everySetOfThisNodeGetsAnEntityThatFindsItsClaimGranted() {
    int mine = metadata.createTopic("mine", 1, 2);
    int alone = metadata.createTopic("alone", 1);
    int theirs = metadata.createTopic("theirs", 2, 1);
    member.eventually(() -> assertThat(member.entities()).containsExactly(mine, alone));
    member.eventually(() -> assertStatus(mine, LEADING, 0));
    assertThat(metadata.set(mine).leaderEpoch()).isZero();

    metadata.fence(2);
    assertThat(metadata.set(theirs).leader()).isEqualTo(1);
    member.eventually(() -> assertThat(member.entities()).containsExactly(mine, alone, theirs));
    member.eventually(() -> assertStatus(theirs, LEADING, 1));
  }

  @Test
  void entityDoesNotReclaimSetGrantedToAnotherNode() {
    member.pinLeaders();
    int set = metadata.createTopic("t", 1, 2);
    member.eventually(() -> assertStatus(set, LEADING, 0));
    grantElsewhere(set);
    member.eventually(() -> assertStatus(set, STANDING_BY, 1));
    assertThat(metadata.set(set).leader()).isEqualTo(2);
  }

  /** A rebalance restarts an entity whose claim it has not seen yet. */
  @Test
  void entityThatRestartsOnTheChosenNodeKeepsItsLeadership() {
    int set = metadata.createTopic("t", 1, 2);
    member.eventually(() -> assertStatus(set, LEADING, 0));
    member.stopEntity(set);
    member.eventually(() -> assertThat(member.status(set).phase()).isEqualTo(LEADING));
    assertThat(metadata.set(set).leaderEpoch()).isZero();
  }

  @Test
  void handOverResignsWhereAnotherReplicaIsInSync() {
    int both = metadata.createTopic("both", 1, 2);
    int alone = metadata.createTopic("alone", 1);
    member.eventually(() -> assertThat(member.entities()).containsExactly(both, alone));
    member.handOver();
    assertThat(metadata.set(both).leader()).isEqualTo(2);
    assertThat(metadata.set(both).leaderEpoch()).isEqualTo(1);
    assertThat(metadata.set(alone).leader()).isEqualTo(1);
    assertThat(metadata.set(alone).leaderEpoch()).isZero();
  }

  @Test
  void stopsEntityAndShardOfRemovedSet() {
    int set = metadata.createTopic("t", 1, 2);
    int other = metadata.createTopic("other", 1);
    member.eventually(() -> assertThat(member.entities()).containsExactly(set, other));
    metadata.submit(
        new MetadataCommand.DeleteTopics(
            List.of(new MetadataCommand.TopicReference(Optional.of("t"), Optional.empty()))));
    metadata.apply(List.of(new MetadataRecord.ReplicaSetRemoved(set)));
    member.eventually(() -> assertThat(member.shardIds()).containsExactly(other));
  }

  /** Sharding allocates each shard again after a rebalance, which used to keep these moving. */
  @Test
  void stopsShardsOfMoreRemovedSetsThanMoveAtOnce() {
    List<Integer> sets = new ArrayList<>();
    for (int node = 3; sets.size() <= ReplicaSetAllocation.MOVES_MAX; node++) {
      metadata.start(new MemberIdentity(node, new Uuid(node, 1)));
      sets.add(metadata.createTopic("t" + node, 1, node));
    }
    member.eventually(() -> assertThat(member.entities()).containsExactlyElementsOf(sets));

    for (int i = 0; i < sets.size(); i++) {
      var topic = new MetadataCommand.TopicReference(Optional.of("t" + (i + 3)), Optional.empty());
      metadata.submit(new MetadataCommand.DeleteTopics(List.of(topic)));
      metadata.apply(List.of(new MetadataRecord.ReplicaSetRemoved(sets.get(i))));
    }

    member.eventually(() -> assertThat(member.shardIds()).isEmpty());
  }

  @Test
  void onlyCborMessagesAreSentBetweenNodes() {
    SerializationTestKit kit = new SerializationTestKit(member.system);
    TestProbe<ReplicaSetLeader.Status> probe = TestProbe.create(member.system);
    kit.verifySerialization(new ReplicaSetLeader.Start(), true);
    kit.verifySerialization(new ReplicaSetLeader.GetStatus(probe.ref()), true);
    kit.verifySerialization(new ReplicaSetLeader.Status(3, 1, LEADING, 4), true);
    assertThat(
            SerializationExtension.get(member.system)
                .serialize(ReplicaSetLeader.Internal.STOP)
                .isFailure())
        .isTrue();
  }

  private void grantElsewhere(int setId) {
    ReplicaSetImage set = metadata.set(setId);
    var reply =
        metadata
            .submit(
                new MetadataCommand.ClaimLeadership(
                    setId, 2, metadata.nodeEpoch(2), set.leaderEpoch()))
            .toCompletableFuture()
            .join();
    assertThat(reply.leader()).isEqualTo(2);
  }
}
