package io.milena.replication.actor;

import io.milena.metadata.command.MetadataCommand.ReportOffline;
import io.milena.metadata.command.MetadataCommand.ReportUsable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The reports that a node sends to the metadata quorum about its logs.
 *
 * @param offline reports replicas whose logs are unusable
 * @param corrupt reports replicas whose logs are unusable and have lost records
 * @param usable reports replicas of either kind that have recovered
 */
record LogReports(OfflineReports offline, OfflineReports corrupt, OfflineReports usable) {

  static LogReports create(int nodeId, IsrProposalContext group, Executor io) {
    return new LogReports(
        new OfflineReports(
            (epoch, partitions) -> new ReportOffline(nodeId, epoch, partitions, false), group, io),
        new OfflineReports(
            (epoch, partitions) -> new ReportOffline(nodeId, epoch, partitions, true), group, io),
        new OfflineReports(
            (epoch, partitions) -> new ReportUsable(nodeId, epoch, partitions), group, io));
  }

  /**
   * See {@link OfflineReports#begin}. The result does not wait for reports of recovered replicas.
   */
  CompletionStage<Void> begin() {
    var _ = usable.begin();
    return CompletableFuture.allOf(
        offline.begin().toCompletableFuture(), corrupt.begin().toCompletableFuture());
  }

  void stop() {
    offline.stop();
    corrupt.stop();
    usable.stop();
  }
}
