package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ReportOffline;
import io.milena.metadata.command.MetadataCommand.ReportUsable;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles replicas that go offline on a running node, for example after a disk failure (KIP-112).
 * Unlike in KIP-858, the node reports partitions, and the controller does not track the directory
 * of each replica.
 *
 * <p>The affected partitions are detached, so that the node can keep leading the other partitions
 * of their sets. They are merged back after the node has restarted or repaired its logs, and has
 * caught up.
 */
final class OfflineRules {

  private OfflineRules() {}

  static Decision<MetadataReply.Done> report(
      MetadataImage image, ReportOffline command, DecisionContext context) {
    return change(
        image,
        command.nodeId(),
        command.nodeEpoch(),
        affectedPartitions(image, command.nodeId(), command.partitions(), false),
        context,
        command.recordsLost() ? Leadership::withCorruptReplica : Leadership::withOffline);
  }

  static Decision<MetadataReply.Done> reportUsable(
      MetadataImage image, ReportUsable command, DecisionContext context) {
    return change(
        image,
        command.nodeId(),
        command.nodeEpoch(),
        affectedPartitions(image, command.nodeId(), command.partitions(), true),
        context,
        Leadership::withUsableAgain);
  }

  /** Detaches the partitions from those sets that have others, and a replica outside the ISR. */
  static Decision<MetadataReply.Done> detach(
      MetadataImage image, MetadataCommand.DetachPartitions command) {
    Draft draft = new Draft(image);
    try {
      NodeImage _ = NodeRules.registered(image, command.nodeId(), command.nodeEpoch());
    } catch (Rejection e) {
      return draft.decided(new MetadataReply.Done(e.error(), e.reason()));
    }
    DetachedSets.bySet(image, command.partitions(), set -> !set.isr().containsAll(set.replicas()))
        .forEach((setId, members) -> {
          ReplicaSetImage set = LeadershipRules.existing(image, setId);
          if (!DetachedSets.isWhole(image, set, members)) {
            DetachedSets.split(draft, set, members);
          }
        });
    return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
  }

  /** A state transition of a replica set; see {@link Leadership}. */
  @FunctionalInterface
  private interface Change {
    ReplicaSetImage of(ReplicaSetImage set, int node, int minIsr, IntPredicate canLead);
  }

  private static Decision<MetadataReply.Done> change(
      MetadataImage image,
      int nodeId,
      long nodeEpoch,
      Map<Integer, Map<Uuid, List<Integer>>> membersBySet,
      DecisionContext context,
      Change change) {
    Draft draft = new Draft(image);
    try {
      NodeImage _ = NodeRules.registered(image, nodeId, nodeEpoch);
    } catch (Rejection e) {
      return draft.decided(new MetadataReply.Done(e.error(), e.reason()));
    }
    List<Integer> affected = new ArrayList<>();
    membersBySet.forEach((setId, members) -> {
      ReplicaSetImage set = Objects.requireNonNull(image.replicaSets().get(setId));
      boolean isWhole = DetachedSets.isWhole(image, set, members);
      affected.add(
          set.detached() && isWhole ? setId : DetachedSets.split(draft, set, members).id());
    });
    if (!affected.isEmpty()) {
      Map<Integer, Integer> minIsr = ReplicaSets.minIsrBySet(draft.image(), context.nodeConfig());
      for (int setId : affected) {
        ReplicaSetImage set = Objects.requireNonNull(draft.image().replicaSets().get(setId));
        draft.add(
            new MetadataRecord.ReplicaSetChanged(
                change.of(
                    set,
                    nodeId,
                    minIsr.getOrDefault(setId, 1),
                    node -> draft.image().canLead(node))));
      }
    }
    return draft.decided(new MetadataReply.Done(Errors.NONE, ""));
  }

  /**
   * Returns the reported partitions whose state changes, grouped by replica set.
   *
   * @param offline true to select the partitions that are currently offline on the node, false to
   *     select the others
   */
  private static Map<Integer, Map<Uuid, List<Integer>>> affectedPartitions(
      MetadataImage image, int nodeId, List<TopicPartitions> partitions, boolean offline) {
    return DetachedSets.bySet(
        image,
        partitions,
        set -> set.replicas().contains(nodeId) && set.offline().contains(nodeId) == offline);
  }
}
