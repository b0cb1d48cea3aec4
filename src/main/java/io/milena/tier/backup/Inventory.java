package io.milena.tier.backup;

import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.Extent;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the partitions whose objects have disappeared from the bucket, for example through a
 * lifecycle rule. It lists each cluster's directory once, so the pointers must be older than the
 * instance. The methods block.
 */
final class Inventory {
  private final Bucket bucket;
  private final Map<Long, long[]> serialsByNamespace = new HashMap<>();

  Inventory(Bucket bucket) {
    this.bucket = bucket;
  }

  /** Returns whether all objects that a pointer refers to exist. Their records are not read. */
  boolean isComplete(TierPointer pointer) throws IOException {
    TierPointer.Seed seed = pointer.seed();
    return isComplete(pointer.manifest(), pointer.startOffset())
        && (seed == null || isComplete(seed.manifest(), seed.startOffset()));
  }

  private boolean isComplete(@Nullable ObjectId manifest, long startOffset) throws IOException {
    if (manifest == null || !exists(manifest)) {
      return manifest == null;
    }
    for (Extent entry : bucket.manifest(manifest).entries()) {
      if (entry.endOffset() > startOffset
          && !(entry.isPage() ? isComplete(entry.object(), startOffset) : exists(entry.object()))) {
        return false;
      }
    }
    return true;
  }

  private boolean exists(ObjectId object) throws IOException {
    long[] serials = serialsByNamespace.get(object.namespace());
    if (serials == null) {
      serials = bucket.serials(object.namespace());
      serialsByNamespace.put(object.namespace(), serials);
    }
    return Arrays.binarySearch(serials, object.serial()) >= 0;
  }
}
