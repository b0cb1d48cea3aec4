package io.milena.replication.actor.opening;

import io.milena.metadata.image.MetadataImage;
import io.milena.storage.PartitionLog;
import io.milena.storage.producer.ActiveProducer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the producer IDs that are in the logs at startup although the metadata has not allocated
 * them. This class is thread-safe.
 */
final class UnallocatedProducerIds {

  private static final Logger LOG = LoggerFactory.getLogger(UnallocatedProducerIds.class);

  private final Set<Long> found = ConcurrentHashMap.newKeySet();
  private volatile long nextProducerId = Long.MAX_VALUE;

  /** A link copies the producer IDs of another cluster. */
  private volatile boolean hasLinks;

  void onFirstImage(MetadataImage image) {
    nextProducerId = image.next().producerId();
    hasLinks = !image.topics().links().byName().isEmpty();
  }

  void collectFrom(PartitionLog log) {
    for (ActiveProducer producer : log.activeProducers()) {
      if (producer.producerId() >= nextProducerId) {
        found.add(producer.producerId());
      }
    }
  }

  Set<Long> all() {
    return found;
  }

  void summarize() {
    if (!found.isEmpty() && !hasLinks) {
      LOG.warn(
          "The logs contain {} producer ID(s) that the metadata has not allocated, so the metadata"
              + " is probably older than the logs. If it was restored from a backup, see"
              + " docs/operations/deletion.md",
          found.size());
    }
  }
}
