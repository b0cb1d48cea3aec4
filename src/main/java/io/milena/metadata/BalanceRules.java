package io.milena.metadata;

import io.milena.metadata.balance.BalancePolicy;
import io.milena.metadata.balance.RemovalCheck;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.AlterReassignments;
import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataReply.ItemResult;
import io.milena.metadata.command.MetadataReply.ItemResults;
import io.milena.metadata.image.BalanceImage;
import io.milena.metadata.image.BalanceRecord;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.PlacementMark;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.HandoverGate;
import io.milena.metadata.placement.LeaderPlacement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Decides the commands of replica balancing: node modes, rebalance requests and planned moves. It
 * also records which partitions were placed manually.
 */
final class BalanceRules {

  private static final MetadataReply.Done DONE = new MetadataReply.Done(Errors.NONE, "");

  private BalanceRules() {}

  static Decision<MetadataReply.Done> changeMode(
      MetadataImage image, MetadataCommand.ChangeNodeMode command, DecisionContext context) {
    Draft draft = new Draft(image);
    int node = command.nodeId();
    if (!image.nodes().containsKey(node)) {
      return draft.decided(
          new MetadataReply.Done(
              Errors.BROKER_ID_NOT_REGISTERED,
              image.members().containsKey(node)
                  ? "Node %d is controller-only and has no replicas to move: you can stop it directly"
                      .formatted(node)
                  : "Node " + node + " is not registered"));
    }
    if (image.balance().mode(node) == command.mode()) {
      return draft.decided(DONE);
    }
    Optional<String> obstacle =
        switch (command.mode()) {
          case ACTIVE -> Optional.empty();
          case DECOMMISSIONING -> RemovalCheck.obstacleToDecommissioning(image, node);
          case MAINTENANCE ->
              image.balance().isDecommissioning(node)
                  ? Optional.of(
                      "Node %d is being decommissioned: cancel that first".formatted(node))
                  : Optional.empty();
        };
    if (obstacle.isPresent()) {
      return draft.decided(new MetadataReply.Done(Errors.INVALID_REQUEST, obstacle.get()));
    }
    add(draft, new BalanceRecord.ModeChanged(node, command.mode()));
    if (image.balance().isDecommissioning(node)
        != draft.image().balance().isDecommissioning(node)) {
      requestAutomaticRebalance(draft, context.nodeConfig()); // The fair shares have changed.
    }
    return draft.decided(DONE);
  }

  /**
   * Transfers each leadership of a node in maintenance to another in-sync replica, if there is one.
   *
   * @return whether any leader changed
   */
  static boolean transferLeaders(Draft draft, HandoverGate handovers) {
    MetadataImage image = draft.image();
    if (!image.balance().modes().containsValue(NodeMode.MAINTENANCE)) {
      return false;
    }
    boolean changed = false;
    for (ReplicaSetImage set : new TreeMap<>(image.replicaSets()).values()) {
      OptionalInt successor = LeaderPlacement.successor(set, set.leader(), image::shouldLead);
      if (image.balance().mode(set.leader()) == NodeMode.MAINTENANCE
          && successor.isPresent()
          && handovers.allowsFollowUp(image, set, successor.getAsInt())) {
        draft.add(
            new MetadataRecord.ReplicaSetChanged(Leadership.grant(set, successor.getAsInt(), 1)));
        changed = true;
      }
    }
    return changed;
  }

  static Decision<MetadataReply.Done> startRebalance(
      MetadataImage image, MetadataCommand.StartRebalance command) {
    Draft draft = new Draft(image);
    if (command.includesManual()) {
      for (Uuid topicId : new TreeSet<>(image.balance().manual().keySet())) {
        TopicImage topic = Objects.requireNonNull(image.topic(topicId));
        List<Integer> settled =
            image.balance().manualPartitions(topicId).stream()
                .filter(each ->
                    !image.balance().isReassignedManually(topicId, each)
                        || !image.replicaSetOf(topic.partitions().get(each)).isReassigning())
                .toList();
        mark(draft, topicId, settled, PlacementMark.AUTOMATIC);
      }
    }
    requestRebalance(draft);
    return draft.decided(DONE);
  }

  static Decision<MetadataReply.Done> pauseRebalance(
      MetadataImage image, MetadataCommand.PauseRebalance command) {
    Draft draft = new Draft(image);
    if (image.balance().isRebalancing()
        && command.requests() == image.balance().rebalanceRequests()) {
      add(draft, new BalanceRecord.RebalanceChanged(command.requests(), command.awaitedNodes()));
    }
    return draft.decided(DONE);
  }

  static Decision<MetadataReply.Done> endRebalance(
      MetadataImage image, MetadataCommand.EndRebalance command) {
    Draft draft = new Draft(image);
    boolean isCurrent =
        command.requests() == MetadataCommand.EndRebalance.ANY
            || command.requests() == image.balance().rebalanceRequests();
    if (image.balance().isRebalancing() && isCurrent) {
      add(draft, new BalanceRecord.RebalanceChanged(0, List.of()));
    }
    return draft.decided(DONE);
  }

  /**
   * Requests a rebalance for a node that registers for the first time. A node that replaces another
   * one needs none, because it takes over that node's replicas.
   */
  static void onNewNode(Draft draft, int nodeId, Map<String, String> nodeConfig) {
    if (!draft.image().hasReplicasOn(nodeId)) {
      requestAutomaticRebalance(draft, nodeConfig);
    }
  }

  private static void requestAutomaticRebalance(Draft draft, Map<String, String> nodeConfig) {
    MetadataImage image = draft.image();
    if (!image.topicsById().isEmpty() && BalancePolicy.of(image, nodeConfig).isAutomatic()) {
      requestRebalance(draft);
    }
  }

  private static void requestRebalance(Draft draft) {
    add(
        draft,
        new BalanceRecord.RebalanceChanged(
            draft.image().balance().rebalanceRequests() + 1, List.of()));
  }

  /**
   * Decides a client's reassignments, and marks the partitions as manually placed. A cancellation
   * counts too, so that the balancer does not start the same move again.
   */
  static Decision<ItemResults<TopicPartition>> reassignManually(
      MetadataImage image, AlterReassignments command) {
    Decision<ItemResults<TopicPartition>> decision = ReassignmentRules.alter(image, command, true);
    Draft draft = new Draft(decision);
    successful(image, decision.reply())
        .forEach((topicId, partitions) -> mark(draft, topicId, partitions, PlacementMark.MANUAL));
    return draft.decided(decision.reply());
  }

  static Decision<ItemResults<TopicPartition>> move(
      MetadataImage image, MetadataCommand.MoveReplicas command) {
    List<Reassignment> current = new ArrayList<>();
    List<ItemResult<TopicPartition>> results = new ArrayList<>();
    for (ReplicaMove move : command.moves()) {
      try {
        checkIsCurrent(image, move);
        current.add(
            new Reassignment(move.partition(), Optional.of(move.to()).filter(to -> !to.isEmpty())));
      } catch (Rejection e) {
        results.add(new ItemResult<>(move.partition(), e.error(), e.reason()));
      }
    }
    Decision<ItemResults<TopicPartition>> decision =
        ReassignmentRules.alter(image, new AlterReassignments(current, true), false);
    Draft draft = new Draft(decision);
    Map<Uuid, List<Integer>> accepted = successful(image, decision.reply());
    accepted.forEach((topicId, partitions) -> {
      partitions.retainAll(image.balance().manualPartitions(topicId));
      mark(draft, topicId, partitions, PlacementMark.ADJUSTED);
    });
    for (ReplicaMove move : command.moves()) {
      TopicImage topic = image.topic(move.partition().topic());
      if (topic != null && accepted.containsKey(topic.id()) && choosesReplicationFactor(move)) {
        GrowingTopics.stop(draft, topic.id());
      }
    }
    ReplicaSets.removeEmpty(draft, set -> !image.isEmpty(set));
    results.addAll(decision.reply().results());
    return draft.decided(new ItemResults<>(results));
  }

  /** The balancer only replaces replicas and cancels moves. */
  private static boolean choosesReplicationFactor(ReplicaMove move) {
    return move.to().equals(move.from())
        || (!move.to().isEmpty() && move.to().size() != move.from().size());
  }

  private static void checkIsCurrent(MetadataImage image, ReplicaMove move) {
    ReplicaSetImage set = image.replicaSetOf(DetachedSets.existing(image, move.partition()));
    Uuid topicId = Objects.requireNonNull(image.topic(move.partition().topic())).id();
    boolean isManual = image.balance().isReassignedManually(topicId, move.partition().partition());
    if (!set.replicas().equals(move.from())
        || (set.isReassigning() && (isManual || !move.to().isEmpty()))) {
      throw new Rejection(
          Errors.REASSIGNMENT_IN_PROGRESS,
          "Partition " + move.partition() + " was reassigned after the move was planned");
    }
  }

  /** Returns the partitions whose reassignment or cancellation was accepted, by topic ID. */
  private static Map<Uuid, List<Integer>> successful(
      MetadataImage image, ItemResults<TopicPartition> reply) {
    Map<Uuid, List<Integer>> partitions = new TreeMap<>();
    for (ItemResult<TopicPartition> result : reply.results()) {
      TopicImage topic = image.topic(result.key().topic());
      if (result.isDone() && topic != null) {
        partitions
            .computeIfAbsent(topic.id(), _ -> new ArrayList<>())
            .add(result.key().partition());
      }
    }
    return partitions;
  }

  /** Marks consecutive partitions that were created with an explicit assignment. */
  static void markManual(Draft draft, Uuid topicId, int first, int count) {
    mark(
        draft,
        topicId,
        IntStream.range(first, first + count).boxed().toList(),
        PlacementMark.MANUAL);
  }

  private static void mark(
      Draft draft, Uuid topicId, List<Integer> partitions, PlacementMark mark) {
    BalanceImage balance = draft.image().balance();
    List<Integer> changed =
        partitions.stream().filter(each -> balance.mark(topicId, each) != mark).sorted().toList();
    if (!changed.isEmpty()) {
      add(draft, new BalanceRecord.PlacementMarked(topicId, changed, mark));
    }
  }

  /**
   * Completes the decommissioning of a node that is being unregistered. Its directories cannot
   * register again, or a process supervisor that restarts the node would undo the operation.
   */
  static void retire(Draft draft, NodeImage node) {
    if (draft.image().balance().isDecommissioning(node.id())
        && !draft.image().hasReplicasOn(node.id())) {
      node.logDirs().forEach(id -> add(draft, new BalanceRecord.DirectoryRetired(id)));
    }
  }

  private static void add(Draft draft, BalanceRecord change) {
    draft.add(new MetadataRecord.BalanceChanged(change));
  }
}
