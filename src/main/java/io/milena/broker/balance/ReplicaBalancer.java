package io.milena.broker.balance;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.common.Durations;
import io.milena.metadata.balance.BalancePlanner;
import io.milena.metadata.balance.ClusterUsage;
import io.milena.metadata.balance.GrowthStep;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.BalanceImage;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.ReplicaGrowth;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the rounds of the {@link BalancePlanner} and each {@link GrowthStep}, and submits their
 * moves. Every node has this actor, but only the live node with the lowest ID plans. The goals are
 * in the metadata, so the next node continues after a failover. If two nodes briefly both plan, the
 * quorum rejects the stale moves.
 */
final class ReplicaBalancer extends AbstractOnMessageBehavior<ReplicaBalancer.Command> {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaBalancer.class);

  /** The shortest pause between two rounds, however many moves start and end. */
  private static final long ACTIVE_PAUSE_MS = 1_000;

  /** A pause is at least this many times as long as the planning before it. */
  private static final int PAUSE_FACTOR = 5;

  /** Without other work, the disks are checked once in this many intervals. */
  static final int DISK_CHECK_INTERVALS = 3;

  /** The remaining bytes are estimated once in this many intervals, which takes a whole plan. */
  private static final int FORECAST_INTERVALS = 3;

  sealed interface Command {}

  private enum Internal implements Command {
    CHECK
  }

  /** The usage for a round, or null if the disks need no attention and there is no other work. */
  private record Collected(@Nullable ClusterUsage usage) implements Command {}

  private record RoundEnded(long pauseMs, @Nullable Throwable failure) implements Command {}

  private final BalanceContext node;
  private final TimerScheduler<Command> timers;
  private final long intervalMs;
  private boolean isInRound;
  private boolean isCheckDue;
  private long nextDiskCheckMs;
  private long remainingBytes;
  private long nextForecastMs = Long.MIN_VALUE;
  private long earliestCheckMs = Long.MIN_VALUE;
  private Set<String> loggedBlockers = Set.of();

  static Behavior<Command> create(BalanceContext node, Duration interval) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new ReplicaBalancer(context, timers, node, interval)));
  }

  private ReplicaBalancer(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      BalanceContext node,
      Duration interval) {
    super(context);
    this.node = node;
    this.timers = timers;
    this.intervalMs = interval.toMillis();
    this.nextDiskCheckMs = node.nowMs() + DISK_CHECK_INTERVALS * intervalMs;
    node.metadata().subscribe(new Trigger(node, context.getSelf()));
    checkIn(intervalMs);
  }

  /** Requests a check when a node or a goal changes, and when a move ends or fails. */
  private static final class Trigger implements MetadataService.MetadataListener {
    private final BalanceContext node;
    private final ActorRef<Command> balancer;
    private BalanceImage balance = BalanceImage.EMPTY;
    private Set<Integer> copyingSets = Set.of();

    Trigger(BalanceContext node, ActorRef<Command> balancer) {
      this.node = node;
      this.balancer = balancer;
    }

    @Override
    public void onImage(MetadataDelta delta, MetadataImage image) {
      node.observer().onImage(image, node.nowMs());
      Set<Integer> copying =
          image.replicaSets().values().stream()
              .filter(set ->
                  set.isReassigning() && Collections.disjoint(set.addingReplicas(), set.offline()))
              .map(ReplicaSetImage::id)
              .collect(Collectors.toSet());
      if (!delta.nodes().isEmpty()
          || image.balance().rebalanceRequests() != balance.rebalanceRequests()
          || !image.balance().modes().equals(balance.modes())
          || !copying.containsAll(copyingSets)) {
        balancer.tell(Internal.CHECK);
      }
      balance = image.balance();
      copyingSets = copying;
    }
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case Internal.CHECK -> check();
      case Collected(ClusterUsage usage) -> endRoundAfter(() -> plan(usage));
      case RoundEnded ended -> onRoundEnded(ended);
    }
    return this;
  }

  private void checkIn(long delayMs) {
    timers.startSingleTimer(Internal.CHECK, Durations.ofMillis(delayMs));
  }

  private void check() {
    isCheckDue = isInRound;
    if (isInRound) {
      return;
    }
    long nowMs = node.nowMs();
    if (nowMs < earliestCheckMs) {
      checkIn(earliestCheckMs - nowMs);
      return;
    }
    MetadataImage image = node.metadata().image();
    // Every node observes, so that down times survive a failover.
    BalancePlanner.Goals goals = node.goals(image);
    checkIn(intervalMs);
    if (!isPlanner(image)) {
      node.metrics().set(BalanceMetrics.NONE);
      return;
    }
    unregisterDecommissioned(image);
    if (hasWork(image, goals)) {
      startRound(node.usage().collect(image, true, Collected::new));
      return;
    }
    remainingBytes = 0;
    node.metrics().set(new BalanceMetrics(0, 0, false, 0, goals.outages().failing().size()));
    if (nowMs >= nextDiskCheckMs && image.nodes().size() > 1 && node.policy(image).isAutomatic()) {
      nextDiskCheckMs = nowMs + DISK_CHECK_INTERVALS * intervalMs;
      startRound(checkDisks(image));
    }
  }

  private boolean isPlanner(MetadataImage image) {
    return image.nodes().keySet().stream()
        .filter(image::canLead)
        .min(Integer::compare)
        .equals(Optional.of(node.nodeId()));
  }

  private boolean hasWork(MetadataImage image, BalancePlanner.Goals goals) {
    return goals.rebalance()
        || goals.leaving().stream().anyMatch(image::hasReplicasOn)
        || image.replicaSets().values().stream().anyMatch(ReplicaSetImage::isReassigning)
        || !new ReplicaGrowth(image, node.defaultReplicationFactor(image))
            .lackingOfGrowingTopics()
            .isEmpty();
  }

  /** Collects the sizes of the replicas only if some disk is above the limit. */
  private CompletionStage<Collected> checkDisks(MetadataImage image) {
    int limit = node.policy(image).diskMaxPercent();
    return node.usage()
        .collect(image, false, disks -> disks.isAnyNodeAbove(limit))
        .thenCompose(isAbove ->
            isAbove
                ? node.usage().collect(image, true, Collected::new)
                : CompletableFuture.completedStage(new Collected(null)));
  }

  private void startRound(CompletionStage<Collected> collected) {
    isInRound = true;
    timers.cancel(Internal.CHECK);
    getContext()
        .pipeToSelf(
            collected,
            (usage, failure) -> usage == null ? new RoundEnded(intervalMs, failure) : usage);
  }

  /** Ends the round when a stage completes with the pause before the next one. */
  private void endRoundAfter(Supplier<CompletionStage<Long>> step) {
    getContext()
        .pipeToSelf(
            CompletableFuture.completedStage(step).thenCompose(Supplier::get),
            (pauseMs, failure) -> new RoundEnded(pauseMs == null ? intervalMs : pauseMs, failure));
  }

  private void onRoundEnded(RoundEnded ended) {
    if (ended.failure() != null) {
      // A timeout is routine while the metadata quorum elects a leader.
      LOG.atLevel(
              Errors.forException(ended.failure()) == Errors.REQUEST_TIMED_OUT
                  ? Level.DEBUG
                  : Level.ERROR)
          .setCause(ended.failure())
          .log("A round of replica balancing failed and will be repeated");
    }
    isInRound = false;
    checkIn(isCheckDue ? Math.min(ACTIVE_PAUSE_MS, ended.pauseMs()) : ended.pauseMs());
  }

  private CompletionStage<Long> plan(@Nullable ClusterUsage usage) {
    if (usage == null) {
      return CompletableFuture.completedStage(intervalMs);
    }
    long startMs = node.nowMs();
    MetadataImage image = usage.image();
    BalancePlanner.Goals goals = node.goals(image);
    BalancePlanner.Round round = BalancePlanner.next(usage, node.policy(image), goals);
    Optional<String> stall = node.observer().stall(round.runningBySet(), node.nowMs());
    GrowthStep growth =
        GrowthStep.plan(usage, node.policy(image), goals, node.defaultReplicationFactor(image));
    logBlockers(round, Stream.concat(stall.stream(), growth.blocker().stream()).toList());
    publishMetrics(usage, goals, round, stall.isPresent());
    long activePauseMs =
        Math.max(Math.min(intervalMs, ACTIVE_PAUSE_MS), PAUSE_FACTOR * (node.nowMs() - startMs));
    earliestCheckMs = node.nowMs() + activePauseMs;
    if (!growth.moves().isEmpty()) {
      // The other moves were planned without these, and wait for the next round.
      return pauseAfter(growth.moves(), node.grow(growth.moves()), activePauseMs);
    }
    if (!round.moves().isEmpty()) {
      nextDiskCheckMs = startMs; // The moves may not be enough for a disk that is filling up.
      return pauseAfter(round.moves(), node.move(round.moves()), activePauseMs);
    }
    if (round.conclusion().isPresent()) {
      MetadataCommand<MetadataReply.Done> conclusion = round.conclusion().get();
      if (conclusion instanceof MetadataCommand.PauseRebalance pause) {
        LOG.warn(
            "The rebalance is paused until one of nodes {} is available", pause.awaitedNodes());
      } else {
        LOG.info("The rebalance has finished");
      }
      return node.metadata().submit(conclusion).thenApply(_ -> intervalMs);
    }
    // The end of a move triggers the next round, so a slow or stuck move needs no faster polling.
    return CompletableFuture.completedStage(intervalMs);
  }

  private void publishMetrics(
      ClusterUsage usage,
      BalancePlanner.Goals goals,
      BalancePlanner.Round round,
      boolean isStalled) {
    if (round.moves().isEmpty() && round.moving() == 0) {
      remainingBytes = 0;
    } else if (node.nowMs() >= nextForecastMs) {
      nextForecastMs = node.nowMs() + FORECAST_INTERVALS * intervalMs;
      remainingBytes =
          BalancePlanner.forecast(usage, node.policy(usage.image()), goals, Set.of())
              .status()
              .bytesLeft();
    }
    node.metrics()
        .set(
            new BalanceMetrics(
                round.moving(),
                remainingBytes,
                isStalled,
                round.blockedNodes().size(),
                goals.outages().failing().size()));
  }

  /** Logs the moves that have started, and returns the pause before the next round. */
  private CompletionStage<Long> pauseAfter(
      List<MetadataCommand.ReplicaMove> moves,
      CompletionStage<List<MetadataReply.ItemResult<TopicPartition>>> submitted,
      long activePauseMs) {
    return submitted.thenApply(failures -> {
      Set<TopicPartition> rejected = new HashSet<>();
      for (MetadataReply.ItemResult<TopicPartition> failure : failures) {
        rejected.add(failure.key());
        LOG.debug("The move of {} was rejected: {}", failure.key(), failure.message());
      }
      moves.stream()
          .filter(move -> !rejected.contains(move.partition()))
          .collect(Collectors.groupingBy(move -> List.of(move.from(), move.to())))
          .values()
          .forEach(ReplicaBalancer::logBatch);
      return rejected.size() < moves.size() ? activePauseMs : intervalMs;
    });
  }

  private static void logBatch(List<MetadataCommand.ReplicaMove> batch) {
    MetadataCommand.ReplicaMove first = batch.getFirst();
    if (first.to().isEmpty()) {
      LOG.warn(
          "Cancelled the move of {} partition(s), such as {}, because their new replica is"
              + " unavailable",
          batch.size(),
          first.partition());
    } else {
      LOG.info(
          "Moving {} partition(s), such as {}, from nodes {} to nodes {}",
          batch.size(),
          first.partition(),
          first.from(),
          first.to());
    }
  }

  /** Logs each blocker once, when it appears. */
  private void logBlockers(BalancePlanner.Round round, List<String> warnings) {
    Set<String> blockers = new LinkedHashSet<>(round.blockers());
    blockers.stream().filter(each -> !loggedBlockers.contains(each)).forEach(LOG::info);
    warnings.stream().filter(each -> !loggedBlockers.contains(each)).forEach(LOG::warn);
    blockers.addAll(warnings);
    loggedBlockers = blockers;
  }

  /** Unregisters the decommissioned nodes that have no replicas left and are not running. */
  private void unregisterDecommissioned(MetadataImage image) {
    for (NodeImage each : image.nodes().values()) {
      if (each.fenced()
          && image.balance().isDecommissioning(each.id())
          && !image.hasReplicasOn(each.id())) {
        var _ =
            node.metadata()
                .submit(new MetadataCommand.UnregisterNode(each.id(), false))
                .thenAccept(reply -> {
                  if (reply.error() == Errors.NONE) {
                    LOG.info("Node {} has been decommissioned", each.id());
                  }
                });
      }
    }
  }
}
