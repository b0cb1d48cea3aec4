package io.milena.metadata.image;

import io.milena.metadata.image.tier.TierImage;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.IntTreePMap;
import org.pcollections.PMap;

/**
 * The topics of an image. The partition count of each replica set is maintained here, so that
 * reading it does not require a scan of all topics.
 *
 * @param byName the topics by name
 * @param byId the same topics by ID
 * @param namesByHash the number of topic names by hash code
 * @param partitionsBySet the number of partitions by replica set ID; empty sets have no entry
 * @param removed the most recent topic deletions and replica moves
 * @param tier the parts of the topics that are in the bucket
 * @param links the cluster links, and the topics that they copy
 */
public record TopicsImage(
    PMap<String, TopicImage> byName,
    PMap<Uuid, TopicImage> byId,
    PMap<Integer, Integer> namesByHash,
    PMap<Integer, Integer> partitionsBySet,
    RemovedReplicas removed,
    TierImage tier,
    LinksImage links) {

  /** The image without any topics. */
  public static final TopicsImage EMPTY =
      new TopicsImage(
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          IntTreePMap.empty(),
          HashTreePMap.empty(),
          RemovedReplicas.EMPTY,
          TierImage.EMPTY,
          LinksImage.EMPTY);

  /** Adds a topic, replacing any topic with the same ID. */
  public TopicsImage plus(TopicImage topic) {
    return new TopicsImage(
        byName.plus(topic.name(), topic),
        byId.plus(topic.id(), topic),
        byName.containsKey(topic.name())
            ? namesByHash
            : added(namesByHash, topic.name().hashCode(), 1),
        counted(byId.get(topic.id()), topic),
        removed,
        tier,
        links);
  }

  /**
   * Replaces a topic of which some partitions have moved, without visiting its other partitions.
   *
   * @param changes the change in the number of partitions, by replica set ID
   */
  TopicsImage withMoved(
      TopicImage topic, Map<Integer, Integer> changes, RemovedReplicas newRemoved) {
    return new TopicsImage(
        byName.plus(topic.name(), topic),
        byId.plus(topic.id(), topic),
        namesByHash,
        counted(changes),
        newRemoved,
        tier,
        links);
  }

  /** Removes a topic and records its deletion. */
  public TopicsImage minus(TopicImage topic) {
    return new TopicsImage(
        byName.minus(topic.name()),
        byId.minus(topic.id()),
        added(namesByHash, topic.name().hashCode(), -1),
        counted(topic, null),
        removed.withDeleted(topic.id()),
        tier.withoutTopic(topic.id()),
        links.withoutTopic(topic.id()));
  }

  /**
   * Returns whether a topic is known to be deleted. A restore that is resumed can create a deleted
   * topic again with the same ID.
   */
  public boolean isDeleted(Uuid topicId) {
    return removed.isDeleted(topicId) && !byId.containsKey(topicId);
  }

  TopicsImage withTier(TierImage newTier) {
    return new TopicsImage(byName, byId, namesByHash, partitionsBySet, removed, newTier, links);
  }

  /** Returns the mirror state of a topic, or null if no link has ever copied it. */
  public @Nullable Mirror mirror(String name) {
    TopicImage topic = byName.get(name);
    return topic == null ? null : links.mirrors().get(topic.id());
  }

  TopicsImage with(LinkRecord change) {
    return new TopicsImage(
        byName, byId, namesByHash, partitionsBySet, removed, tier, links.with(change));
  }

  TopicsImage withRemoved(RemovedReplicas newRemoved) {
    return new TopicsImage(byName, byId, namesByHash, partitionsBySet, newRemoved, tier, links);
  }

  private PMap<Integer, Integer> counted(@Nullable TopicImage before, @Nullable TopicImage after) {
    Map<Integer, Integer> changes = new HashMap<>();
    if (before != null) {
      before.partitions().forEach(it -> changes.merge(it.replicaSetId(), -1, Integer::sum));
    }
    if (after != null) {
      after.partitions().forEach(it -> changes.merge(it.replicaSetId(), 1, Integer::sum));
    }
    return counted(changes);
  }

  private PMap<Integer, Integer> counted(Map<Integer, Integer> changes) {
    PMap<Integer, Integer> counts = partitionsBySet;
    for (Map.Entry<Integer, Integer> change : changes.entrySet()) {
      counts = added(counts, change.getKey(), change.getValue());
    }
    return counts;
  }

  private static PMap<Integer, Integer> added(PMap<Integer, Integer> counts, int key, int change) {
    int count = counts.getOrDefault(key, 0) + change;
    return count == 0 ? counts.minus(key) : counts.plus(key, count);
  }
}
