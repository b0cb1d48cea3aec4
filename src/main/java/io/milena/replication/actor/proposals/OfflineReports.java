package io.milena.replication.actor.proposals;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.TopicPartitions;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the metadata quorum which replicas of this node are offline, so that leadership moves
 * elsewhere, or which are usable again after a repair. One request is in flight at a time, and
 * replicas that are added meanwhile are batched into the next. This class is thread-safe.
 */
public final class OfflineReports {

  private static final Logger LOG = LoggerFactory.getLogger(OfflineReports.class);

  /** The delay before a failed report is retried. */
  private static final long RETRY_MS = 500;

  /** Creates the metadata command that reports a list of partitions. */
  @FunctionalInterface
  interface Report {
    MetadataCommand<MetadataReply.Done> of(long nodeEpoch, List<TopicPartitions> partitions);
  }

  private final Report report;
  private final IsrProposalContext context;
  private final Clock clock;
  private final Executor io;

  /**
   * The replicas for the next request, bounded by those of the node. Guarded by this, like the
   * following fields.
   */
  private final Set<ReplicaHandle> waiting = new LinkedHashSet<>();

  private CompletableFuture<Void> allReported = CompletableFuture.completedFuture(null);
  private boolean registered;
  private boolean inFlight;
  private boolean stopped;

  /**
   * Creates a reporter.
   *
   * @param io the executor for responses and retries
   */
  OfflineReports(Report report, IsrProposalContext context, Clock clock, Executor io) {
    this.clock = clock;
    this.report = report;
    this.context = context;
    this.io = io;
  }

  /**
   * Queues a replica for the next report, even if a report of it is in flight. The metadata may
   * have applied that report already, and then a contrary one.
   */
  public synchronized void add(ReplicaHandle replica) {
    if (waiting.add(replica) && allReported.isDone()) {
      allReported = new CompletableFuture<>();
    }
    next();
  }

  /**
   * Starts sending reports. The node must be registered.
   *
   * @return a stage that completes once all replicas are reported, or the node's epoch is stale
   */
  synchronized CompletionStage<Void> begin() {
    registered = true;
    next();
    return allReported;
  }

  synchronized void stop() {
    stopped = true;
  }

  private synchronized void next() {
    if (inFlight || stopped || !registered) {
      return;
    }
    if (waiting.isEmpty()) {
      allReported.complete(null);
      return;
    }
    inFlight = true;
    List<ReplicaHandle> reported = List.copyOf(waiting);
    waiting.clear();
    var _ =
        context
            .metadata()
            .submit(report.of(context.nodeEpoch().getAsLong(), byTopic(reported)))
            .whenCompleteAsync((reply, failure) -> onReply(reported, reply, failure), io);
  }

  private static List<TopicPartitions> byTopic(List<ReplicaHandle> replicas) {
    Map<Uuid, List<Integer>> partitions = new TreeMap<>();
    for (ReplicaHandle replica : replicas) {
      partitions
          .computeIfAbsent(replica.topicId(), _ -> new ArrayList<>())
          .add(replica.partition().partition());
    }
    return partitions.entrySet().stream()
        .map(entry -> new TopicPartitions(entry.getKey(), entry.getValue()))
        .toList();
  }

  private synchronized void onReply(
      List<ReplicaHandle> reported,
      MetadataReply.@Nullable Done reply,
      @Nullable Throwable failure) {
    inFlight = false;
    if (reply != null && reply.error() == Errors.NONE) {
      next();
      return;
    }
    waiting.addAll(reported);
    if (reply != null && reply.error() == Errors.STALE_BROKER_EPOCH) {
      // The node's next incarnation checks its logs itself. A waiting caller's next request fails
      // too.
      stopped = true;
      allReported.complete(null);
      return;
    }
    LOG.info(
        "Failed to report the state of {} replica(s) to the metadata quorum, retrying: {}",
        reported.size(),
        reply == null ? String.valueOf(failure) : reply.message());
    clock.delayed(RETRY_MS, io).execute(this::next);
  }
}
