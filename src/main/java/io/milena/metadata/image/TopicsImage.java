package io.milena.metadata.image;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * The topics of an image, and how many partitions each replica set has: to learn that, nobody has
 * to go through all of them.
 *
 * @param byName every topic by its name
 * @param byId the same topics by id
 * @param partitionsBySet number of partitions, above 0, by set id
 * @param removed the most recent topic deletions and replica moves
 */
public record TopicsImage(
    PMap<String, TopicImage> byName,
    PMap<Uuid, TopicImage> byId,
    PMap<Integer, Integer> partitionsBySet,
    RemovedReplicas removed) {

  /** No topic. */
  public static final TopicsImage EMPTY =
      new TopicsImage(
          HashTreePMap.empty(), HashTreePMap.empty(), HashTreePMap.empty(), RemovedReplicas.EMPTY);

  /** With a topic, in place of the one that had its id. */
  public TopicsImage plus(TopicImage topic) {
    return new TopicsImage(
        byName.plus(topic.name(), topic),
        byId.plus(topic.id(), topic),
        counted(byId.get(topic.id()), topic),
        removed);
  }

  /** Removes a topic and records its deletion. */
  public TopicsImage minus(TopicImage topic) {
    return new TopicsImage(
        byName.minus(topic.name()),
        byId.minus(topic.id()),
        counted(topic, null),
        removed.withDeleted(topic.id()));
  }

  TopicsImage withRemoved(RemovedReplicas newRemoved) {
    return new TopicsImage(byName, byId, partitionsBySet, newRemoved);
  }

  private PMap<Integer, Integer> counted(@Nullable TopicImage before, @Nullable TopicImage after) {
    Map<Integer, Integer> changes = new HashMap<>();
    if (before != null) {
      before.partitions().forEach(it -> changes.merge(it.replicaSetId(), -1, Integer::sum));
    }
    if (after != null) {
      after.partitions().forEach(it -> changes.merge(it.replicaSetId(), 1, Integer::sum));
    }
    PMap<Integer, Integer> counts = partitionsBySet;
    for (Map.Entry<Integer, Integer> change : changes.entrySet()) {
      int setId = change.getKey();
      int count = partitionsBySet.getOrDefault(setId, 0) + change.getValue();
      counts = count == 0 ? counts.minus(setId) : counts.plus(setId, count);
    }
    return counts;
  }
}
