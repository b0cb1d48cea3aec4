package io.milena.broker.monitor.metrics;

import io.milena.broker.monitor.ReplicaSetEvents;
import io.milena.broker.nodes.LogDirectories.LogDirectory;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.network.LoopReport;
import io.milena.network.NetworkMetrics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * The node-wide figures of a broker at one time. Counters start with the node's incarnation and
 * never decrease.
 *
 * @param loops the state of each event loop; empty until they have reported
 * @param led the state of each partition that this node leads
 * @param replicas the number of replicas on this node
 * @param offlineReplicas the number of replicas whose log has failed
 * @param followerLagMax the largest {@link Replica#followerLag} on this node
 * @param events the ISR changes while this node was the partition's leader, and the unclean
 *     elections while it was the active controller
 * @param isActiveController whether this node leads the metadata quorum
 * @param image the metadata from which the figures were computed
 * @param diskIo the process's disk traffic, if the operating system reports it
 * @param logFlushes the number of completed flushes of partition logs
 */
public record BrokerSnapshot(
    NetworkMetrics.Snapshot network,
    List<LoopReport> loops,
    Map<TopicPartition, PartitionIsr> led,
    int replicas,
    int offlineReplicas,
    long followerLagMax,
    ReplicaSetEvents events,
    boolean isActiveController,
    MetadataImage image,
    List<LogDirectory> directories,
    Optional<DiskIo> diskIo,
    long logFlushes,
    int fetchSessions,
    long fetchSessionEvictions) {

  /** Returns the number of partitions that this node leads and that match a condition. */
  public long countLed(Predicate<PartitionIsr> condition) {
    return led.values().stream().filter(condition).count();
  }

  /** Returns the number of partitions in the cluster whose replica set matches a condition. */
  public long countPartitions(Predicate<ReplicaSetImage> condition) {
    return image.replicaSets().values().stream()
        .filter(condition)
        .mapToLong(set -> image.topics().partitionsBySet().getOrDefault(set.id(), 0))
        .sum();
  }

  /** Returns the sum of a figure over all event loops. */
  public long sumOfLoops(ToLongFunction<LoopReport> figure) {
    return loops.stream().mapToLong(figure).sum();
  }

  /** Returns the average idle time of the event loops since metrics were first requested. */
  public long idleNanos() {
    return sumOfLoops(LoopReport::idleNanos) / Math.max(1, loops.size());
  }

  public long offlineDirectories() {
    return directories.stream().filter(directory -> directory.error() != Errors.NONE).count();
  }
}
