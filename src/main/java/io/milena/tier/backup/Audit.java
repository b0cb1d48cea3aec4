package io.milena.tier.backup;

import io.milena.metadata.command.TierCommand;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.ChunkCursor;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import io.milena.tier.store.StoreUnavailableException;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;

/**
 * Finds the damaged objects that the current pointers refer to. It compares the size of each with a
 * listing, and reads those of a {@link ReadWindow} and a random sample. The methods block.
 */
final class Audit {
  private static final int SAMPLE_OBJECTS = 200;
  private static final long SAMPLE_BYTES = 1L << 30;
  private static final int ATTEMPTS_MAX = 3;

  /** The most objects of a partition that are collected before they are checked. */
  private static final int USES_MAX = 4_096;

  private record Partition(Uuid topicId, int index) {}

  /** A partition's use of an object, with a random rank in the sample. */
  private record Use(Partition partition, ObjectId object, OffsetSet offsets, long rank) {}

  private final Bucket bucket;
  private final long namespace;
  private final DigestFilter wholeDigests;
  private final ReadWindow window;
  private final RandomGenerator random;
  private final Queue<Use> sample = new PriorityQueue<>(Comparator.comparingLong(Use::rank));
  private final Map<Partition, OffsetSet> damaged = new LinkedHashMap<>();

  private Audit(Bucket bucket, long namespace, DigestFilter wholeDigests, ReadWindow window)
      throws IOException {
    this.window = window;
    this.bucket = bucket;
    this.namespace = namespace;
    this.random = new SplittableRandom(bucket.random());
    this.wholeDigests = wholeDigests;
    bucket.forEach(
        namespace,
        listed -> {
          if (listed.isWhole()) {
            wholeDigests.add(listed.id().digest());
          }
        });
  }

  /** Returns a report for each partition with damage. */
  static List<TierCommand.ReportDamage> run(Bucket bucket, TierImage image, ReadWindow window)
      throws IOException {
    return run(bucket, image, window, true);
  }

  /**
   * Finds only missing and truncated objects. This reads only the manifests that are not cached.
   */
  static List<TierCommand.ReportDamage> withoutSample(Bucket bucket, TierImage image)
      throws IOException {
    return run(bucket, image, new ReadWindow(0, 0), false);
  }

  private static List<TierCommand.ReportDamage> run(
      Bucket bucket, TierImage image, ReadWindow window, boolean readsSample) throws IOException {
    try (DigestFilter digests = new DigestFilter(bucket.heap(), image.state().generation())) {
      return run(
          new Audit(bucket, image.state().home().namespace(), digests, window), image, readsSample);
    }
  }

  private static List<TierCommand.ReportDamage> run(
      Audit audit, TierImage image, boolean readsSample) throws IOException {
    for (Uuid topicId : image.pointers().keySet()) {
      for (Map.Entry<Integer, TierPointer> each : image.ofTopic(topicId).entrySet()) {
        Partition partition = new Partition(topicId, each.getKey());
        ObjectId root = each.getValue().manifest();
        if (root != null && root.namespace() == audit.namespace) {
          audit.attempt(
              partition,
              root.lastOffset(),
              () -> audit.check(partition, root, each.getValue().startOffset()));
        }
      }
    }
    if (readsSample) {
      audit.readSample();
    }
    return audit.damaged.entrySet().stream()
        .map(each ->
            new TierCommand.ReportDamage(
                each.getKey().topicId(), each.getKey().index(), each.getValue()))
        .toList();
  }

  private interface Read {
    void run() throws IOException;
  }

  /**
   * Runs a read, and reports some offsets if it keeps failing while the store serves other objects,
   * as it does for an object with another owner or encryption key.
   *
   * @throws StoreUnavailableException at once, because a store throttles each prefix separately,
   *     and a slow link fails only large reads
   */
  private void attempt(Partition partition, OffsetSet offsets, Read read) throws IOException {
    for (int attempts = 0; attempts < ATTEMPTS_MAX; attempts++) {
      try {
        read.run();
        return;
      } catch (StoreUnavailableException unavailable) {
        throw unavailable;
      } catch (IOException _) {
        bucket.requireReadable(namespace);
      }
    }
    report(partition, offsets);
  }

  private void check(Partition partition, ObjectId root, long startOffset) throws IOException {
    Map<ObjectId, OffsetSet> uses = new LinkedHashMap<>();
    Manifest.Loader loader =
        id -> {
          Manifest manifest = bucket.manifest(id);
          uses.put(id, id.lastOffset());
          if (manifest.isRebuilt()) {
            report(partition, id.lastOffset());
          }
          return manifest;
        };
    ChunkCursor chunks = loader.load(root).chunks(loader, startOffset);
    for (Extent chunk = chunks.next(); chunk != null; chunk = chunks.next()) {
      if (uses.size() >= USES_MAX) {
        check(partition, uses);
      }
      if (chunk.isLost()) {
        report(partition, chunk.offsets());
      } else if (chunk.object().namespace() == namespace) {
        uses.merge(chunk.object(), chunk.offsets(), OffsetSet::plus);
      }
    }
    check(partition, uses);
  }

  private void check(Partition partition, Map<ObjectId, OffsetSet> uses) throws IOException {
    for (Map.Entry<ObjectId, OffsetSet> use : uses.entrySet()) {
      check(new Use(partition, use.getKey(), use.getValue(), random.nextLong()));
    }
    uses.clear();
  }

  private void check(Use use) throws IOException {
    if (!wholeDigests.mayContain(use.object().digest())) {
      report(use.partition(), use.offsets());
      return;
    }
    if (window.includes(use.object().digest())) {
      read(use);
      return;
    }
    sample.add(use);
    if (sample.size() > SAMPLE_OBJECTS) {
      sample.remove();
    }
  }

  private void readSample() throws IOException {
    for (long bytes = 0; !sample.isEmpty() && bytes < SAMPLE_BYTES; ) {
      Use use = sample.remove();
      bytes += use.object().sizeBytes();
      read(use);
    }
  }

  private void read(Use use) throws IOException {
    attempt(
        use.partition(),
        use.offsets(),
        () -> {
          if (!bucket.isIntact(use.object())) {
            report(use.partition(), use.offsets());
          }
        });
  }

  private void report(Partition partition, OffsetSet offsets) {
    damaged.merge(partition, offsets, OffsetSet::plus);
  }
}
