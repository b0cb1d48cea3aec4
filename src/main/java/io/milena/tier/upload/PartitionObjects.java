package io.milena.tier.upload;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import io.milena.tier.format.SeriesWriter;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The objects of one partition, as one step of its leader sees them. This class is not thread-safe.
 */
final class PartitionObjects {
  final Bucket bucket;
  final UploadSettings settings;

  private final TierState state;
  private final int owner;
  private final Map<ObjectId, Manifest> rebuilt = new HashMap<>();

  PartitionObjects(
      Bucket bucket, TierState state, UploadSettings settings, Uuid topicId, int partition) {
    this.bucket = bucket;
    this.state = state;
    this.settings = settings;
    this.owner =
        31
                * Long.hashCode(
                    31 * topicId.getMostSignificantBits() + topicId.getLeastSignificantBits())
            + partition;
  }

  /**
   * Returns whether this partition has written an object. The first half of a series shows that.
   */
  boolean isOwn(ObjectId id) {
    return id.namespace() == state.home().namespace()
        && (int) (id.series() >> Integer.SIZE) == owner;
  }

  /** Returns whether a chunk belongs to the topic or cluster from which this one was restored. */
  boolean isInherited(Extent chunk) {
    return !isOwn(chunk.object());
  }

  /** Returns whether a chunk is inherited, and is not part of a cluster that a drill only reads. */
  boolean mustCopy(Extent chunk) {
    return isInherited(chunk)
        && (!settings.isDrill() || chunk.object().namespace() == state.home().namespace());
  }

  /**
   * Returns a writer that continues the series of a pointer, or begins one if it has none of its
   * own.
   */
  SeriesWriter writer(TierPointer pointer, int leaderEpoch) {
    ObjectId manifest = pointer.manifest();
    long series =
        manifest != null && isOwn(manifest)
            ? manifest.series()
            : ((long) owner << Integer.SIZE) | Integer.toUnsignedLong((int) bucket.random());
    return new SeriesWriter(bucket, state, series, leaderEpoch, settings.pageEntries());
  }

  /** Returns a loader that gives lost records the pointer's timestamp, so that they can expire. */
  Manifest.Loader loader(TierPointer pointer) {
    return id -> {
      Manifest known = rebuilt.get(id);
      Manifest manifest = known != null ? known : bucket.manifest(id);
      if (!manifest.isRebuilt()) {
        return manifest;
      }
      rebuilt.put(id, manifest);
      return new Manifest(
          manifest.entries().stream()
              .map(each ->
                  each.isLost()
                      ? Extent.lost(
                          each.object(),
                          each.baseOffset(),
                          each.endOffset(),
                          pointer.maxTimestampMs())
                      : each)
              .toList(),
          manifest.compactedOffset(),
          manifest.purgedOffset(),
          manifest.createdMs(),
          true);
    };
  }

  /** Adds the damage that loading has found since the last call to a pointer. */
  TierPointer withFoundDamage(TierPointer pointer) {
    OffsetSet damaged = pointer.damaged();
    for (Map.Entry<ObjectId, Manifest> each : rebuilt.entrySet()) {
      damaged = damaged.plus(each.getKey().lastOffset());
      for (Extent entry : each.getValue().entries()) {
        damaged = entry.isLost() ? damaged.plus(entry.offsets()) : damaged;
      }
    }
    rebuilt.clear();
    return pointer.withDamaged(damaged);
  }
}
