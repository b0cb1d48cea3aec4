package io.milena.tier.format;

import io.milena.common.RecordLimits;
import io.milena.metadata.image.tier.ObjectId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Keeps the recently used manifests in a sixteenth of the heap. This class is thread-safe. */
final class ManifestCache {
  private static final long ENTRY_BYTES = 160;

  private final Map<ObjectId, Manifest> manifests = new LinkedHashMap<>(16, 0.75f, true);
  private long sizeBytes;

  synchronized @Nullable Manifest get(ObjectId id) {
    return manifests.get(id);
  }

  synchronized void put(ObjectId id, Manifest manifest) {
    if (manifests.put(id, manifest) == null) {
      sizeBytes += sizeOf(manifest);
    }
    for (Iterator<Manifest> oldest = manifests.values().iterator();
        sizeBytes > RecordLimits.HEAP_BYTES / 16;
        oldest.remove()) {
      sizeBytes -= sizeOf(oldest.next());
    }
  }

  private static long sizeOf(Manifest manifest) {
    return ENTRY_BYTES * (manifest.entries().size() + 1);
  }
}
