package io.milena.tier.upload;

import io.milena.metadata.image.tier.TierPointer;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.SegmentFile;
import io.milena.tier.format.Extent;
import io.milena.tier.format.Manifest;
import java.io.IOException;
import java.util.List;

/**
 * Applies an explicit {@code retention.ms} and {@code retention.bytes} to both tiers of a log. Each
 * offset counts once: in the bucket if its upload is committed, and otherwise in the local log.
 */
final class TierRetention {
  private final LogConfig config;
  private final long nowMs;

  /** The size of everything after the part that has been examined. */
  private long remainingBytes;

  private long startOffset;

  private TierRetention(LogConfig config, long nowMs, long sizeBytes, long startOffset) {
    this.config = config;
    this.nowMs = nowMs;
    this.remainingBytes = sizeBytes;
    this.startOffset = startOffset;
  }

  /**
   * Returns a pointer without the expired records. If the whole remote part has expired, the store
   * is not used, so retention frees the disk even while the store is down.
   *
   * @param tail the committed local records after the pointer's end
   */
  static TierPointer apply(
      TierPointer pointer,
      List<SegmentFile> tail,
      LogConfig config,
      long nowMs,
      Manifest.Loader loader)
      throws IOException {
    long tailBytes = tail.stream().mapToLong(SegmentFile::sizeBytes).sum();
    TierRetention whole =
        new TierRetention(config, nowMs, pointer.sizeBytes() + tailBytes, pointer.startOffset());
    if (pointer.manifest() == null
        || whole.expire(pointer.endOffset(), pointer.sizeBytes(), pointer.maxTimestampMs())) {
      for (SegmentFile file : tail) {
        if (!whole.expire(
            file.endOffset(),
            file.sizeBytes(),
            file.newestTimestampMs() < 0
                ? file.changedMs().orElse(nowMs)
                : file.newestTimestampMs())) {
          break;
        }
      }
      return pointer.startingAt(whole.startOffset);
    }
    Manifest manifest = loader.load(pointer.manifest());
    List<Extent> entries = manifest.from(loader, pointer.startOffset());
    TierRetention part =
        new TierRetention(config, nowMs, Extent.sizeOf(entries) + tailBytes, pointer.startOffset());
    var _ = part.expire(entries, loader);
    return pointer
        .withSize(part.remainingBytes - tailBytes, pointer.maxTimestampMs())
        .startingAt(part.startOffset);
  }

  /** Expires entries in order, and returns whether none remains. */
  private boolean expire(List<Extent> entries, Manifest.Loader loader) throws IOException {
    for (Extent entry : entries) {
      if (!expire(entry.endOffset(), entry.sizeBytes(), entry.maxTimestampMs())
          && !(entry.isPage() && expire(loader.page(entry).entries(), loader))) {
        return false;
      }
    }
    return true;
  }

  private boolean expire(long endOffset, long sizeBytes, long maxTimestampMs) {
    long retentionMs = config.explicitRetentionMs();
    boolean isExpired =
        (retentionMs >= 0 && nowMs - maxTimestampMs > retentionMs)
            || (config.delete()
                && config.retentionBytes() >= 0
                && remainingBytes - sizeBytes >= config.retentionBytes());
    if (isExpired) {
      remainingBytes -= sizeBytes;
      startOffset = endOffset;
    }
    return isExpired;
  }
}
