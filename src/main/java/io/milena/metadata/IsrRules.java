package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand.ChangeInSyncReplicas;
import io.milena.metadata.command.MetadataCommand.InSyncReplica;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.HashSet;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Validates and applies the ISR changes that the leader of a replica set proposes (KIP-497,
 * KIP-841, KIP-966). {@link NodeRules} removes fenced nodes from the ISR.
 */
final class IsrRules {

  private IsrRules() {}

  static Decision<MetadataReply.Done> change(
      MetadataImage image, ChangeInSyncReplicas command, DecisionContext context) {
    Draft draft = new Draft(image);
    try {
      NodeImage leader = NodeRules.registered(image, command.nodeId(), command.nodeEpoch());
      ReplicaSetImage set = LeadershipRules.existing(image, command.setId());
      checkLeaderAndEpochs(set, leader, command);
      List<Integer> isr = command.isr().stream().map(InSyncReplica::nodeId).toList();
      checkIsr(set, isr);
      for (InSyncReplica replica : command.isr()) {
        checkIsEligible(image, set, replica);
      }
      ReplicaSetImage next = Leadership.withIsr(set, isr, minIsr(image, set, isr, context));
      if (!next.members().equals(set.members())) {
        draft.change(set, next);
      }
      return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
    } catch (Rejection e) {
      return draft.decided(new MetadataReply.Done(e.error(), e.reason()));
    }
  }

  /**
   * Returns the minimum ISR size of the set. Computing it scans every set, so this is skipped when
   * all replicas are in sync.
   */
  private static int minIsr(
      MetadataImage image, ReplicaSetImage set, List<Integer> isr, DecisionContext context) {
    return isr.size() == set.replicas().size()
        ? 1
        : ReplicaSets.minIsrBySet(image, context.nodeConfig()).getOrDefault(set.id(), 1);
  }

  private static void checkLeaderAndEpochs(
      ReplicaSetImage set, NodeImage leader, ChangeInSyncReplicas command) {
    LeadershipRules.checkLeaderEpoch(set, command.leaderEpoch());
    if (set.leader() != leader.id()) {
      throw new Rejection(
          Errors.NOT_LEADER_OR_FOLLOWER,
          "Node "
              + leader.id()
              + " is not the leader of replica set "
              + set.id()
              + "; the leader is node "
              + set.leader());
    }
    LeadershipRules.checkPartitionEpoch(set, command.partitionEpoch());
  }

  private static void checkIsr(ReplicaSetImage set, List<Integer> isr) {
    if (!isr.contains(set.leader())
        || !set.replicas().containsAll(isr)
        || new HashSet<>(isr).size() != isr.size()) {
      throw new Rejection(
          Errors.INVALID_REQUEST,
          "Invalid ISR "
              + isr
              + " for replica set "
              + set.id()
              + ": its replicas are "
              + set.replicas()
              + " and its leader is "
              + set.leader());
    }
  }

  private static void checkIsEligible(
      MetadataImage image, ReplicaSetImage set, InSyncReplica replica) {
    NodeImage node = image.nodes().get(replica.nodeId());
    if (node == null || node.nodeEpoch() != replica.nodeEpoch()) {
      throw new Rejection(
          Errors.INELIGIBLE_REPLICA,
          "Node "
              + replica.nodeId()
              + " is no longer registered with epoch "
              + replica.nodeEpoch());
    }
    if (set.offline().contains(node.id())) {
      throw new Rejection(
          Errors.INELIGIBLE_REPLICA,
          "Node "
              + node.id()
              + " cannot be in the ISR of replica set "
              + set.id()
              + " because its replicas are offline");
    }
    if (!set.isr().contains(node.id()) && !image.canLead(node.id())) {
      throw new Rejection(
          Errors.INELIGIBLE_REPLICA,
          "Node "
              + node.id()
              + (node.fenced() ? " is fenced" : " is shutting down")
              + " and cannot join the ISR of replica set "
              + set.id());
    }
  }
}
