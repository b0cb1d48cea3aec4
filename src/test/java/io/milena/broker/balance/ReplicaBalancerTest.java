package io.milena.broker.balance;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.Effect;
import akka.actor.testkit.typed.javadsl.BehaviorTestKit;
import io.milena.broker.DirectMetadata;
import io.milena.broker.NodeIdentity;
import io.milena.metadata.balance.BalanceObserver;
import io.milena.metadata.balance.ClusterUsage;
import io.milena.metadata.balance.Volume;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.network.ManualClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Runs the actor synchronously in virtual time, with the real planner and metadata rules. */
class ReplicaBalancerTest {

  private static final long GIB = 1L << 30;
  private static final int PARTITIONS = 8;
  private static final long STEP_MS = 100;

  private final DirectMetadata metadata = DirectMetadata.withNodes(1);
  private final Uuid topicId = metadata.topic("orders", PARTITIONS, 1);
  private final ManualClock clock = new ManualClock();
  private final Sizes sizes = new Sizes();
  private final Balancer balancer = new Balancer(1);

  /** Reports 1 GiB for every partition, and no progress for any move. */
  private final class Sizes implements UsageSource {
    int collections;

    @Override
    public <T> CompletionStage<T> collect(
        MetadataImage image, boolean withReplicas, Function<ClusterUsage, T> then) {
      collections += withReplicas ? 1 : 0;
      ClusterUsage usage = new ClusterUsage(image);
      image.nodes().keySet().stream()
          .filter(image::canLead)
          .forEach(node -> usage.addNode(node, List.of(new Volume(100 * GIB, 10 * GIB))));
      for (int partition = 0; partition < PARTITIONS; partition++) {
        usage.addReplica(-1, topicId, partition, GIB, false);
      }
      return CompletableFuture.completedStage(then.apply(usage));
    }
  }

  /** The actor of one node, with its single timer. */
  private final class Balancer {
    final BalanceContext context;
    private final BehaviorTestKit<ReplicaBalancer.Command> actor;
    private Object timerMessage;
    private long timerDueMs = Long.MAX_VALUE;

    Balancer(int nodeId) {
      context =
          new BalanceContext(
              new NodeIdentity(nodeId, Map.of("node.id", Integer.toString(nodeId))),
              metadata,
              sizes,
              () -> CompletableFuture.completedStage(Set.of(1)),
              new BalanceObserver(),
              new AtomicReference<>(BalanceMetrics.NONE),
              clock);
      actor = BehaviorTestKit.create(ReplicaBalancer.create(context, Duration.ofSeconds(10)));
    }

    void runDueMessages() {
      if (clock.wallClockMs() >= timerDueMs) {
        timerDueMs = Long.MAX_VALUE;
        actor.run((ReplicaBalancer.Command) timerMessage);
      }
      while (actor.selfInbox().hasMessages()) {
        actor.runOne();
      }
      for (Effect effect : actor.getAllEffects()) {
        if (effect instanceof Effect.TimerScheduled<?> timer) {
          timerMessage = timer.msg();
          timerDueMs = clock.wallClockMs() + timer.delay().toMillis();
        } else if (effect instanceof Effect.TimerCancelled) {
          timerDueMs = Long.MAX_VALUE;
        }
      }
    }
  }

  private void runFor(long seconds) {
    for (long ms = 0; ms < seconds * 1_000; ms += STEP_MS) {
      clock.advanceMs(STEP_MS);
      balancer.runDueMessages();
    }
  }

  private List<ReplicaSetImage> moving() {
    return metadata.image().replicaSets().values().stream()
        .filter(ReplicaSetImage::isReassigning)
        .toList();
  }

  private void complete(ReplicaSetImage set) {
    var _ =
        metadata.submit(
            new MetadataCommand.ChangeInSyncReplicas(
                set.id(),
                set.leader(),
                metadata.nodeEpoch(set.leader()),
                set.leaderEpoch(),
                set.partitionEpoch(),
                set.replicas().stream()
                    .map(node -> new MetadataCommand.InSyncReplica(node, metadata.nodeEpoch(node)))
                    .toList()));
  }

  @Test
  void movesStartAsSoonAsANodeJoinsOrAnEarlierMoveEnds() {
    metadata.startNode(2);
    runFor(1);
    assertThat(moving()).isNotEmpty();
    runFor(3);

    moving().forEach(this::complete);
    assertThat(moving()).isEmpty();
    runFor(1);
    assertThat(moving()).isNotEmpty();
  }

  @Test
  void aStuckMoveIsCheckedOnlyOncePerInterval() {
    metadata.startNode(2);
    runFor(5);
    sizes.collections = 0;

    runFor(60);

    assertThat(moving()).isNotEmpty();
    assertThat(sizes.collections).isEqualTo(6);
  }

  @Test
  void aPausedRebalanceCollectsNoSizes() {
    metadata.startNode(2);
    metadata.fenceNode(2);
    runFor(75);
    sizes.collections = 0;

    runFor(60);
    assertThat(sizes.collections).isZero();

    var _ = metadata.submit(new MetadataCommand.UnfenceNode(2, metadata.nodeEpoch(2)));
    runFor(1);
    assertThat(moving()).isNotEmpty();
  }

  @Test
  void anotherNodeKnowsTheBackoffOfAFailedMove() {
    Balancer observer = new Balancer(2);
    metadata.startNode(2);
    runFor(5);

    failNewReplicasOn(2);
    runFor(1);

    assertThat(moving()).isEmpty();
    assertThat(observer.context.outages(metadata.image()).failing()).containsExactly(2);
  }

  @Test
  void theMetricsShowTheRemainingWorkAStallAndAFailure() {
    metadata.startNode(2);
    runFor(5);
    assertThat(metrics()).isEqualTo(new BalanceMetrics(2, 4 * GIB, false, 0, 0));

    runFor(130);
    assertThat(metrics()).isEqualTo(new BalanceMetrics(2, 4 * GIB, true, 0, 0));

    failNewReplicasOn(2);
    runFor(30);
    assertThat(metrics()).isEqualTo(new BalanceMetrics(0, 0, false, 0, 1));

    metadata.fenceNode(1);
    runFor(2);
    assertThat(metrics()).as("on a node that does not plan").isEqualTo(BalanceMetrics.NONE);
  }

  @Test
  void theMetricsShowABlockedDecommissioning() {
    metadata.startNode(2);
    metadata.fenceNode(2);
    var _ = metadata.submit(new MetadataCommand.ChangeNodeMode(1, NodeMode.DECOMMISSIONING));
    runFor(1);
    assertThat(metrics().blockedNodes()).isEqualTo(1);

    var _ = metadata.submit(new MetadataCommand.UnfenceNode(2, metadata.nodeEpoch(2)));
    runFor(2);
    assertThat(metrics().blockedNodes()).isZero();
  }

  private BalanceMetrics metrics() {
    return new BalanceOperations(balancer.context).metrics();
  }

  private void failNewReplicasOn(int node) {
    List<Integer> all = IntStream.range(0, PARTITIONS).boxed().toList();
    var _ =
        metadata.submit(
            new MetadataCommand.ReportOffline(
                node, metadata.nodeEpoch(node), List.of(new TopicPartitions(topicId, all)), false));
  }
}
