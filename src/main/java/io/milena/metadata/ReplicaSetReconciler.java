package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand.AlterReassignments;
import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.placement.InternalTopicReplicas;
import java.util.List;

/**
 * Adds the follow-up changes that any decision may enable for the replica sets. It elects restarted
 * replicas that need no comparison and unclean leaders where the topic allows it, completes
 * reassignments, merges sets that no longer differ, adds missing replicas to internal topics, and
 * moves leaders off nodes in maintenance. These changes are committed as part of the same decision,
 * unless they need a leader to be drained first.
 */
final class ReplicaSetReconciler {

  private ReplicaSetReconciler() {}

  static <R extends MetadataReply> Decision<R> of(Decision<R> decision, DecisionContext context) {
    Draft draft = new Draft(decision);
    RecoveryRules.electWithoutComparison(draft, context.nodeConfig());
    ElectionRules.electUncleanWhereEnabled(draft, context.nodeConfig());
    DetachedSets.review(draft, context);
    GrowingTopics.review(draft, context.nodeConfig());
    List<Reassignment> missing = InternalTopicReplicas.missing(draft.image(), context.nodeConfig());
    if (!missing.isEmpty()) {
      ReassignmentRules.alter(draft.image(), new AlterReassignments(missing, true), false)
          .records()
          .forEach(draft::add);
    }
    if (BalanceRules.transferLeaders(draft, context.handovers())) {
      DetachedSets.review(draft, context); // Sets with the same leader can merge.
    }
    return draft.decided(decision.reply());
  }
}
