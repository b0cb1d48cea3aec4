package io.milena.tier.backup;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.Extent;
import io.milena.tier.format.RestorePoint;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the cluster's objects that nothing references and nothing can reference again.
 *
 * <p>Only objects that are two generations older than the oldest restore point are considered,
 * because they can no longer be committed. A pointer can only inherit such an object from its
 * predecessor. It is therefore enough to read the oldest retained pointer of each partition, and
 * its current one.
 */
final class Sweep {
  private final Bucket bucket;
  private final long namespace;
  private final LongStream.Builder referenced = LongStream.builder();

  private @Nullable ObjectId lastMarked;

  private Sweep(Bucket bucket, long namespace) {
    this.bucket = bucket;
    this.namespace = namespace;
  }

  /**
   * Runs a sweep. It deletes nothing unless it can read everything that has references.
   *
   * @param image any committed image, because a later one only has fewer references to old objects
   * @return the number of deleted objects
   */
  static long run(Bucket bucket, TierImage image) throws IOException {
    TierState state = image.state();
    Sweep sweep = new Sweep(bucket, state.home().namespace());
    Map<Uuid, Integer> partitionCounts = new HashMap<>();
    for (TierState.Point point : state.points()) {
      for (RestorePoint.SavedTopic topic :
          bucket.read(point.object(), RestorePoint::read).topics()) {
        if (topic.coverage() == RestorePoint.Coverage.NONE) {
          continue; // The point omits the topic's pointers, which a later point may still continue.
        }
        for (int partition = partitionCounts.getOrDefault(topic.id(), 0);
            partition < topic.partitions().size();
            partition++) {
          sweep.mark(topic.partitions().get(partition));
        }
        partitionCounts.merge(topic.id(), topic.partitions().size(), Math::max);
      }
    }
    for (Map<Integer, TierPointer> topic : image.pointers().values()) {
      for (TierPointer pointer : topic.values()) {
        sweep.mark(pointer);
      }
    }
    return state.points().isEmpty() ? 0 : sweep.delete(state);
  }

  private void mark(TierPointer pointer) throws IOException {
    mark(pointer.manifest(), pointer.startOffset());
    if (pointer.seed() != null) {
      mark(pointer.seed().manifest(), pointer.seed().startOffset());
    }
  }

  private void mark(@Nullable ObjectId manifest, long startOffset) throws IOException {
    if (manifest == null) {
      return;
    }
    mark(manifest);
    // Another cluster's manifest may have been deleted, and cannot refer to our objects.
    for (Extent entry :
        manifest.namespace() == namespace
            ? bucket.manifest(manifest).entries()
            : List.<Extent>of()) {
      if (entry.endOffset() > startOffset) {
        if (entry.isPage()) {
          mark(entry.object(), startOffset);
        } else {
          mark(entry.object());
        }
      }
    }
  }

  private void mark(ObjectId object) {
    if (!object.equals(lastMarked)) {
      referenced.add(object.serial());
    }
    lastMarked = object;
  }

  private long delete(TierState state) throws IOException {
    List<TierState.Point> published = bucket.points(namespace);
    for (TierState.Point point : state.points()) {
      if (!published.contains(point)) {
        bucket.publish(point); // Its writer failed after the commit.
      }
    }
    for (TierState.Point point : published) {
      if (point.object().generation() < state.generation() && !state.points().contains(point)) {
        bucket.withdraw(point);
      }
    }
    long[] serials = referenced.build().sorted().toArray();
    int newestGarbage = state.points().getFirst().object().generation() - 2;
    return bucket.deleteIf(
        namespace,
        object ->
            object.generation() <= newestGarbage
                && Arrays.binarySearch(serials, object.serial()) < 0);
  }
}
