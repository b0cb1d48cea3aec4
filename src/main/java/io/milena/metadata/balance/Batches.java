package io.milena.metadata.balance;

import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.apache.kafka.common.TopicPartition;

/**
 * Collects planned moves in batches, and applies them to the model. The partitions of a batch have
 * the same source and target replicas, so they share a detached replica set and complete together.
 * Small batches free disk space early and lose little work when they are cancelled.
 */
final class Batches {

  /** A batch ends once it has this size. A larger partition moves alone. */
  static final long BYTES_MAX = 1L << 30;

  static final int PARTITIONS_MAX = 1_000;

  /** The number of batches that a node receives at a time. */
  static final int PER_NODE_MAX = 2;

  /** The number of batches in the cluster at a time. Each is a shard and a few metadata changes. */
  static final int CLUSTER_MAX = 32;

  private final ClusterModel model;
  private final boolean isForecast;
  private final List<ReplicaMove> moves = new ArrayList<>();
  private final Map<List<Integer>, PartitionGroup> arrived = new HashMap<>();
  private int batches;
  private int plannedMoves;

  /**
   * Creates an empty collection.
   *
   * @param isForecast true to plan to the end without limits, and only count the moves
   */
  Batches(ClusterModel model, boolean isForecast) {
    this.model = model;
    this.isForecast = isForecast;
  }

  /** Counts a batch that is already in progress against the limits. */
  void addRunning(List<Integer> receivers) {
    batches++;
    receivers.forEach(id -> model.node(id).batches++);
  }

  /** Returns whether the limits allow another batch for a node. */
  boolean accepts(NodeModel receiver) {
    return isForecast || (batches < CLUSTER_MAX && receiver.batches < PER_NODE_MAX);
  }

  /** Returns whether no batch is running or planned. In a forecast, batches complete at once. */
  boolean areComplete() {
    return isForecast || batches == 0;
  }

  /**
   * Plans one batch.
   *
   * @param next returns the index in the group of the next partition to move, or -1 at the end
   */
  void add(PartitionGroup group, List<Integer> target, NodeModel receiver, IntSupplier next) {
    addRunning(List.of(receiver.id));
    model.lists.add(target);
    long bytes = 0;
    int partitions = 0;
    for (int index = next.getAsInt(); index >= 0; index = next.getAsInt()) {
      if (!isForecast && (bytes >= BYTES_MAX || partitions == PARTITIONS_MAX)) {
        // The rest follows in the next round, instead of another list being started now.
        receiver.batches = PER_NODE_MAX;
        return;
      }
      PartitionGroup.Member member = group.remove(index);
      model.apply(group, target, member.sizeBytes());
      bytes += group.replicas.contains(receiver.id) ? 0 : member.sizeBytes();
      partitions++;
      plannedMoves++;
      if (isForecast) {
        // A partition may move again after this move has completed.
        arrived
            .computeIfAbsent(target, _ -> model.newGroup(target, target.getFirst(), true))
            .add(member);
      } else {
        moves.add(
            new ReplicaMove(
                new TopicPartition(member.topic(), member.partition()), group.replicas, target));
      }
    }
  }

  /** Returns the moves to start. A forecast has none. */
  List<ReplicaMove> moves() {
    return moves;
  }

  int plannedMoves() {
    return plannedMoves;
  }
}
