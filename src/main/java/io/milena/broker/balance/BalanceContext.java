package io.milena.broker.balance;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.milena.broker.NodeIdentity;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.metadata.SafeDefaults;
import io.milena.metadata.balance.BalanceObserver;
import io.milena.metadata.balance.BalancePlanner;
import io.milena.metadata.balance.BalancePolicy;
import io.milena.metadata.balance.Outages;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.replication.actor.Supervision;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * The services of a node that replica balancing uses.
 *
 * @param voters returns the voters of the metadata quorum
 * @param metrics the figures that the balancer of this node last published
 */
public record BalanceContext(
    NodeIdentity identity,
    MetadataService metadata,
    UsageSource usage,
    Supplier<CompletionStage<Set<Integer>>> voters,
    BalanceObserver observer,
    AtomicReference<BalanceMetrics> metrics,
    Clock clock) {

  /** The maximum number of moves in a command, which must fit into one message between nodes. */
  private static final int COMMAND_MOVES_MAX = 5_000;

  /**
   * Starts the actor that moves replicas.
   *
   * @param interval the time between two checks while nothing is moving
   */
  public void startBalancer(ActorSystem<?> system, Duration interval, TaskFailures failures) {
    // Planning for a million partitions occupies a thread for about a second.
    var _ =
        system.systemActorOf(
            Supervision.resuming(
                ReplicaBalancer.Command.class,
                ReplicaBalancer.create(this, interval),
                "Replica balancing",
                failures),
            "replica-balancer",
            DispatcherSelector.blocking());
  }

  /**
   * Submits moves in as many commands as necessary, and returns the results of those that failed.
   */
  CompletionStage<List<MetadataReply.ItemResult<TopicPartition>>> move(
      List<MetadataCommand.ReplicaMove> moves) {
    if (moves.isEmpty()) {
      return CompletableFuture.completedStage(List.of());
    }
    int end = Math.min(moves.size(), COMMAND_MOVES_MAX);
    return metadata
        .submit(new MetadataCommand.MoveReplicas(List.copyOf(moves.subList(0, end))))
        .thenCompose(reply ->
            move(moves.subList(end, moves.size()))
                .thenApply(later ->
                    Stream.concat(
                            reply.results().stream().filter(result -> !result.isDone()),
                            later.stream())
                        .toList()));
  }

  /** Submits a step of growing topics, and returns the results of the moves that failed. */
  CompletionStage<List<MetadataReply.ItemResult<TopicPartition>>> grow(
      List<MetadataCommand.ReplicaMove> moves) {
    return metadata
        .submit(new MetadataCommand.GrowReplicas(moves))
        .thenApply(reply -> reply.results().stream().filter(result -> !result.isDone()).toList());
  }

  int defaultReplicationFactor(MetadataImage image) {
    return SafeDefaults.replicationFactor(image, identity.staticConfig());
  }

  int nodeId() {
    return identity.nodeId();
  }

  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos());
  }

  BalancePolicy policy(MetadataImage image) {
    return BalancePolicy.of(image, identity.staticConfig());
  }

  BalancePlanner.Goals goals(MetadataImage image) {
    return BalancePlanner.Goals.of(image, policy(image), outages(image));
  }

  Outages outages(MetadataImage image) {
    return observer.outages(image, nowMs());
  }
}
