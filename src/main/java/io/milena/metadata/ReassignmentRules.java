package io.milena.metadata;

import io.milena.common.PartitionOrder;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.AlterReassignments;
import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataReply.ItemResult;
import io.milena.metadata.command.MetadataReply.ItemResults;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.ReplicaCapacity;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Starts and cancels partition reassignments (KIP-455). A reassigned partition moves to a detached
 * set that contains the target replicas and, until those are in sync, the replicas being removed.
 * Partitions that one command moves from the same set to the same target share a detached set, and
 * complete together.
 *
 * <p>{@link DetachedSets#review} completes reassignments.
 */
final class ReassignmentRules {

  private ReassignmentRules() {}

  /** The key that groups partitions with the same source set and target replicas. */
  private record Move(int fromSet, List<Integer> target) {}

  /**
   * Starts, changes or cancels reassignments.
   *
   * @param isManual whether a client requests them. As in Kafka, its targets must then not include
   *     a node with only cordoned directories, even if that node already has a replica.
   */
  static Decision<ItemResults<TopicPartition>> alter(
      MetadataImage image, AlterReassignments command, boolean isManual) {
    Draft draft = new Draft(image);
    Set<TopicPartition> seen = new TreeSet<>(PartitionOrder.BY_TOPIC);
    Map<Move, Map<Uuid, List<Integer>>> moves = new LinkedHashMap<>();
    List<ItemResult<TopicPartition>> results = new ArrayList<>();
    ReplicaCapacity capacity = new ReplicaCapacity(image);
    for (Reassignment reassignment : command.partitions()) {
      TopicPartition partition = reassignment.partition();
      try {
        if (!seen.add(partition)) {
          throw new Rejection(Errors.INVALID_REQUEST, partition + " is specified more than once.");
        }
        PartitionImage found = DetachedSets.existing(image, partition);
        ReplicaSetImage set = image.replicaSetOf(found);
        List<Integer> target = checkedTarget(image, set, reassignment, command);
        if (isManual && reassignment.target().isPresent()) {
          Assignments.checkUncordoned(
              image,
              target.stream().filter(node -> !image.balance().isDecommissioning(node)).toList());
        }
        if (set.isReassigning() || !target.equals(set.replicas())) {
          TopicImage topic = Objects.requireNonNull(image.topic(partition.topic()));
          if (!topic.internal()) {
            List<Integer> added =
                target.stream().filter(node -> !set.replicas().contains(node)).toList();
            Assignments.requireCapacity(capacity, List.of(added));
          }
          moves
              .computeIfAbsent(new Move(set.id(), target), _ -> new TreeMap<>())
              .computeIfAbsent(topic.id(), _ -> new ArrayList<>())
              .add(found.partition());
        }
        results.add(new ItemResult<>(partition, Errors.NONE, ""));
      } catch (Rejection e) {
        results.add(new ItemResult<>(partition, e.error(), e.reason()));
      }
    }
    moves.forEach((move, partitions) -> {
      ReplicaSetImage set = Objects.requireNonNull(image.replicaSets().get(move.fromSet()));
      move(draft, set, move.target(), partitions);
    });
    DetachedSets.separateByConfigs(draft, seen.stream().map(TopicPartition::topic).toList());
    return draft.decided(new ItemResults<>(results));
  }

  static Decision<MetadataReply.Done> reportVerified(
      MetadataImage image, MetadataCommand.ReportVerified command) {
    Draft draft = new Draft(image);
    try {
      NodeImage node = NodeRules.registered(image, command.nodeId(), command.nodeEpoch());
      ReplicaSetImage set = LeadershipRules.existing(image, command.setId());
      draft.change(set, Leadership.withVerification(set, node.id()));
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return draft.decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }

  private static List<Integer> checkedTarget(
      MetadataImage image,
      ReplicaSetImage set,
      Reassignment reassignment,
      AlterReassignments command) {
    List<Integer> original = original(set);
    if (reassignment.target().isEmpty()) {
      if (!set.isReassigning()) {
        throw new Rejection(
            Errors.NO_REASSIGNMENT_IN_PROGRESS, Errors.NO_REASSIGNMENT_IN_PROGRESS.message());
      }
      checkEligible(set, original, reassignment.partition());
      return original;
    }
    List<Integer> target = reassignment.target().get();
    Assignments.checkNodes(image, target);
    Assignments.checkUncordoned(
        image, target.stream().filter(node -> !set.replicas().contains(node)).toList());
    int size = set.isReassigning() ? set.targetReplicas().size() : original.size();
    if (!command.mayChangeReplicationFactor() && target.size() != size) {
      throw new Rejection(
          Errors.INVALID_REPLICATION_FACTOR,
          "The replication factor is changed from " + size + " to " + target.size());
    }
    checkEligible(
        set, Stream.concat(original.stream(), target.stream()).toList(), reassignment.partition());
    return target;
  }

  /** Returns the replicas from before the current reassignment, if one is in progress. */
  private static List<Integer> original(ReplicaSetImage set) {
    return set.replicas().stream().filter(node -> !set.addingReplicas().contains(node)).toList();
  }

  /** Checks that at least one of the retained replicas has all committed records. */
  private static void checkEligible(
      ReplicaSetImage set, List<Integer> retained, TopicPartition partition) {
    if (retained.stream().noneMatch(node -> set.state(node) != ReplicaState.BEHIND)) {
      throw new Rejection(
          Errors.INVALID_REPLICA_ASSIGNMENT,
          "Unable to revert partition assignment for "
              + partition
              + " because it would require an unclean leader election: the ISR is only "
              + set.isr()
              + ".");
    }
  }

  private static void move(
      Draft draft, ReplicaSetImage set, List<Integer> target, Map<Uuid, List<Integer>> partitions) {
    List<Integer> original = original(set);

    // A replica that was being added is a full copy once it has caught up, and is removed like one.
    List<Integer> removing =
        set.replicas().stream()
            .filter(node -> !target.contains(node))
            .filter(node -> original.contains(node) || set.state(node) != ReplicaState.BEHIND)
            .toList();
    List<Integer> replicas = Stream.concat(target.stream(), removing.stream()).toList();
    List<Integer> adding = replicas.stream().filter(node -> !original.contains(node)).toList();
    DetachedSets.detach(draft, set, partitions, replicas, adding, removing);
  }
}
