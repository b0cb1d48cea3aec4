package io.milena.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Scripts the races with delayed messages that random runs of {@link SimulatedReplication} rarely
 * reach. Each race must be harmless, and must lose records once its protection is removed.
 */
@Seeded
class ReplicationRacesTest {

  private static final int QUORUM = 0;

  /** Each script returns the delayed messages. */
  private static final Map<ReplicationFault, Function<ReplicationRacesTest, List<Runnable>>> RACES =
      Map.of(
          ReplicationFault.FOLLOWER_EPOCH_IGNORED, ReplicationRacesTest::positionBeforeACrash,
          ReplicationFault.EPOCH_OF_POSITIONS_IGNORED,
              ReplicationRacesTest::positionBeforeATruncation,
          ReplicationFault.RESPONSE_EPOCH_IGNORED, ReplicationRacesTest::truncationBeforeACommit,
          ReplicationFault.PARTITION_EPOCH_IGNORED, ReplicationRacesTest::proposalBeforeAFencing,
          ReplicationFault.FENCING_RAISES_NOTHING, ReplicationRacesTest::proposalBeforeAFencing,
          ReplicationFault.ADDED_PARTITIONS_RAISE_NOTHING,
              ReplicationRacesTest::proposalBeforeANewPartition);

  private SimulatedReplication world;

  static Set<ReplicationFault> bugs() {
    return RACES.keySet();
  }

  @ParameterizedTest
  @MethodSource("bugs")
  void delayedMessagesLoseRecordsOnlyWithThePlantedBug(ReplicationFault bug) {
    for (long seed : Seeds.range(3)) {
      world = SimulatedReplication.scripted(seed, ReplicationFault.NONE);
      deliver(RACES.get(bug).apply(this));
    }
    // These seeds are fixed, because random delays could hide a planted bug.
    for (long seed = 1; seed <= 3; seed++) {
      world = SimulatedReplication.scripted(seed, bug);
      List<Runnable> delayed = RACES.get(bug).apply(this);
      assertThatThrownBy(() -> deliver(delayed), "seed %d", seed)
          .isInstanceOf(AssertionError.class);
    }
  }

  private List<Runnable> positionBeforeACrash() {
    append(0);
    List<Runnable> positions = intercept(2, 1);
    ModelLog log = world.node(2).replicas().iterator().next().log;
    while (log.logEndOffset() > 0) {
      world.node(2).crash();
    }
    world.node(2).start();
    settle();
    return positions;
  }

  private List<Runnable> positionBeforeATruncation() {
    appendWithoutNode3();
    List<Runnable> positions = intercept(2, 1);
    elect(3);
    elect(1);
    fence(3);
    return positions;
  }

  private List<Runnable> truncationBeforeACommit() {
    appendWithoutNode3();
    List<Runnable> responses = world.hold(3, 2);
    elect(3);
    elect(1);
    fence(3);
    return responses;
  }

  private List<Runnable> proposalBeforeAFencing() {
    List<Runnable> proposals = proposeNode2();
    fence(2);
    append(0);
    world.decide(new MetadataCommand.UnfenceNode(2, world.registeredEpoch(2)));
    return proposals;
  }

  private List<Runnable> proposalBeforeANewPartition() {
    List<Runnable> proposals = proposeNode2();
    world.decide(world.onePartitionMore(set()));
    settle();
    append(1);
    return proposals;
  }

  /** Leaves an uncommitted record on nodes 1 and 2. No leader can shrink the ISR afterwards. */
  private void appendWithoutNode3() {
    append(0);
    world.hold(1, QUORUM);
    world.hold(3, QUORUM);
    world.hold(1, 3);
    append(0);
  }

  /** Returns the proposals to add node 2 to the ISR, after which that node stops fetching. */
  private List<Runnable> proposeNode2() {
    world.hold(2, 1);
    append(0);
    assertThat(set().isr()).doesNotContain(2);
    world.restore(2, 1);
    List<Runnable> proposals = intercept(1, QUORUM);
    world.hold(2, 1);
    return proposals;
  }

  private List<Runnable> intercept(int from, int to) {
    List<Runnable> messages = world.hold(from, to);
    settle();
    return List.copyOf(messages);
  }

  private void deliver(List<Runnable> messages) {
    for (Runnable message : List.copyOf(messages)) {
      message.run();
      world.runUntil(world.now() + 10);
    }
  }

  private void append(int partition) {
    world.node(1).leading(partition).append(new byte[8]);
    settle();
  }

  private void elect(int node) {
    world.decide(
        new MetadataCommand.ClaimLeadership(
            set().id(), node, world.registeredEpoch(node), set().leaderEpoch()));
    settle();
  }

  /** Fences a node without its knowledge, so that it does not restart. */
  private void fence(int node) {
    world.hold(QUORUM, node);
    world.fence(world.node(node));
    settle();
  }

  private void settle() {
    world.runUntil(world.now() + 3 * SimulatedNode.LAG_MAX_MS);
  }

  private ReplicaSetImage set() {
    return world.metadata.image().replicaSets().get(0);
  }
}
