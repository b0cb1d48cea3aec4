package io.milena.feature;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import com.typesafe.config.Config;
import io.milena.broker.LeaderLookup;
import io.milena.broker.NodeIdentity;
import io.milena.broker.Policies;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.monitor.report.NodeReporter;
import io.milena.broker.nodes.LogDirectories;
import io.milena.broker.peer.PeerCalls;
import io.milena.broker.transaction.actor.TransactionCoordinator;
import io.milena.cluster.MetadataMember;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.NodeMemory;
import io.milena.metadata.command.MetadataService;
import io.milena.replication.actor.LocalReplicas;
import io.milena.security.Authorizer;
import io.milena.security.oidc.Seal;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The core of one incarnation of a node, on which a {@link Feature} builds.
 *
 * @param identity the node's ID and its Kafka settings
 * @param settings the {@code milena.*} settings, which the node has validated
 * @param system the actor system, which is local to this node
 * @param member this node's member of the metadata quorum
 * @param lookup finds the partitions that this node leads
 * @param peers sends requests to other nodes
 * @param policies applies the operator's policy plugins to changes of topics and settings
 * @param seals encrypt stored secrets with keys that are not in the data directory; empty unless
 *     the node is secured
 * @param reporter provides the monitoring reports of this node and the others
 * @param failures records the failures of background tasks for Diagnostics
 * @param memory gives each feature its part of the heap
 */
public record NodeServices(
    NodeIdentity identity,
    Config settings,
    Path dataDirectory,
    ActorSystem<?> system,
    MetadataMember member,
    LocalReplicas replicas,
    LogDirectories directories,
    LeaderLookup lookup,
    GroupCoordinator groups,
    TransactionCoordinator transactions,
    PeerCalls peers,
    Policies policies,
    Authorizer authorizer,
    List<Seal> seals,
    NodeReporter reporter,
    TaskFailures failures,
    NodeMemory memory,
    Clock clock) {

  public int nodeId() {
    return identity.nodeId();
  }

  public MetadataService metadata() {
    return member.service();
  }

  /** Returns the current value of a Kafka node setting. */
  public String config(String name) {
    return identity.config(metadata().image(), name);
  }

  /** Returns an executor for tasks that may wait for a disk. */
  public Executor blockingExecutor() {
    return system.dispatchers().lookup(DispatcherSelector.blocking());
  }
}
