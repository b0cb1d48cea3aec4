package io.milena.cluster;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.placement.LeaderBalance;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/** The node's handle for the sharded {@link ReplicaSetLeader} entities that run on it. */
public final class ReplicaSetLeaders {

  private final ActorSystem<?> system;
  private final ActorRef<ReplicaSetLeaderStarter.Command> starter;

  private ReplicaSetLeaders(
      ActorSystem<?> system, ActorRef<ReplicaSetLeaderStarter.Command> starter) {
    this.system = system;
    this.starter = starter;
  }

  /**
   * Starts cluster sharding and returns immediately, because serving clients does not depend on it.
   * The node must be registered.
   *
   * @param nodeEpoch supplies the epoch of the node's registration
   * @param balance determines when leadership returns to preferred replicas; the oldest node's
   *     settings take effect, unless this node disables rebalancing
   */
  public static ReplicaSetLeaders start(
      ActorSystem<?> system,
      int nodeId,
      LongSupplier nodeEpoch,
      MetadataService metadata,
      LeaderBalance balance) {
    return new ReplicaSetLeaders(
        system,
        system.systemActorOf(
            ReplicaSetLeaderStarter.create(nodeId, nodeEpoch, metadata, balance),
            "replica-sets",
            Props.empty()));
  }

  /**
   * Transfers the leadership of every replica set that has an in-sync replica on another node, and
   * stops starting new entities.
   *
   * @param timeout the time after which the stage fails; the remaining sets then go through
   *     failover
   */
  public CompletionStage<?> handOver(Duration timeout) {
    return AskPattern.ask(
        starter, ReplicaSetLeaderStarter.HandOver::new, timeout, system.scheduler());
  }
}
