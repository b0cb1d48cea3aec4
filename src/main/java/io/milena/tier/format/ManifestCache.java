package io.milena.tier.format;

import io.milena.common.budget.HeapAccount;
import io.milena.metadata.image.tier.ObjectId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the recently used manifests in half of a part of the heap, which the two buckets of a node
 * share. This class is thread-safe.
 */
final class ManifestCache {
  private final Map<ObjectId, Manifest> manifests = new LinkedHashMap<>(16, 0.75f, true);
  private final HeapAccount account;
  private long sizeBytes;

  ManifestCache(HeapAccount account) {
    this.account = account;
  }

  synchronized @Nullable Manifest get(ObjectId id) {
    return manifests.get(id);
  }

  synchronized void put(ObjectId id, Manifest manifest) {
    if (manifests.put(id, manifest) == null) {
      count(manifest.heapBytes());
    }
    for (Iterator<Manifest> oldest = manifests.values().iterator();
        oldest.hasNext() && account.isReachedBy(2 * sizeBytes);
        oldest.remove()) {
      count(-oldest.next().heapBytes());
    }
  }

  private void count(long bytes) {
    sizeBytes += bytes;
    account.add(bytes);
  }
}
