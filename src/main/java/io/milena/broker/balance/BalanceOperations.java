package io.milena.broker.balance;

import io.milena.broker.AuditLog;
import io.milena.metadata.Decision;
import io.milena.metadata.DecisionContext;
import io.milena.metadata.MetadataCore;
import io.milena.metadata.balance.BalancePlanner;
import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.balance.ClusterUsage;
import io.milena.metadata.balance.ReplicationFactorChange;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeMode;
import io.milena.network.handler.Caller;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/**
 * The balancing operations that the CLI and HTTP offer. Reading requires DESCRIBE on the cluster,
 * and every change requires ALTER, as reassignments do. A rejection is an {@link ApiException},
 * which is thrown or fails the stage. This class is thread-safe.
 */
public final class BalanceOperations {

  /** The maximum number of concurrent forecasts, each of which reads all partitions. */
  private static final int FORECASTS_MAX = 8;

  private final BalanceContext node;
  private final Semaphore forecasts = new Semaphore(FORECASTS_MAX);

  public BalanceOperations(BalanceContext node) {
    this.node = node;
  }

  Map<Integer, NodeMode> modes(Caller caller) {
    caller.requireOnCluster(AclOperation.DESCRIBE);
    return node.metadata().image().balance().modes();
  }

  /** Returns the metrics without querying any node. The caller must authorize the request. */
  public BalanceMetrics metrics() {
    return Objects.requireNonNull(node.metrics().get());
  }

  /** Returns the progress of the current work. */
  public CompletionStage<BalanceStatus> status(Caller caller) {
    caller.requireOnCluster(AclOperation.DESCRIBE);
    MetadataImage image = image();
    return forecast(image, node.goals(image)).thenApply(this::withStall);
  }

  /**
   * Returns what a rebalance would move, without changing anything.
   *
   * @param includesManual whether manually placed partitions would move too
   */
  public CompletionStage<BalanceStatus> previewRebalance(Caller caller, boolean includesManual) {
    caller.requireOnCluster(AclOperation.DESCRIBE);
    MetadataImage image = decide(image(), new MetadataCommand.StartRebalance(includesManual));
    boolean isRunning = node.goals(image()).rebalance();
    return forecast(image, node.goals(image))
        .thenApply(forecast -> forecast.status().with(isRunning, List.of()));
  }

  /** Starts a rebalance. See {@link MetadataCommand.StartRebalance}. */
  public CompletionStage<Void> rebalance(Caller caller, boolean includesManual) {
    caller.requireOnCluster(AclOperation.ALTER);
    return submit(
        caller,
        new MetadataCommand.StartRebalance(includesManual),
        includesManual
            ? "started a rebalance that includes manually placed partitions"
            : "started a rebalance");
  }

  /** Ends the rebalance after the batches in progress. */
  public CompletionStage<Void> cancelRebalance(Caller caller) {
    caller.requireOnCluster(AclOperation.ALTER);
    return submit(
        caller,
        new MetadataCommand.EndRebalance(MetadataCommand.EndRebalance.ANY),
        "cancelled the rebalance");
  }

  /** Sets the mode of a node. Decommissioning is also rejected if the replicas fit nowhere. */
  public CompletionStage<Void> changeMode(Caller caller, int nodeId, NodeMode mode) {
    caller.requireOnCluster(AclOperation.ALTER);
    MetadataImage before = image();
    MetadataCommand.ChangeNodeMode command = new MetadataCommand.ChangeNodeMode(nodeId, mode);
    CompletionStage<?> checked =
        mode == NodeMode.DECOMMISSIONING && !before.balance().isDecommissioning(nodeId)
            ? requireCapacity(decide(before, command), nodeId)
            : CompletableFuture.completedStage(null);
    return checked.thenCompose(
        _ -> submit(caller, command, "set the mode of node " + nodeId + " to " + mode));
  }

  private CompletionStage<?> requireCapacity(MetadataImage image, int nodeId) {
    return forecast(
            image,
            BalancePlanner.Goals.withoutRebalance(image, node.policy(image), node.outages(image)))
        .thenAccept(forecast -> {
          String lack = forecast.lackOfCapacity().get(nodeId);
          if (lack != null) {
            throw Errors.INVALID_REQUEST.exception(lack);
          }
        });
  }

  /** Starts the reassignments that give a topic another replication factor. */
  public CompletionStage<Void> changeReplicationFactor(Caller caller, String topic, int factor) {
    caller.requireOnCluster(AclOperation.ALTER);
    return withUsage(
            image(),
            usage ->
                ReplicationFactorChange.plan(usage, node.identity().staticConfig(), topic, factor))
        .thenCompose(moves ->
            node.move(moves)
                .thenAccept(failures -> {
                  if (failures.size() < moves.size()) {
                    AuditLog.changed(
                        caller,
                        "changed the replication factor of topic " + topic + " to " + factor);
                  }
                  requireNone(failures, moves.size());
                }));
  }

  private static void requireNone(
      List<MetadataReply.ItemResult<TopicPartition>> failures, int partitions) {
    if (!failures.isEmpty()) {
      MetadataReply.ItemResult<TopicPartition> first = failures.getFirst();
      throw first
          .error()
          .exception(
              "%d of %d partitions were not changed: %s. Repeat the request to change them"
                  .formatted(failures.size(), partitions, first.message()));
    }
  }

  /** Unregisters a node even if it may have the only copy of records. */
  CompletionStage<Void> unregisterWithDataLoss(Caller caller, int nodeId) {
    caller.requireOnCluster(AclOperation.ALTER);
    return submit(
        caller,
        new MetadataCommand.UnregisterNode(nodeId, true),
        "unregistered node " + nodeId + " by force");
  }

  private MetadataImage image() {
    return node.metadata().image();
  }

  /** Returns the image that a command would lead to, without submitting it. */
  private MetadataImage decide(MetadataImage image, MetadataCommand<MetadataReply.Done> command) {
    Decision<?> decision =
        MetadataCore.decide(
            image, command, new DecisionContext(node.identity().staticConfig(), Uuid::randomUuid));
    check((MetadataReply.Done) decision.reply());
    return decision.image();
  }

  private CompletionStage<Void> submit(
      Caller caller, MetadataCommand<MetadataReply.Done> command, String change) {
    return node.metadata()
        .submit(command)
        .thenAccept(reply -> {
          check(reply);
          AuditLog.changed(caller, change);
        });
  }

  private static void check(MetadataReply.Done reply) {
    if (reply.error() != Errors.NONE) {
      throw reply.error().exception(reply.message());
    }
  }

  private CompletionStage<BalancePlanner.Forecast> forecast(
      MetadataImage image, BalancePlanner.Goals goals) {
    // If this node's quorum member is busy, no node is reported as having lost its vote.
    return node.voters()
        .get()
        .exceptionally(_ -> image.nodes().keySet())
        .thenCompose(voters ->
            withUsage(
                image, usage -> BalancePlanner.forecast(usage, node.policy(image), goals, voters)));
  }

  private <T> CompletionStage<T> withUsage(MetadataImage image, Function<ClusterUsage, T> plan) {
    if (!forecasts.tryAcquire()) {
      throw Errors.THROTTLING_QUOTA_EXCEEDED.exception(
          "Too many balancing requests are in progress: retry the request");
    }
    return node.usage().collect(image, true, plan).whenComplete((_, _) -> forecasts.release());
  }

  private BalanceStatus withStall(BalancePlanner.Forecast forecast) {
    BalanceStatus status = forecast.status();
    return status.with(
        status.rebalancing(),
        node.observer().stall(forecast.runningBySet(), node.nowMs()).stream().toList());
  }
}
