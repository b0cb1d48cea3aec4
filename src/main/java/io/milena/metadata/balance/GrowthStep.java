package io.milena.metadata.balance;

import static java.util.Objects.requireNonNull;

import io.milena.metadata.balance.NodeModel.Role;
import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.ReplicaGrowth;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * The next replicas for the topics that requested no replication factor. A broker receives only as
 * much as a rebalance would give it, because a full disk stops its other partitions too.
 *
 * @param moves the moves to start now
 * @param blocker the reason why some partitions gain no replica
 */
public record GrowthStep(List<ReplicaMove> moves, Optional<String> blocker) {

  /** The maximum number of partitions that gain replicas at a time. */
  public static final int PARTITIONS_MAX = 100;

  /** Plans a step towards the default replication factor. */
  public static GrowthStep plan(
      ClusterUsage usage, BalancePolicy policy, BalancePlanner.Goals goals, int replicationFactor) {
    MetadataImage image = usage.image();
    ReplicaGrowth growth = new ReplicaGrowth(image, replicationFactor);
    List<TopicPartition> lacking = growth.lackingOfGrowingTopics();
    if (lacking.isEmpty()) {
      return new GrowthStep(List.of(), Optional.empty());
    }
    ClusterModel model =
        new ClusterModel(usage, policy, goals.leaving(), goals.outages().failing());
    if (!model.isComplete()) {
      return new GrowthStep(List.of(), Optional.empty());
    }
    int percent = policy.diskMaxPercent() - Rebalancing.DISK_HEADROOM_PERCENT;
    List<ReplicaMove> moves = new ArrayList<>();
    boolean isBlocked = false;
    for (TopicPartition partition : lacking) {
      TopicImage topic = requireNonNull(image.topic(partition.topic()));
      ReplicaSetImage set = image.replicaSetOf(topic.partitions().get(partition.partition()));
      long size = ClusterModel.significant(usage.sizeBytes(topic.id(), partition.partition()));
      List<Integer> target =
          growth.grown(partition, node -> hasRoom(model.node(node), size, percent));
      if (set.replicas().containsAll(target)) {
        isBlocked = true;
      } else {
        model.apply(new PartitionGroup(set.replicas(), set.leader(), true), target, size);
        moves.add(new ReplicaMove(partition, set.replicas(), target));
        if (moves.size() == PARTITIONS_MAX) {
          break;
        }
      }
    }
    return new GrowthStep(
        List.copyOf(moves),
        isBlocked
            ? Optional.of(
                ("Some partitions have fewer than %d replicas, because no other active broker has"
                        + " room for them in its heap, and on its disks up to %d%%: enlarge or add"
                        + " a broker, or raise %s")
                    .formatted(replicationFactor, percent, BalancePolicy.DISK_MAX))
            : Optional.empty());
  }

  private static boolean hasRoom(NodeModel node, long sizeBytes, int percent) {
    return node.role == Role.AVAILABLE
        && node.partitionHeadroom > 0
        && sizeBytes <= node.room(percent);
  }
}
