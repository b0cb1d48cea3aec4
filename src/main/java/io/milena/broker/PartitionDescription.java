package io.milena.broker;

import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The state of a partition as reported to the clients of one listener.
 *
 * @param error LEADER_NOT_AVAILABLE if there is no live leader, LISTENER_NOT_FOUND if the leader
 *     does not have the client's listener, otherwise NONE
 * @param leader the leader's node ID, or -1 if there is an error
 * @param set the replica set, with the leader epoch and replicas
 * @param isr the in-sync replicas. As in Kafka, the last one remains listed after it has stopped if
 *     the ELR feature is disabled.
 * @param offlineReplicas the assigned replicas that are unreachable on this listener or whose logs
 *     are offline
 */
public record PartitionDescription(
    Errors error,
    int leader,
    ReplicaSetImage set,
    List<Integer> isr,
    List<Integer> offlineReplicas) {

  public static PartitionDescription of(
      MetadataImage image, PartitionImage partition, String listener) {
    ReplicaSetImage set = image.replicaSetOf(partition);
    List<Integer> offline = new ArrayList<>();
    for (int replica : set.replicas()) {
      if (set.offline().contains(replica)
          || endpoint(image.nodes().get(replica), listener) == null) {
        offline.add(replica);
      }
    }
    NodeImage leader = image.nodes().get(set.leader());
    Errors error =
        leader == null || leader.fenced()
            ? Errors.LEADER_NOT_AVAILABLE
            : endpoint(leader, listener) == null ? Errors.LISTENER_NOT_FOUND : Errors.NONE;
    boolean keepsLast = set.isr().isEmpty() && !ClusterFeatures.isElrEnabled(image);
    return new PartitionDescription(
        error,
        error == Errors.NONE ? set.leader() : ReplicaSetImage.NO_LEADER,
        set,
        keepsLast ? set.elr() : set.isr(),
        offline);
  }

  /**
   * Returns a node's endpoint for a listener, or null if the node is fenced or does not have the
   * listener.
   */
  public static NodeImage.@Nullable Endpoint endpoint(@Nullable NodeImage node, String listener) {
    return node == null || node.fenced() ? null : node.endpoint(listener);
  }
}
