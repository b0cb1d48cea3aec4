package io.milena.broker.monitor;

import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The ISR changes and unclean elections between two metadata images. Each event counts once per
 * partition, as in Kafka, although the partitions of a replica set change together.
 *
 * @param isrShrinks the partitions that lost an in-sync replica, among those that a given node
 *     leads
 * @param isrExpands the partitions that gained one, among those that the node leads
 * @param uncleanElections the partitions in the cluster whose new leader may lack committed records
 */
public record ReplicaSetEvents(long isrShrinks, long isrExpands, long uncleanElections) {

  public static final ReplicaSetEvents NONE = new ReplicaSetEvents(0, 0, 0);

  /** Returns the events that a delta contains, as seen by a node. */
  public static ReplicaSetEvents between(
      MetadataImage before, MetadataImage after, MetadataDelta delta, int nodeId) {
    ReplicaSetEvents events = NONE;
    Map<Integer, Integer> arrivals = new HashMap<>();
    for (Uuid topicId : delta.topics()) {
      TopicImage old = before.topic(topicId);
      TopicImage topic = after.topic(topicId);
      for (PartitionImage partition :
          topic == null ? List.<PartitionImage>of() : topic.partitions()) {
        PartitionImage previous =
            old == null || partition.partition() >= old.partitions().size()
                ? null
                : old.partitions().get(partition.partition());
        if (!partition.equals(previous)) {
          arrivals.merge(partition.replicaSetId(), 1, Integer::sum);
          if (previous != null) {
            events =
                events.plus(
                    of(before.replicaSetOf(previous), after.replicaSetOf(partition), 1, nodeId));
          }
        }
      }
    }
    for (int setId : delta.replicaSets()) {
      ReplicaSetImage old = before.replicaSets().get(setId);
      ReplicaSetImage set = after.replicaSets().get(setId);
      if (old != null && set != null) {
        int stayed =
            after.topics().partitionsBySet().getOrDefault(setId, 0)
                - arrivals.getOrDefault(setId, 0);
        events = events.plus(of(old, set, stayed, nodeId));
      }
    }
    return events;
  }

  private static ReplicaSetEvents of(
      ReplicaSetImage old, ReplicaSetImage set, int partitions, int nodeId) {
    boolean leads = set.leader() == nodeId;
    return new ReplicaSetEvents(
        leads && !set.isr().containsAll(old.isr()) ? partitions : 0,
        leads && !old.isr().containsAll(set.isr()) ? partitions : 0,
        isUnclean(old, set) ? partitions : 0);
  }

  private static boolean isUnclean(ReplicaSetImage old, ReplicaSetImage set) {
    return set.leader() != ReplicaSetImage.NO_LEADER
        && set.lossAcceptedEpoch() > old.leaderEpoch()
        && set.lossAcceptedEpoch() == set.leaderEpoch();
  }

  public ReplicaSetEvents plus(ReplicaSetEvents other) {
    return new ReplicaSetEvents(
        isrShrinks + other.isrShrinks,
        isrExpands + other.isrExpands,
        uncleanElections + other.uncleanElections);
  }
}
