package io.milena.node;

import io.milena.cluster.MetadataMember;
import io.milena.cluster.OtherNodes;
import io.milena.cluster.ShutdownIsrCheck;
import io.milena.common.Clock;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.placement.LeaderPlacement;
import io.milena.node.joining.ClusterSystem;
import io.milena.replication.actor.SuccessorWait;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs a controlled shutdown: hands this node's leaderships over to other nodes, and leaves the
 * cluster. This happens before the listeners close, because the other nodes would treat that as a
 * crash, and because this node can still redirect clients in the meantime.
 *
 * <p>These steps only benefit the nodes that keep running. If all other nodes are down or stopping,
 * nothing is handed over. If that becomes true during the shutdown, it stops waiting. Only the
 * {@link SuccessorWait} always runs, because it protects acknowledged records.
 */
final class ControlledShutdown {

  private static final Logger LOG = LoggerFactory.getLogger(ControlledShutdown.class);
  private static final Clock CLOCK = Clock.system();

  /**
   * The timeout for all steps together, except the wait for successors. The other nodes recover
   * from anything unfinished as they would from a crash.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  /**
   * How long other replicas get to join the ISR. That is only enough for a replica with little lag.
   */
  private static final Duration ISR_TIMEOUT = Duration.ofSeconds(4);

  /**
   * The pause after partition leadership has moved. The remaining steps also load the other nodes,
   * which on a busy machine would delay clients that are switching to their new leaders. With this
   * pause, the longest wait for an acknowledgement while the metadata leader stops fell from 0.27
   * to 0.17 s (medians).
   */
  private static final Duration CLIENT_SWITCH_DELAY = Duration.ofMillis(500);

  /**
   * If there has been no contact with a metadata leader for this long, the shutdown does not wait
   * for one.
   */
  private static final Duration NO_LEADER_TIMEOUT = Duration.ofSeconds(2);

  private final int nodeId;
  private final Services services;
  private final ClusterSystem cluster;
  private final ShutdownIsrCheck isrCheck;
  private long deadlineNanos = CLOCK.monotonicNanos() + TIMEOUT.toNanos();
  private final CompletableFuture<?> noOtherNodes;

  /** Starts the timeout of the shutdown. */
  ControlledShutdown(
      int nodeId,
      Services services,
      ClusterSystem cluster,
      OtherNodes others,
      ShutdownIsrCheck isrCheck) {
    this.nodeId = nodeId;
    this.services = services;
    this.cluster = cluster;
    this.isrCheck = isrCheck;
    this.noOtherNodes = others.whenNoneRemains().toCompletableFuture();
  }

  /** Performs the shutdown steps, unless no other node remains. */
  void leave() {
    MetadataMember metadata = services.member();
    if (!noOtherNodes.isDone() && metadata.isDisconnectedFor(NO_LEADER_TIMEOUT)) {
      LOG.warn(
          "The metadata quorum has no leader, so this node stops without a controlled shutdown");
      awaitSuccessors();
      return;
    }
    step("Waiting for other replicas to be in sync", ISR_TIMEOUT, isrCheck::whenReady);
    boolean isLeading = isLeading(metadata.service().image());
    handOverPartitions();
    awaitSuccessors();
    if (hasSuccessor(metadata.service().image())) {
      handOverPartitions();
    }
    if (isLeading) {
      step(
          "Waiting for clients to switch to the new leaders",
          ControlledShutdown::awaitClientSwitch);
    }
    step("Handing over the metadata leadership", metadata::resign);
    step("Handing over replica sets", () -> cluster.handOver(TIMEOUT));
    step("Leaving the cluster", cluster::leave);
  }

  private void handOverPartitions() {
    var command = new MetadataCommand.BeginShutdown(nodeId, services.registration().nodeEpoch());
    step("Handing over partition leadership", () -> services.member().service().submit(command));
  }

  private void awaitSuccessors() {
    LOG.debug("Waiting for successors to catch up");
    long startNanos = CLOCK.monotonicNanos();
    SuccessorWait wait =
        new SuccessorWait(
            nodeId,
            services.registration().nodeEpoch(),
            services.replicas().drains(),
            services.member().service(),
            noOtherNodes::isDone,
            CLOCK);
    try {
      wait.start().toCompletableFuture().get();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException failure) {
      LOG.warn("Waiting for successors to catch up failed", failure.getCause());
    }
    deadlineNanos += CLOCK.monotonicNanos() - startNanos;
  }

  private boolean hasSuccessor(MetadataImage image) {
    return image.replicaSets().values().stream()
        .anyMatch(set ->
            set.leader() == nodeId
                && LeaderPlacement.successor(image, set.id(), nodeId).isPresent());
  }

  private boolean isLeading(MetadataImage image) {
    return image.replicaSets().values().stream().anyMatch(set -> set.leader() == nodeId);
  }

  private static CompletionStage<?> awaitClientSwitch() {
    return CLOCK.completeOnTimeout(new CompletableFuture<Void>(), null, CLIENT_SWITCH_DELAY);
  }

  private void step(String description, Supplier<CompletionStage<?>> begin) {
    step(description, TIMEOUT, begin);
  }

  private void step(String description, Duration max, Supplier<CompletionStage<?>> begin) {
    LOG.debug("{}", description);
    long startNanos = CLOCK.monotonicNanos();
    long leftNanos = Math.min(deadlineNanos - startNanos, max.toNanos());
    if (noOtherNodes.isDone() || leftNanos <= 0) {
      return;
    }
    try {
      CompletableFuture.anyOf(begin.get().toCompletableFuture(), noOtherNodes)
          .get(leftNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException late) {
      LOG.warn(
          "{} did not finish within {} ms; continuing the shutdown",
          description,
          (CLOCK.monotonicNanos() - startNanos) / 1_000_000);
    } catch (ExecutionException failure) {
      LOG.warn("{} failed: {}", description, String.valueOf(failure.getCause()));
    }
  }
}
