package io.milena.replication.actor.proposals;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataCommand;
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
 * @param uncopied reports partitions that a follower cannot copy
 */
public record LogReports(
    OfflineReports offline,
    OfflineReports corrupt,
    OfflineReports usable,
    OfflineReports uncopied) {

  /** Creates the reports of a node, which are held back until {@link #begin}. */
  public static LogReports create(int nodeId, IsrProposalContext group, Clock clock, Executor io) {
    return new LogReports(
        new OfflineReports(
            (epoch, partitions) -> new ReportOffline(nodeId, epoch, partitions, false),
            group,
            clock,
            io),
        new OfflineReports(
            (epoch, partitions) -> new ReportOffline(nodeId, epoch, partitions, true),
            group,
            clock,
            io),
        new OfflineReports(
            (epoch, partitions) -> new ReportUsable(nodeId, epoch, partitions), group, clock, io),
        new OfflineReports(
            (epoch, partitions) -> new MetadataCommand.DetachPartitions(nodeId, epoch, partitions),
            group,
            clock,
            io));
  }

  /**
   * See {@link OfflineReports#begin}. The result does not wait for reports of recovered replicas.
   */
  public CompletionStage<Void> begin() {
    var _ = usable.begin();
    var _ = uncopied.begin();
    return CompletableFuture.allOf(
        offline.begin().toCompletableFuture(), corrupt.begin().toCompletableFuture());
  }

  /** Stops sending reports. */
  public void stop() {
    offline.stop();
    corrupt.stop();
    usable.stop();
    uncopied.stop();
  }
}
