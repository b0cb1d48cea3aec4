package io.milena.metadata.image.tier;

import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * The part of the metadata image that describes the bucket.
 *
 * @param pointers the pointers other than {@link TierPointer#NONE}, by topic ID and partition
 */
public record TierImage(TierState state, PMap<Uuid, PMap<Integer, TierPointer>> pointers) {
  /** The image of a cluster without a bucket. */
  public static final TierImage EMPTY = new TierImage(TierState.NONE, HashTreePMap.empty());

  /** Returns the pointer of a partition, which may be {@link TierPointer#NONE}. */
  public TierPointer pointer(Uuid topicId, int partition) {
    return pointers.isEmpty()
        ? TierPointer.NONE
        : ofTopic(topicId).getOrDefault(partition, TierPointer.NONE);
  }

  /** Returns the stored pointers of a topic, by partition. */
  public PMap<Integer, TierPointer> ofTopic(Uuid topicId) {
    return pointers.getOrDefault(topicId, HashTreePMap.empty());
  }

  /** Returns the size of a topic's batches in the bucket. */
  public long sizeBytes(Uuid topicId) {
    return ofTopic(topicId).values().stream().mapToLong(TierPointer::sizeBytes).sum();
  }

  /** Returns whether clients read a part of a topic from the bucket, whatever its settings are. */
  public boolean servesFromBucket(Uuid topicId) {
    return ofTopic(topicId).values().stream().anyMatch(TierPointer::tiered);
  }

  /** Returns whether the bucket may have the only copy of a record. */
  public boolean isRequired() {
    return state.isRestoring()
        || allPointers()
            .anyMatch(
                each -> each.tiered() || (each.seed() != null && each.seed().manifest() != null));
  }

  public Stream<TierPointer> allPointers() {
    return pointers.values().stream().flatMap(topic -> topic.values().stream());
  }

  public TierImage with(TierState newState) {
    return new TierImage(newState, pointers);
  }

  /** Returns an image in which the pointer of a partition is replaced. */
  public TierImage with(Uuid topicId, int partition, TierPointer pointer) {
    PMap<Integer, TierPointer> topic =
        pointer.equals(TierPointer.NONE)
            ? ofTopic(topicId).minus(partition)
            : ofTopic(topicId).plus(partition, pointer);
    return topic.isEmpty()
        ? withoutTopic(topicId)
        : new TierImage(state, pointers.plus(topicId, topic));
  }

  public TierImage withoutTopic(Uuid topicId) {
    return new TierImage(state, pointers.minus(topicId));
  }
}
