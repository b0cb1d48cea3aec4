package io.milena.simulation;

import io.milena.metadata.image.NodeImage;
import io.milena.replication.Divergence;
import io.milena.replication.DivergingEpoch;
import io.milena.replication.FollowerPosition;
import io.milena.replication.LeaderResponse;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Carries the positions of one node's followers to their leaders, and the responses back. It takes
 * the place of the package {@code replication.transport}, which needs sockets.
 */
final class SimulatedFetcher {

  private static final int POLL_MS_MAX = 200;

  private final ClusterSimulation cluster;
  private final Timeline time;
  private final int nodeId;
  private final SimulatedBroker.Incarnation node;

  /** The offset from which records were last received for each partition. */
  private final Map<TopicPartition, Long> receivedFrom = new HashMap<>();

  SimulatedFetcher(ClusterSimulation cluster, int nodeId, SimulatedBroker.Incarnation node) {
    this.cluster = cluster;
    this.time = cluster.time;
    this.nodeId = nodeId;
    this.node = node;
  }

  void start() {
    node.process.every(POLL_MS_MAX, () -> node.replicas.all().forEach(this::fetch));
  }

  private void fetch(Replica follower) {
    ReplicaView position = follower.view();
    SimulatedBroker.Incarnation leader =
        position.role() == ReplicaRole.FOLLOWER
            ? cluster.node(position.leaderId()).serving()
            : null;
    if (leader != null) {
      Long before = receivedFrom.remove(follower.partition());
      boolean isRepeated = before != null && before == position.log().logEndOffset();
      cluster.network.send(
          nodeId,
          position.leaderId(),
          () -> leader.process.after(0, () -> serve(leader, follower, position, isRepeated)));
    }
  }

  private void serve(
      SimulatedBroker.Incarnation leader,
      Replica follower,
      ReplicaView position,
      boolean isRepeated) {
    Replica replica = leader.replica(follower.partition());
    ReplicaView view = replica == null ? null : replica.view();
    NodeImage requester = leader.metadata.image().nodes().get(nodeId);
    if (view == null
        || view.role() != ReplicaRole.LEADER
        || view.leaderEpoch() != position.leaderEpoch()
        || requester.nodeEpoch() != node.nodeEpoch) {
      return;
    }
    long offset = position.log().logEndOffset();
    Divergence divergence = Divergence.of(view.log(), offset, position.log().latestLeaderEpoch());
    MemoryRecords records = MemoryRecords.EMPTY;
    CompactionState compaction = view.log().compaction();
    if (divergence == Divergence.None.NONE) {
      replica.onFollowerPosition(
          new FollowerPosition(
              nodeId,
              node.nodeEpoch,
              view.leaderEpoch(),
              position.log().logStartOffset(),
              offset,
              position.durableEndOffset(),
              leader.process.monotonicNanos()));
      if (offset == view.log().logEndOffset()
          && view.highWatermark() <= position.highWatermark()
          && view.log().logStartOffset() <= position.log().logStartOffset()) {
        return;
      }
      if (isRepeated) {
        var _ = replica.repair(offset);
      }
      try {
        FileRegion region =
            view.log().read(offset, 1 + time.random.nextInt(1_000), Long.MAX_VALUE, true);
        if (!region.isEmpty()) {
          records = RegionReader.read(region);
          compaction = view.log().compactionFor(offset, region);
        }
      } catch (IOException unreadable) {
        var _ = replica.repair(offset);
        return;
      }
    }
    LeaderResponse response =
        new LeaderResponse(
            view.leaderEpoch(),
            offset,
            position.log().latestLeaderEpoch(),
            divergence == Divergence.BelowLogStart.BELOW_LOG_START
                ? Errors.OFFSET_OUT_OF_RANGE
                : Errors.NONE,
            view.highWatermark(),
            view.log().logStartOffset(),
            divergence instanceof Divergence.Diverging(DivergingEpoch at) ? at : null,
            offset < compaction.compactedOffset()
                ? CompactionState.of(
                    compaction.compactedOffset(),
                    compaction.purgedOffset(),
                    compaction.purgeCount())
                : CompactionState.NONE,
            records);
    cluster.network.send(
        position.leaderId(),
        nodeId,
        () -> node.process.after(0, () -> receive(follower, response)));
  }

  private void receive(Replica follower, LeaderResponse response) {
    ReplicaView before = follower.view();
    var _ =
        follower
            .onLeaderResponse(response)
            .whenComplete((_, _) -> {
              if (response.records().sizeInBytes() > 0) {
                receivedFrom.put(follower.partition(), response.fetchOffset());
              }
              if (follower.view().log().logEndOffset() != before.log().logEndOffset()) {
                fetch(follower);
              }
            });
  }
}
