package io.milena.replication;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The state of a replica set that this node leads, taken from a single metadata image and passed to
 * {@link IsrManager}.
 *
 * @param id the ID of the set
 * @param leaderEpoch the epoch in which this node leads the set
 * @param partitionEpoch the version of the set; a proposal is only valid for one version
 * @param replicas the assigned node IDs
 * @param isr the in-sync replicas, including this node
 * @param awaitsProposal whether the ISR must be proposed even if it does not change
 * @param liveEpochs the registration epoch of each live replica by node ID; other replicas cannot
 *     be in sync
 * @param settling the monotonic time in nanoseconds before which a live replica may not join the
 *     ISR, by node ID; absent if it may join immediately
 * @param partitions the partitions in the set; may be empty if all replicas are in sync, because
 *     none has to catch up
 */
public record LeaderSetState(
    int id,
    int leaderEpoch,
    int partitionEpoch,
    List<Integer> replicas,
    List<Integer> isr,
    boolean awaitsProposal,
    Map<Integer, Long> liveEpochs,
    Map<Integer, Long> settling,
    Set<TopicIdPartition> partitions) {

  public LeaderSetState {
    replicas = List.copyOf(replicas);
    isr = List.copyOf(isr);
    liveEpochs = Map.copyOf(liveEpochs);
    settling = Map.copyOf(settling);
    // Preserve the order. That of Set.copyOf differs between JVMs, which breaks simulation replay.
    partitions = Collections.unmodifiableSet(new LinkedHashSet<>(partitions));
  }

  boolean isLive(int node, long nodeEpoch) {
    Long epoch = liveEpochs.get(node);
    return epoch != null && epoch == nodeEpoch;
  }

  /** Returns how long a replica must still wait before joining, or 0 if it may join now. */
  long settlingNanos(int node, long nowNanos) {
    Long until = settling.get(node);
    return until == null ? 0 : Math.max(0, until - nowNanos);
  }
}
