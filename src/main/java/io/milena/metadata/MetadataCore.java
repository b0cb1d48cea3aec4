package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataReplay;
import org.apache.kafka.common.protocol.Errors;

/**
 * Decides metadata commands, as a pure function of the image, the command and the context. An image
 * changes only by replaying records; see {@link MetadataReplay}.
 */
public final class MetadataCore {

  private MetadataCore() {}

  /**
   * Returns the quorum leader's decision on a command.
   *
   * @param image the image with every record that the leader has appended, committed or not, so
   *     that decisions are serialized
   * @throws IllegalStateException if the decision would violate an invariant of a replica set
   */
  public static Decision<? extends MetadataReply> decide(
      MetadataImage image, MetadataCommand<?> command, DecisionContext context) {
    DecisionContext effective = context.withBrokerDefaults(image);
    Decision<? extends MetadataReply> decision = decideCommand(image, command, effective);
    if (!decision.records().isEmpty() || command instanceof MetadataCommand.CompleteHandovers) {
      decision = ReplicaSetReconciler.of(decision, effective);
    }
    ReplicaSetInvariants.check(decision);
    return decision;
  }

  private static Decision<? extends MetadataReply> decideCommand(
      MetadataImage image, MetadataCommand<?> command, DecisionContext context) {
    return switch (command) {
      case MetadataCommand.RegisterNode register -> NodeRules.register(image, register, context);
      case MetadataCommand.RenameCluster rename -> NodeRules.renameCluster(image, rename);
      case MetadataCommand.UnfenceNode unfence -> NodeRules.unfence(image, unfence, context);
      case MetadataCommand.BeginShutdown begin -> NodeRules.beginShutdown(image, begin, context);
      case MetadataCommand.FenceNode fence -> NodeRules.fence(image, fence, context);
      case MetadataCommand.UnregisterNode unregister ->
          NodeRules.unregister(image, unregister, context);
      case MetadataCommand.ChangeVoter change -> NodeRules.checkVoter(image, change);
      case MetadataCommand.UpdateFeatures update -> FeatureRules.update(image, update, context);
      case MetadataCommand.ClaimLeadership claim -> LeadershipRules.claim(image, claim, context);
      case MetadataCommand.ResignLeadership resign ->
          LeadershipRules.resign(image, resign, context);
      case MetadataCommand.CompleteHandovers _ ->
          new Draft(image).decided(new MetadataReply.Done(Errors.NONE, ""));
      case MetadataCommand.PlaceLeader place -> LeadershipRules.place(image, place);
      case MetadataCommand.ChangeInSyncReplicas change -> IsrRules.change(image, change, context);
      case MetadataCommand.LeaveInSync leave -> NodeRules.leaveInSync(image, leave, context);
      case MetadataCommand.ReportOffline report -> OfflineRules.report(image, report, context);
      case MetadataCommand.ReportUsable report -> OfflineRules.reportUsable(image, report, context);
      case MetadataCommand.DetachPartitions detach -> OfflineRules.detach(image, detach);
      case MetadataCommand.DisputeLeader dispute -> RecoveryRules.dispute(image, dispute);
      case MetadataCommand.ElectComparedLeaders elect -> RecoveryRules.elect(image, elect, context);
      case MetadataCommand.ReportVerified report -> ReassignmentRules.reportVerified(image, report);
      case MetadataCommand.ElectLeaders elect ->
          ElectionRules.elect(image, elect, context.handovers());
      case MetadataCommand.AlterReassignments alter -> BalanceRules.reassignManually(image, alter);
      case MetadataCommand.MoveReplicas move -> BalanceRules.move(image, move);
      case MetadataCommand.GrowReplicas grow -> GrowingTopics.grow(image, grow);
      case MetadataCommand.ChangeNodeMode change -> BalanceRules.changeMode(image, change, context);
      case MetadataCommand.StartRebalance start -> BalanceRules.startRebalance(image, start);
      case MetadataCommand.PauseRebalance pause -> BalanceRules.pauseRebalance(image, pause);
      case MetadataCommand.EndRebalance end -> BalanceRules.endRebalance(image, end);
      case MetadataCommand.AllocateProducerIds allocate ->
          NodeRules.allocateProducerIds(image, allocate);
      case MetadataCommand.CreateTopics create -> TopicRules.create(image, create, context);
      case MetadataCommand.CreatePartitions more ->
          TopicRules.createPartitions(image, more, context);
      case MetadataCommand.ChangeTier tier -> TierRules.decide(image, tier.change(), context);
      case MetadataCommand.DeleteTopics delete -> TopicRules.delete(image, delete, context);
      case MetadataCommand.AlterConfigs alter -> ConfigRules.alter(image, alter, context);
      case MetadataCommand.PutLink put -> LinkRules.put(image, put, context);
      case MetadataCommand.ResealLink reseal -> LinkRules.reseal(image, reseal);
      case MetadataCommand.DeleteLink delete -> LinkRules.delete(image, delete, context);
      case MetadataCommand.CreateMirror create -> LinkRules.createMirror(image, create, context);
      case MetadataCommand.ChangeMirrors change -> LinkRules.change(image, change);
      case MetadataCommand.RecordCopiedOffsets copied -> LinkRules.recordOffsets(image, copied);
      case MetadataCommand.RecordSourceAcls seen -> LinkRules.recordAcls(image, seen);
      case MetadataCommand.RaiseLeaderEpoch raise -> LinkRules.raiseEpoch(image, raise);
      case MetadataCommand.CreateAcls create -> SecurityRules.createAcls(image, create);
      case MetadataCommand.DeleteAcls delete -> SecurityRules.deleteAcls(image, delete);
      case MetadataCommand.AlterScramCredentials alter -> SecurityRules.alterUsers(image, alter);
      case MetadataCommand.AlterClientQuotas alter -> QuotaRules.alter(image, alter);
      case MetadataCommand.CreateDelegationToken create -> SecurityRules.createToken(image, create);
      case MetadataCommand.ChangeDelegationToken change -> SecurityRules.changeToken(image, change);
    };
  }
}
