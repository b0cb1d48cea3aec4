package io.milena.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.monitor.PartitionDiagnosis;
import io.milena.broker.monitor.health.PartitionHealthIssue;
import io.milena.broker.monitor.health.ReplicaStallReason;
import io.milena.broker.nodes.ReplicaStallsApi;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LeaderPlacement;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Inflicts a {@link SilentFault} on a cluster with the default timeouts, under continuous writes.
 * It checks these invariants:
 *
 * <ul>
 *   <li><b>Liveness:</b> if enough replicas have working disks and reach each other, the partition
 *       takes writes within a bound.
 *   <li><b>Honesty:</b> whenever a partition takes no writes for longer, the diagnostics report it.
 *   <li>The leadership does not move back and forth, and all replicas return after the fault.
 * </ul>
 */
final class SilentFaultScenario {

  private static final int GAP_MS_MAX = 8_000;
  private static final int FAULT_MS = 40_000;
  private static final int RETURN_MS_MAX = 10_000;
  private static final int AVOIDED_MS_MAX = 120_000;
  private static final int DIAGNOSIS_MS = 1_500;

  /** A slow disk stalls for this long, and a write needs two disks in turn. */
  private static final int SLOW_MS = 5_000;

  private final ClusterSimulation cluster;
  private final Timeline time;
  private final SilentFault fault;
  private final Map<TopicPartition, Long> committed = new HashMap<>();
  private final Map<TopicPartition, Long> committedAtMs = new HashMap<>();
  private long startMs = Long.MAX_VALUE;
  private long endMs = Long.MAX_VALUE;
  private int leaderChanges;
  private int lastLeader;
  private boolean hasFileHung;
  private long fullIsrAtMs;

  SilentFaultScenario(ClusterSimulation cluster, SilentFault fault) {
    this.cluster = cluster;
    this.time = cluster.time;
    this.fault = fault;
  }

  void run() {
    time.every(400, this::produce);
    time.every(3_000, this::returnToPreferredLeader);
    time.run(5_000 + time.random.nextInt(1_000));
    inflict();
    time.every(2_000, this::checkHonesty);
    time.run(FAULT_MS);
    boolean isSlow = fault == SilentFault.ALL_DISKS_ARE_SLOW;
    // A slow disk is avoided for longer after each stall, so its node can cause three changes.
    assertThat(leaderChanges)
        .as("the leader changes")
        .isLessThanOrEqualTo(isSlow ? 9 : changesAddress() ? 2 : 1);
    cluster.network.filter = (_, _, _) -> false;
    time.trace("the fault ends");
    time.run(isSlow ? AVOIDED_MS_MAX : 0);
    awaitCatchUp();
    for (TopicPartition partition : cluster.settings.allPartitions()) {
      ReplicaSetImage set = cluster.setOf(cluster.quorum.image(), partition);
      assertThat(set.isr()).as("the ISR of %s after the fault", partition).hasSize(3);
    }
  }

  /** A seed can limit each fetch to one batch, so the bound starts when the lag stops falling. */
  private void awaitCatchUp() {
    long leastLag = lag();
    long progressMs = time.nowMs();
    while (time.nowMs() - progressMs < RETURN_MS_MAX) {
      time.run(500);
      if (lag() < leastLag) {
        leastLag = lag();
        progressMs = time.nowMs();
      }
    }
  }

  /** Returns the number of committed records that the replicas lack. */
  private long lag() {
    long lag = 0;
    for (TopicPartition partition : cluster.settings.allPartitions()) {
      long committedEnd = cluster.checker.history(partition).endOffset();
      for (int id : set().replicas()) {
        long end = cluster.node(id).running().replica(partition).view().log().logEndOffset();
        lag += Math.max(0, committedEnd - end);
      }
    }
    return lag;
  }

  private ReplicaSetImage set() {
    return cluster.setOf(cluster.quorum.image(), cluster.settings.allPartitions().getFirst());
  }

  private void inflict() {
    ReplicaSetImage set = set();
    int leader = set.leader();
    int follower = time.anyOf(set.replicas().stream().filter(id -> id != leader).toList());
    time.trace("{} begins, with leader {} and follower {}", fault, leader, follower);
    startMs = time.nowMs();
    endMs = startMs + FAULT_MS;
    lastLeader = leader;
    leaderChanges = 0;
    cluster.network.filter = fault.filter(leader, follower);
    for (int id : fault.stalledNodes(set.replicas(), leader, follower)) {
      cluster.node(id).disk.beforeEachChange(this::stall);
    }
    if (fault == SilentFault.LEADER_FILE_HANGS) {
      cluster.checker.nodeWithHangingFile = leader;
    }
    if (changesAddress()) {
      replaceMachine(
          cluster.node(fault == SilentFault.LEADER_CHANGES_ITS_ADDRESS ? leader : follower));
    }
  }

  private void stall() {
    if (fault != SilentFault.LEADER_FILE_HANGS) {
      time.blockWhile(this::isDiskStalled);
    } else if (!hasFileHung && isInAppend()) {
      hasFileHung = true;
      time.blockWhile(this::isDiskStalled);
    }
  }

  private static boolean isInAppend() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(it -> it.getMethodName().equals("appendAsLeader")));
  }

  private boolean changesAddress() {
    return fault == SilentFault.LEADER_CHANGES_ITS_ADDRESS
        || fault == SilentFault.FOLLOWER_CHANGES_ITS_ADDRESS;
  }

  /** The node can return before or after its session has expired. */
  private void replaceMachine(SimulatedBroker node) {
    SimulatedBroker.Incarnation old = node.running();
    old.hasVanished = true;
    node.kill();
    time.after(
        cluster.settings.sessionTimeout().toMillis(),
        () -> cluster.quorum.decide(new MetadataCommand.FenceNode(node.id, old.nodeEpoch)));
    // Three required replicas accept no writes until then, for an evident reason.
    int downMs = time.random.nextInt(cluster.settings.minInSyncReplicas() < 3 ? 8_000 : 2_000);
    time.after(downMs, node::start);
    time.after(
        downMs + RETURN_MS_MAX,
        () -> {
          if (!set().isr().contains(node.id)) {
            time.violate("node %d is not in sync on its new address: %s", node.id, set());
          }
        });
  }

  private boolean isDiskStalled() {
    return time.nowMs() < endMs
        && (fault != SilentFault.ALL_DISKS_ARE_SLOW || (time.nowMs() - startMs) % SLOW_MS > 300);
  }

  private void produce() {
    leaderChanges += set().leader() == lastLeader ? 0 : 1;
    lastLeader = set().leader();
    fullIsrAtMs = set().isr().size() == 3 ? time.nowMs() : fullIsrAtMs;
    for (TopicPartition partition : cluster.settings.allPartitions()) {
      int leader = cluster.setOf(cluster.quorum.image(), partition).leader();
      cluster.clients.produce(cluster.node(leader), partition);
      Long end = cluster.checker.history(partition).endOffset();
      if (!end.equals(committed.put(partition, end))) {
        committedAtMs.put(partition, time.nowMs());
      }
      int gapMsMax = fault == SilentFault.ALL_DISKS_ARE_SLOW ? 3 * SLOW_MS + 1_000 : GAP_MS_MAX;
      boolean mayStop = cluster.settings.minInSyncReplicas() == 3;
      if (!mayStop && gapMs(partition) > gapMsMax) {
        time.violate("%s takes no writes for %d ms: %s", partition, gapMs(partition), set());
      }
    }
  }

  private long gapMs(TopicPartition partition) {
    return time.nowMs() - committedAtMs.get(partition);
  }

  /** Does what cluster sharding does. */
  private void returnToPreferredLeader() {
    int chosen = LeaderPlacement.choose(cluster.quorum.image(), set().id()).orElseThrow();
    cluster.clients.claimLeadership(
        cluster.node(chosen), cluster.settings.allPartitions().getFirst());
  }

  private void checkHonesty() {
    TopicPartition partition = time.anyOf(cluster.settings.allPartitions());
    if (gapMs(partition) <= GAP_MS_MAX || fault == SilentFault.ALL_DISKS_ARE_SLOW) {
      return;
    }
    MetadataImage before = cluster.quorum.image();
    List<ReplicaStallReason> stalls = new ArrayList<>();
    cluster.nodes.forEach(node -> requestStalls(node, stalls));
    time.after(
        DIAGNOSIS_MS,
        () -> {
          // The ISR can change while the nodes respond, so their reasons may refer to either image.
          List<PartitionHealthIssue> issues = new ArrayList<>();
          for (MetadataImage image : List.of(before, cluster.quorum.image())) {
            issues.addAll(
                new PartitionDiagnosis(image, cluster.settings.nodeConfig(), stalls)
                    .issues(image.topicsByName().values()));
          }
          boolean isReported =
              issues.stream()
                  .filter(issue -> issue.kind().stopsWrites())
                  .filter(issue -> issue.partitions().contains(partition.partition()))
                  .anyMatch(issue -> issue.reason().matches(".*(" + expectedReason() + ").*"));
          if (!isReported && time.nowMs() < endMs) {
            time.violate("%s takes no writes, but the diagnostics are %s", partition, issues);
          }
        });
  }

  /**
   * A follower that loses only large messages can rejoin the ISR while there are no writes. It can
   * then be removed again before it has noticed that its new connection is dead too.
   */
  private String expectedReason() {
    boolean mayRejoin =
        fault == SilentFault.LEADER_LOSES_LARGE_MESSAGES
            || fault == SilentFault.FOLLOWER_LOSES_LARGE_MESSAGES;
    boolean wasInSync = time.nowMs() - fullIsrAtMs < cluster.settings.sessionTimeout().toMillis();
    return "stalled disk in /|host.:9092"
        + (mayRejoin && wasInSync
            ? "|is in the ISR but is not fetching|is live and catching up"
            : "");
  }

  private void requestStalls(SimulatedBroker node, List<ReplicaStallReason> stalls) {
    SimulatedBroker.Incarnation serving = node.serving();
    ConnectionContext timers =
        (ConnectionContext)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ConnectionContext.class},
                (_, _, arguments) -> {
                  serving.process.after((Long) arguments[0], (Runnable) arguments[1]);
                  return null;
                });
    try {
      var _ =
          new ReplicaStallsApi(node.id, serving.replicas, serving.links, () -> MetadataImage.EMPTY)
              .handle(timers, ReplicaStallsApi.RPC.version(), ByteBuffer.allocate(0))
              .thenAccept(response -> stalls.addAll(decode(response)));
    } catch (MalformedFrameException e) {
      throw new AssertionError(e);
    }
  }

  private static List<ReplicaStallReason> decode(PrivateResponse response) {
    ByteBuffer bytes = ByteBuffer.allocate(response.memoryBytes());
    try {
      response.write(new ByteBufferAccessor(bytes));
      return ReplicaStallsApi.RPC.decodeResponse(bytes.flip()).stalls();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
