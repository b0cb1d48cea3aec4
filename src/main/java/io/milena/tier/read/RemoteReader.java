package io.milena.tier.read;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.replication.RemoteLogs;
import io.milena.replication.Replica;
import io.milena.storage.ReplicatedLog;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.scrub.VerifiedBatches;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RemoteReadException;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.ChunkCursor;
import io.milena.tier.format.ChunkSearch;
import io.milena.tier.format.DamagedObjectException;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import io.milena.tier.format.StoredPoints;
import io.milena.tier.store.StoreFailures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives the replicas of a node access to the bucket. This class is thread-safe. */
public final class RemoteReader implements RemoteLogs {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteReader.class);

  /** The heap that a manifest is assumed to need until it has been downloaded. */
  private static final long MANIFEST_BYTES = 32 * 1024;

  /** The least space that a chunk counts as, which limits the number of files. */
  private static final long CHUNK_WEIGHT_MIN = 128 * 1024;

  private static final long CONSUMED_PROTECTED_MS = 1_000;
  private static final long UNREAD_PROTECTED_MS = 10_000;
  private static final long IDLE_MS = TimeUnit.MINUTES.toMillis(10);
  private static final long REPORTED_MS = TimeUnit.MINUTES.toMillis(1);

  private record ReadFailure(String reason, long timeMs) {}

  private final Bucket bucket;
  private final MetadataService metadata;
  private final Path directory;
  private final Executor restores;
  private final Clock clock;
  private final DownloadCache<ObjectId, Manifest> manifests;
  private final DownloadCache<Extent, CachedChunk> chunks;
  private final AtomicLong files = new AtomicLong();
  private volatile @Nullable ReadFailure lastFailure;

  /**
   * Creates a reader.
   *
   * @param directory the directory of the cache, whose content is deleted
   * @param cacheBytes the limit on the size of that directory
   * @param downloads runs the downloads for clients
   * @param restores runs the downloads of whole logs
   */
  public RemoteReader(
      Bucket bucket,
      MetadataService metadata,
      Path directory,
      long cacheBytes,
      long manifestBytes,
      Executor downloads,
      Executor restores,
      Clock clock)
      throws IOException {
    this.bucket = bucket;
    this.metadata = metadata;
    this.directory = directory;
    this.restores = restores;
    this.clock = clock;
    if (Files.exists(directory)) {
      LogFiles.deleteRecursively(directory);
    }
    this.manifests =
        new DownloadCache<>(
            manifestBytes,
            new DownloadCache.Eviction<>() {
              @Override
              public long protectedMs(Manifest manifest) {
                return CONSUMED_PROTECTED_MS;
              }

              @Override
              public long weight(Manifest manifest, long reserved) {
                return Math.max(reserved, manifest.heapBytes());
              }
            },
            downloads,
            clock,
            this::onFailure);
    this.chunks =
        new DownloadCache<>(
            cacheBytes,
            new DownloadCache.Eviction<>() {
              @Override
              public long protectedMs(CachedChunk chunk) {
                return chunk.isConsumed() ? CONSUMED_PROTECTED_MS : UNREAD_PROTECTED_MS;
              }

              @Override
              public void release(CachedChunk chunk) throws IOException {
                chunk.delete();
              }
            },
            downloads,
            clock,
            this::onFailure);
  }

  @Override
  public LogView extend(Replica replica, LogView local, TierPointer pointer) {
    return new TieredLogView(this, replica, local, pointer);
  }

  Manifest manifest(ObjectId id, Replica replica) throws RemoteReadException {
    return manifests.get(id, MANIFEST_BYTES, () -> bucket.manifest(id), replica);
  }

  /** An operation on a chunk. */
  interface ChunkRead<T> {
    T from(CachedChunk chunk) throws IOException;
  }

  /**
   * Reads a cached chunk. If its file is corrupt or has just been evicted, it is downloaded again.
   */
  <T> T withChunk(Extent extent, Replica replica, ChunkRead<T> read) throws RemoteReadException {
    CachedChunk chunk = chunks.get(extent, weightOf(extent), () -> fetch(extent, replica), replica);
    try {
      return read.from(chunk);
    } catch (IOException failure) {
      onFailure(StoreFailures.describe(failure));
      chunks.invalidate(extent, chunk);
      throw later(replica, "the records are being downloaded again");
    }
  }

  /** Returns the chunks of an object that the cache may have, in offset order. */
  public List<Extent> cachedChunks(ObjectId object) {
    return chunks.keys().stream()
        .filter(chunk -> chunk.object().equals(object))
        .sorted(Comparator.comparingLong(Extent::baseOffset))
        .toList();
  }

  /** Returns a chunk with its trailer, or null unless the cache has an intact copy. This blocks. */
  public byte @Nullable [] readCached(Extent extent) {
    CachedChunk chunk = chunks.getIfPresent(extent);
    if (chunk == null) {
      return null;
    }
    try {
      byte[] bytes = chunk.bytes();
      CRC32C crc = new CRC32C();
      crc.update(bytes);
      return (int) crc.getValue() == extent.checksum() ? bytes : null;
    } catch (IOException _) {
      return null; // It has just been evicted, or the disk has failed.
    }
  }

  int readAhead(Extent extent) {
    return chunks.readAhead(extent);
  }

  void prefetch(Extent extent, Replica replica, int readAhead) {
    chunks.prefetch(extent, weightOf(extent), () -> fetch(extent, replica), readAhead);
  }

  RemoteReadException later(Replica replica, String reason) {
    return chunks.later(replica, reason);
  }

  private static long weightOf(Extent extent) {
    return Math.max(CHUNK_WEIGHT_MIN, extent.storedBytes());
  }

  private CachedChunk fetch(Extent extent, Replica replica) throws IOException {
    Files.createDirectories(directory);
    try {
      return CachedChunk.download(
          bucket, extent, directory.resolve(files.incrementAndGet() + ".chunk"));
    } catch (DamagedObjectException damaged) {
      report(replica, extent);
      throw damaged;
    }
  }

  /** If the report is lost, the next read repeats it. */
  private void report(Replica replica, Extent chunk) {
    int partition = replica.partition().partition();
    TierPointer pointer = metadata.image().tier().pointer(replica.topicId(), partition);
    if (!pointer.damaged().within(chunk.baseOffset(), chunk.endOffset()).hasAny()) {
      var _ =
          new TierCommand.ReportDamage(replica.topicId(), partition, chunk.offsets())
              .submit(metadata);
    }
  }

  @Override
  public CompletionStage<Void> download(
      TierPointer.Seed seed, ReplicatedLog log, boolean acceptsLoss) {
    return StoreFailures.async(restores, () -> fill(log, seed, true, acceptsLoss))
        .thenRun(() -> {});
  }

  @Override
  public CompletionStage<Void> append(TierPointer.Seed records, ReplicatedLog log) {
    return StoreFailures.async(restores, () -> fill(log, records, false, false)).thenRun(() -> {});
  }

  private ReplicatedLog fill(
      ReplicatedLog log, TierPointer.Seed seed, boolean replaces, boolean acceptsLoss)
      throws IOException {
    Manifest manifest = bucket.manifest(Objects.requireNonNull(seed.manifest()));
    ChunkCursor remaining = manifest.chunks(bucket::manifest, seed.startOffset());
    for (long offset = seed.startOffset(); offset < seed.endOffset(); offset = log.logEndOffset()) {
      Extent chunk = nextChunk(remaining, offset, seed);
      ByteBuffer batches;
      try {
        batches = bucket.batches(chunk, offset);
      } catch (DamagedObjectException _) {
        bucket.requireNamespace(chunk.object().namespace());
        remaining.prepend(ChunkSearch.substitutes(bucket, chunk.within(offset, Long.MAX_VALUE)));
        chunk = nextChunk(remaining, offset, seed);
        if (chunk.isLost()) {
          skip(log, chunk, acceptsLoss);
          continue;
        }
        batches = bucket.batches(chunk, offset);
      }
      if (replaces && offset == seed.startOffset()) {
        log.truncateFullyAndStartAt(Math.min(offset, BatchLayout.baseOffset(batches, 0))).run();
      }
      if (manifest.compactedOffset() > seed.startOffset() || hasGap(batches, log.logEndOffset())) {
        log.updateCompaction(log.view().compaction().withGapsUpTo(seed.endOffset())).run();
      }
      if (log.appendAsFollower(MemoryRecords.readableRecords(batches), clock.wallClockMs()).run()
          instanceof AppendOutcome.Rejected rejected) {
        throw new IOException(rejected.message());
      }
      if (replaces) {
        log.advanceLogStartOffset(seed.startOffset()).run();
      }
    }
    return log;
  }

  private static Extent nextChunk(ChunkCursor remaining, long offset, TierPointer.Seed seed)
      throws IOException {
    Extent chunk = remaining.next();
    if (chunk == null) {
      throw new IOException("the bucket lacks the records from offset " + offset + " on");
    }
    return chunk.within(0, seed.endOffset());
  }

  /** The earlier records go too, because the lost ones may include their tombstones and markers. */
  private static void skip(ReplicatedLog log, Extent lost, boolean acceptsLoss) throws IOException {
    if (!acceptsLoss) {
      throw new IOException(
          "the bucket has lost offsets %s (see docs/operations/tiered-storage.md#missing-objects)"
              .formatted(lost.offsets()));
    }
    LOG.warn(
        "The bucket has lost offsets {} of a restored partition. It starts after them, because its"
            + " topic has unclean.leader.election.enable=true",
        lost.offsets());
    log.truncateFullyAndStartAt(lost.endOffset()).run();
  }

  private static boolean hasGap(ByteBuffer batches, long offset) {
    long expected = offset;
    for (int at = 0; at < batches.limit(); at += BatchLayout.sizeBytes(batches, at)) {
      if (BatchLayout.baseOffset(batches, at) != expected) {
        return true;
      }
      expected = BatchLayout.lastOffset(batches, at) + 1;
    }
    return false;
  }

  @Override
  public CompletionStage<TierPointer> withUnstableRecords(Replica replica, TierPointer pointer) {
    return StoreFailures.async(
        restores,
        () -> {
          try {
            ObjectId saved = lastSeedAfter(replica, pointer);
            return saved == null ? pointer : extendedBy(saved, pointer);
          } catch (DamagedObjectException damaged) {
            LOG.error(
                "Cannot repair {} from the last restore point: {}",
                replica.partition(),
                damaged.getMessage());
            return pointer;
          }
        });
  }

  /** Returns the manifest of the newest restore point's seed if it continues a pointer's series. */
  private @Nullable ObjectId lastSeedAfter(Replica replica, TierPointer pointer)
      throws IOException {
    List<TierState.Point> points = metadata.image().tier().state().points();
    ObjectId uploaded = pointer.manifest();
    if (points.isEmpty() || uploaded == null) {
      return null;
    }
    return new StoredPoints(bucket)
        .read(points.getLast().object(), null).topics().stream()
            .filter(topic -> topic.id().equals(replica.topicId()))
            .flatMap(topic -> topic.partitions().stream())
            .skip(replica.partition().partition())
            .findFirst()
            .map(TierPointer::seed)
            .map(TierPointer.Seed::manifest)
            .filter(id -> id.series() == uploaded.series() && id.endOffset() > pointer.endOffset())
            .orElse(null);
  }

  /** Omits the last leader epoch of a seed, whose abort markers were never in the log. */
  private TierPointer extendedBy(ObjectId seed, TierPointer pointer) throws IOException {
    TierPointer extended = pointer;
    TierPointer read = pointer;
    ChunkCursor chunks = bucket.manifest(seed).chunks(bucket::manifest, pointer.endOffset());
    for (Extent chunk = chunks.next(); chunk != null; chunk = chunks.next()) {
      for (RecordBatch batch :
          MemoryRecords.readableRecords(bucket.batches(chunk, pointer.endOffset())).batches()) {
        if (batch.partitionLeaderEpoch() < pointer.lastEpoch()) {
          return pointer; // These offsets were lost before, and have been reused.
        }
        extended = batch.partitionLeaderEpoch() > read.lastEpoch() ? read : extended;
        read = pointer.endingAt(batch.nextOffset(), batch.partitionLeaderEpoch(), seed);
      }
    }
    return extended;
  }

  @Override
  public VerifiedBatches read(TierPointer pointer, long offset) throws IOException {
    if (pointer.manifest() == null
        || offset < pointer.startOffset()
        || offset >= pointer.endOffset()) {
      return VerifiedBatches.none();
    }
    Manifest manifest = bucket.manifest(pointer.manifest());
    Extent chunk = manifest.chunkAt(bucket::manifest, offset);
    return chunk == null
        ? VerifiedBatches.none()
        : new VerifiedBatches(
            manifest.compactedOffset(),
            pointer.endOffset(),
            chunk.endOffset(),
            false,
            bucket.batches(chunk, offset));
  }

  @Override
  public long datedBefore(TierPointer pointer, long timeMs, long bound) throws IOException {
    return ChunkAges.datedBefore(bucket, pointer, timeMs, bound);
  }

  @Override
  public long uploadedBefore(TierPointer pointer, long timeMs, long from, long bound)
      throws IOException {
    return ChunkAges.uploadedBefore(bucket, pointer, timeMs, from, bound);
  }

  @Override
  public CompletionStage<Void> deleteRecords(Replica replica, int leaderEpoch, long offset) {
    MetadataImage image = metadata.image();
    int partition = replica.partition().partition();
    TierPointer pointer = image.tier().pointer(replica.topicId(), partition);
    return (pointer.tiered() || TierConfigs.isTiered(image, replica.partition().topic()))
            && offset > pointer.startOffset()
        ? new TierCommand.DeleteRecords(replica.topicId(), partition, leaderEpoch, offset)
            .submit(metadata)
        : CompletableFuture.completedStage(null);
  }

  private void onFailure(String reason) {
    lastFailure = new ReadFailure(reason, clock.wallClockMs());
  }

  /** Returns why a download has failed within the last minute, or null. */
  public @Nullable String problem() {
    ReadFailure last = lastFailure;
    return last == null || clock.wallClockMs() - last.timeMs() > REPORTED_MS ? null : last.reason();
  }

  /** Returns the disk space that the cache uses or has reserved. */
  public long cachedBytes() {
    return chunks.used();
  }

  /** Frees what no client has read for a while. This must be called periodically. */
  public void evictIdle() {
    manifests.evictIdle(IDLE_MS);
    chunks.evictIdle(IDLE_MS);
  }

  /** Deletes the cached files. */
  public void clear() {
    chunks.evictIdle(0);
  }
}
