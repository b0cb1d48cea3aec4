package io.milena.storage.scrub;

import io.milena.storage.SegmentSnapshot;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.IndexReader;
import io.milena.storage.segment.SegmentIndex.Entry;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentSummary;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import io.milena.storage.segment.SharedSegment;
import io.milena.storage.segment.UncachedFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link BatchVerifier} over a segment, determines the extent of each corruption, and
 * continues after it.
 */
final class SegmentVerifier implements Closeable {

  private static final int BUFFER_BYTES = 128 * 1024;

  private final SegmentSnapshot log;
  private final int index;
  private final SegmentReader reader;
  private final SharedSegment segment;
  private final IndexReader offsets;
  private final int sizeBytes;
  private final long endOffset;
  private final @Nullable UncachedFile uncached;
  private final ByteBuffer buffer;

  private @Nullable BatchVerifier verifier;
  private @Nullable Corruption corruption;
  private int position;

  /** The offset after the preceding batch. */
  private long nextOffset;

  /** The position of the first batch after a skipped range, whose offset nothing confirms. */
  private int resumedAt = -1;

  private boolean isOffsetConfirmed = true;

  /** The header checksum and the total size of the batches that {@link #next} has returned. */
  private long headerChecksum;

  private int verifiedBytes;
  private boolean trustsSuspects;

  private SegmentVerifier(
      SegmentSnapshot log, int index, SegmentReader reader, @Nullable UncachedFile uncached) {
    this.log = log;
    this.index = index;
    this.reader = reader;
    this.segment = reader.segment();
    this.offsets = reader.offsetIndex();
    this.sizeBytes = reader.sizeBytes();
    this.endOffset = log.endOffset(index);
    this.uncached = uncached;
    this.buffer =
        ByteBuffer.allocate(Math.clamp(sizeBytes, BatchLayout.HEADER_BYTES, BUFFER_BYTES));
    this.nextOffset = segment.baseOffset();
  }

  /** Returns a verifier that reads through the page cache, as clients do. */
  static SegmentVerifier cached(SegmentSnapshot log, int index) throws IOException {
    return new SegmentVerifier(log, index, log.reader(index), null);
  }

  /**
   * Returns a verifier that bypasses the page cache if possible. It does not for the active
   * segment, because a direct read would write back the dirty pages and delay appends.
   */
  static SegmentVerifier uncached(SegmentSnapshot log, int index) throws IOException {
    SegmentReader reader = log.reader(index);
    return new SegmentVerifier(
        log, index, reader, log.isActive(index) ? null : UncachedFile.open(reader.segment()));
  }

  /** Returns a verifier that also returns the valid batches of a suspect segment. */
  static SegmentVerifier trusting(SegmentSnapshot log, int index) throws IOException {
    SegmentVerifier verifier = cached(log, index);
    verifier.trustsSuspects = true;
    return verifier;
  }

  /** Moves to the last valid, indexed batch that ends before an offset, if there is one. */
  void seek(long offset) throws IOException {
    int number = offsets.floorByOffset(offset - 1 - segment.baseOffset());
    for (Entry entry = offsets.get(number); entry != null; entry = offsets.get(--number)) {
      BatchHeader batch = indexedBatch(entry);
      if (batch != null && batch.lastOffset() < offset) {
        position = entry.position();
        nextOffset = batch.baseOffset();
        reread();
        return;
      }
    }
  }

  /** Returns the next batch, or null at the end of the segment or at a {@link #corruption}. */
  @Nullable BatchHeader next() throws IOException {
    if (position >= sizeBytes) {
      if (log.isMissingRecordsAfter(index, nextOffset)) {
        corruption = corruption("offsets up to " + (endOffset - 1) + " are missing", false);
      } else if (resumedAt < 0 && (!reader.hasOriginalHeaders() || hasForeignBatches())) {
        corruption = wholeSegment("its batch headers do not match their checksum");
      }
      return null;
    }
    if (verifier == null && segment.isReplaced()) {
      corruption = wholeSegment("it has been replaced with another segment");
      return null;
    }
    if (verifier == null && !trustsSuspects && log.suspectPart(index) != null) {
      corruption = wholeSegment("its batches may not be the ones that were written");
      return null;
    }
    DamagedRange known = segment.damageAfter(position);
    if (known != null && known.position() == position) {
      corruption =
          corruption(
              "recovery has found it invalid from byte " + position + " on",
              hasValidChecksum(position));
      return null;
    }
    BatchVerifier batches = verifier();
    BatchHeader batch = batches.next();
    if (batch == null) {
      corruption = corruption(String.valueOf(batches.fault()), hasValidChecksum(position));
      return null;
    }
    isOffsetConfirmed = position != resumedAt;
    position += batch.sizeBytes();
    nextOffset = batch.nextOffset();
    headerChecksum += SegmentSummary.checksumOf(batch);
    verifiedBytes += batch.sizeBytes();
    return batch;
  }

  /** Describes a corruption that has no position, so that it cannot be overwritten. */
  private Corruption wholeSegment(String fault) {
    return new Corruption(
        sizeBytes,
        sizeBytes,
        segment.baseOffset(),
        endOffset,
        false,
        false,
        segment.file() + ": " + fault);
  }

  /** Returns whether a sealed segment consists of valid batches other than those written to it. */
  private boolean hasForeignBatches() {
    SegmentSummary written = segment.flushedSummary();
    return !log.isActive(index)
        && written != null
        && verifiedBytes == sizeBytes
        && written.sizeBytes() == sizeBytes
        && written.headerChecksum() != SegmentSummary.UNKNOWN
        && written.headerChecksum() != headerChecksum;
  }

  /** Returns the position after the batch that {@link #next} returned last. */
  int position() {
    return position;
  }

  /** Returns the corruption at which {@link #next} has stopped, or null if there is none. */
  @Nullable Corruption corruption() {
    return corruption;
  }

  /** Discards buffered bytes, so that {@link #next} sees the result of a repair. */
  void reread() {
    verifier = null;
    corruption = null;
  }

  /** Continues after a corrupt range. */
  void skip(Corruption skipped) {
    position = skipped.endPosition();
    nextOffset = skipped.nextOffset();
    resumedAt = position;
    isOffsetConfirmed = false;
    reread();
  }

  private BatchVerifier verifier() {
    BatchVerifier present = verifier;
    if (present == null) {
      BatchScanner scanner =
          uncached != null
              ? uncached.scanner(position, sizeBytes)
              : BatchScanner.verifying(segment.channel(), position, sizeBytes, buffer);
      present = new BatchVerifier(scanner, reader.expected(), nextOffset);
      verifier = present;
    }
    return present;
  }

  private boolean mayBeCompacted() {
    return nextOffset < reader.expected().compactedOffset();
  }

  /**
   * Describes the corruption at the current position.
   *
   * @param hasValidChecksum whether the batch there has intact records, which only the same records
   *     may replace
   */
  private Corruption corruption(String fault, boolean hasValidChecksum) throws IOException {
    long firstOffset = nextOffset;
    int end = sizeBytes;
    if (sizeBytes - position >= BatchLayout.HEADER_BYTES) {
      ByteBuffer header = storedBytes(segment, position, BatchLayout.HEADER_BYTES);
      long storedOffset = BatchLayout.baseOffset(header, 0);
      firstOffset = reader.expected().allows(storedOffset, nextOffset) ? storedOffset : nextOffset;
      end = nextValidPosition(BatchLayout.sizeBytes(header, 0));
    }
    BatchHeader following = validBatch(end);
    long followingOffset = following == null ? endOffset : following.baseOffset();
    DamagedRange known = segment.damageAfter(position);
    if (known != null && known.position() < end) {
      boolean isKnown = known.position() <= position;
      end = isKnown ? known.endPosition() : known.position();
      followingOffset = isKnown ? known.nextOffset() : known.firstOffset();
    }
    return new Corruption(
        position,
        end,
        firstOffset,
        followingOffset,
        isOffsetConfirmed && !mayBeCompacted() && !hasValidChecksum,
        false,
        segment.file() + ": " + fault);
  }

  /** Reads a corrupt range. Bytes that are missing because the file is too short are zero. */
  static ByteBuffer storedBytes(SharedSegment segment, int position, int bytes) throws IOException {
    int present = Math.clamp(segment.channel().size() - position, 0, bytes);
    ByteBuffer stored = SegmentReader.readFully(segment.channel(), position, present);
    return present == bytes ? stored : ByteBuffer.allocate(bytes).put(stored).clear();
  }

  /** Finds a valid batch after a corrupt one, using its length field or else the offset index. */
  private int nextValidPosition(int storedSize) throws IOException {
    if (storedSize >= BatchLayout.HEADER_BYTES && storedSize < sizeBytes - position) {
      BatchHeader batch = validBatch(position + storedSize);
      if (batch != null && batch.baseOffset() > nextOffset && batch.nextOffset() <= endOffset) {
        return position + storedSize;
      }
    }
    int number = Math.max(0, offsets.floorByOffset(nextOffset - segment.baseOffset()));
    long fileBytes = segment.channel().size();
    for (Entry entry = offsets.get(number);
        entry != null && entry.position() < fileBytes;
        entry = offsets.get(++number)) {
      if (entry.position() > position && indexedBatch(entry) != null) {
        return entry.position();
      }
    }
    return sizeBytes;
  }

  /** Returns the batch of an index entry if it is valid and has the indexed offset. */
  private @Nullable BatchHeader indexedBatch(Entry entry) throws IOException {
    BatchHeader batch = entry.position() < 0 ? null : validBatch(entry.position());
    return batch != null && batch.lastOffset() == segment.baseOffset() + entry.relativeOffset()
        ? batch
        : null;
  }

  private boolean hasValidChecksum(int at) throws IOException {
    return validBatch(at) != null;
  }

  /** Must not be called while a scanner that shares the buffer is still needed. */
  private @Nullable BatchHeader validBatch(int at) throws IOException {
    return BatchScanner.verifying(segment.channel(), at, sizeBytes, buffer).next();
  }

  @Override
  public void close() throws IOException {
    if (uncached != null) {
      uncached.close();
    }
  }
}
