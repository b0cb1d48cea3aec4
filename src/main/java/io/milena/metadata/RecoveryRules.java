package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.DisputeLeader;
import io.milena.metadata.command.MetadataCommand.ElectComparedLeaders;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may lead after replicas have restarted. A restart moves a replica from the ELR to the
 * last known ELR, because its files may have changed while it was down. A member of the last known
 * ELR is elected only by a {@link io.milena.metadata.placement.LogComparison}.
 */
final class RecoveryRules {

  private RecoveryRules() {}

  /**
   * Updates the eligibility of a node that registers.
   *
   * @param before the node's previous registration; null if it starts empty or has been
   *     unregistered
   */
  static void onRegistration(
      Draft draft, MetadataCommand.RegisterNode command, @Nullable NodeImage before) {
    int nodeId = command.nodeId();
    boolean isOldCopy =
        before != null && command.history() != null && command.history().predates(before);
    // The records of fsync topics were flushed before they were acknowledged.
    Set<Integer> durable =
        before != null && command.recordsMayBeLost()
            ? ReplicaSets.durableSets(draft.image(), before)
            : Set.of();
    for (ReplicaSetImage set : NodeRules.setsOf(draft.image(), nodeId)) {
      boolean hasCrashed = command.recordsMayBeLost() && !durable.contains(set.id());
      ReplicaState state = set.state(nodeId);
      if (before == null) {
        state = ReplicaState.BEHIND;
      } else if (hasCrashed || isOldCopy || command.hasLostDirectory()) {
        // The metadata does not record which replicas were on a lost disk, so all are affected.
        state = state.afterLoss();
      } else if (set.replicas().size() > 1) {
        state = state.afterRestart();
      }
      draft.change(set, Leadership.restarted(set, nodeId, state));
    }
  }

  /** Elects a member of the last known ELR where there is nothing to compare its logs with. */
  static void electWithoutComparison(Draft draft, Map<String, String> nodeConfig) {
    MetadataImage image = draft.image();
    for (ReplicaSetImage set : new TreeMap<>(image.replicaSets()).values()) {
      if (set.leader() == ReplicaSetImage.NO_LEADER
          && !set.lastKnownElr().isEmpty()
          && !isCompared(image, set)) {
        set.lastKnownElr().stream()
            .filter(node -> image.canLead(node) && !set.offline().contains(node))
            .findFirst()
            .ifPresent(node ->
                draft.change(set, Leadership.grant(set, node, minIsr(image, set, nodeConfig))));
      }
    }
  }

  /** Returns whether a set without a leader needs a comparison of logs to get one. */
  static boolean isCompared(MetadataImage image, ReplicaSetImage set) {
    return set.replicas().size() > 1 && !image.isEmpty(set);
  }

  static Decision<MetadataReply.Done> elect(
      MetadataImage image, ElectComparedLeaders command, DecisionContext context) {
    Draft draft = new Draft(image);
    try {
      ReplicaSetImage set = LeadershipRules.existing(image, command.setId());
      // A fencing, a restart and an election all change the partition epoch.
      LeadershipRules.checkPartitionEpoch(set, command.partitionEpoch());
      for (ElectComparedLeaders.Winner winner : command.winners()) {
        if (set.leader() != ReplicaSetImage.NO_LEADER
            || !set.replicas().contains(winner.nodeId())
            || !image.canLead(winner.nodeId())) {
          throw new Rejection(
              Errors.INELIGIBLE_REPLICA,
              "Node " + winner.nodeId() + " cannot be elected for replica set " + set.id());
        }
        elect(draft, set, winner, context);
      }
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return new Draft(image).decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }

  private static void elect(
      Draft draft,
      ReplicaSetImage set,
      ElectComparedLeaders.Winner winner,
      DecisionContext context) {
    ReplicaSetImage affected = set;
    if (!winner.partitions().isEmpty()) {
      Map<Uuid, List<Integer>> members =
          DetachedSets.bySet(draft.image(), winner.partitions(), each -> each.id() == set.id())
              .get(set.id());
      if (members == null) {
        return; // The topics have been deleted.
      }
      affected =
          DetachedSets.isWhole(draft.image(), set, members)
              ? set
              : DetachedSets.split(draft, set, members);
    }
    int minIsr = minIsr(draft.image(), affected, context.nodeConfig());
    draft.change(
        affected,
        Leadership.electCompared(affected, winner.nodeId(), winner.completeness(), minIsr));
  }

  /**
   * Returns whether several in-sync replicas contradict a follower outside the ISR. They count as
   * one if they may have copied a leader whose election could not rule out a loss.
   */
  private static boolean isOutranked(ReplicaSetImage set, DisputeLeader dispute) {
    return set.isr().size() > 1
        && !set.isr().contains(dispute.nodeId())
        && set.unconfirmedEpoch() <= dispute.lastEpoch();
  }

  static Decision<MetadataReply.Done> dispute(MetadataImage image, DisputeLeader command) {
    Draft draft = new Draft(image);
    try {
      NodeImage _ = NodeRules.registered(image, command.nodeId(), command.nodeEpoch());
      ReplicaSetImage set = LeadershipRules.existing(image, command.setId());
      LeadershipRules.checkLeaderEpoch(set, command.leaderEpoch());
      if (set.leader() != ReplicaSetImage.NO_LEADER && set.replicas().contains(command.nodeId())) {
        if (isOutranked(set, command)) {
          throw new Rejection(
              Errors.INELIGIBLE_REPLICA,
              "The in-sync replicas " + set.isr() + " contradict node " + command.nodeId());
        }
        draft.change(set, Leadership.disputed(set));
      }
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return draft.decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }

  private static int minIsr(
      MetadataImage image, ReplicaSetImage set, Map<String, String> nodeConfig) {
    return set.replicas().size() == 1
        ? 1
        : ReplicaSets.minIsrBySet(image, nodeConfig).getOrDefault(set.id(), 1);
  }
}
