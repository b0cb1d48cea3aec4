package io.milena.node;

import io.milena.broker.NodeIdentity;
import io.milena.cluster.ClusterLoad;
import io.milena.cluster.MemberIdentity;
import io.milena.common.Clock;
import io.milena.common.ClusterClock;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.budget.NodeMemory;
import io.milena.metadata.actor.RaftStorage;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.StartingFile;
import io.milena.node.joining.ClusterIdentity;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSettings;
import io.milena.node.settings.StaticConfig;
import io.milena.node.settings.component.NetworkSettings;
import io.milena.replication.actor.LogDirectories;
import io.milena.security.ServerPlugins;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;

/**
 * The settings and resources that the components of one incarnation of a node share. Each start or
 * restart of the node creates a new one.
 *
 * @param fixedValues the effective configuration of this node without dynamic overrides
 * @param starting receives the progress of the startup
 * @param disksFailed completes with a human-readable reason when this node can no longer use its
 *     storage
 * @param metadataDiscarded completes with a reason when this node must restart without its metadata
 */
record Incarnation(
    NodeConfig config,
    DataDirectory data,
    ClusterIdentity clusterIdentity,
    RaftStorage metadataStorage,
    MemberIdentity self,
    NodeIdentity identity,
    Map<String, String> fixedValues,
    LogDirectories directories,
    NodeThreads threads,
    NodeMemory memory,
    ServerPlugins plugins,
    ClusterLoad clusterLoad,
    StartingFile starting,
    CompletableFuture<String> disksFailed,
    CompletableFuture<String> metadataDiscarded,
    ClusterClock clock) {

  /** Opens the metadata and the log directories, loads the plugins and creates the thread pools. */
  static Incarnation of(NodeConfig config, DataDirectory data, ClusterIdentity clusterIdentity) {
    int nodeId = clusterIdentity.nodeId();
    RaftStorage metadataStorage = MetadataSettings.openStorage(config, data, clusterIdentity);
    LogDirectories directories = data.logDirectories();
    NodeIdentity identity = new NodeIdentity(nodeId, StaticConfig.of(config, nodeId, directories));
    Map<String, String> fixedValues =
        EffectiveConfigs.effectiveNodeConfig(MetadataImage.EMPTY, identity.staticConfig());
    directories.cordon(CordonedDirs.parse(fixedValues.get(CordonedDirs.CONFIG)));
    NodeMemory memory =
        new NodeMemory(
            MemoryPlan.ofProcess()
                .withRequestBuffers(
                    NetworkSettings.of(config, fixedValues).queuedRequestMaxBytes()));
    // Loading the plugins can fail, so it precedes the threads, which would have to be stopped.
    ServerPlugins plugins = config.plugins();
    return new Incarnation(
        config,
        data,
        clusterIdentity,
        metadataStorage,
        new MemberIdentity(nodeId, Uuid.randomUuid()),
        identity,
        fixedValues,
        directories,
        NodeThreads.of(NodeSettings.recoveryThreads(fixedValues)),
        memory,
        plugins,
        new ClusterLoad(),
        new StartingFile(data.root()),
        new CompletableFuture<>(),
        new CompletableFuture<>(),
        new ClusterClock(Clock.system()));
  }

  int nodeId() {
    return clusterIdentity.nodeId();
  }
}
