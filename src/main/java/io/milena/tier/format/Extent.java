package io.milena.tier.format;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.storage.segment.LogView;
import java.util.List;

/**
 * An entry of a {@link Manifest}: a chunk, a page that lists chunks, or offsets that no known chunk
 * has. A chunk is the unit of a download. It consists of unmodified batches and a trailer, which
 * has the producer ID and the first offset of each aborted transaction that overlaps them.
 *
 * @param baseOffset the offset from which the batches were read
 * @param endOffset the offset after the last batch that counts
 * @param sizeBytes the size of the batches
 * @param firstTimestampMs the largest timestamp of the first batch
 * @param maxTimestampMs their largest timestamp, or the time of the upload if they have none
 * @param position the position of a chunk in its object
 * @param storedBytes the size of a chunk with its trailer, 0 for a page, or -1 for lost offsets
 * @param checksum the CRC-32C of those bytes
 */
public record Extent(
    ObjectId object,
    long baseOffset,
    long endOffset,
    long sizeBytes,
    long firstTimestampMs,
    long maxTimestampMs,
    long position,
    int storedBytes,
    int checksum) {
  public boolean isPage() {
    return storedBytes == 0;
  }

  /** Returns the entry for offsets that a damaged object held or listed. */
  public static Extent lost(
      ObjectId damaged, long baseOffset, long endOffset, long maxTimestampMs) {
    return new Extent(damaged, baseOffset, endOffset, 0, maxTimestampMs, maxTimestampMs, 0, -1, 0);
  }

  public boolean isLost() {
    return storedBytes < 0;
  }

  public OffsetSet offsets() {
    return OffsetSet.of(baseOffset, endOffset);
  }

  /** Returns an entry for the same bytes, of which only the batches in a range count. */
  public Extent within(long start, long end) {
    return new Extent(
        object,
        Math.max(start, baseOffset),
        Math.min(end, endOffset),
        sizeBytes,
        firstTimestampMs,
        maxTimestampMs,
        position,
        storedBytes,
        checksum);
  }

  /** Returns the entry for a copy of this chunk. */
  public Extent at(ObjectId newObject, long newPosition) {
    return new Extent(
        newObject,
        baseOffset,
        endOffset,
        sizeBytes,
        firstTimestampMs,
        maxTimestampMs,
        newPosition,
        storedBytes,
        checksum);
  }

  public static long sizeOf(List<Extent> extents) {
    return extents.stream().mapToLong(Extent::sizeBytes).sum();
  }

  /** Returns the largest timestamp, or -1 for an empty list. */
  public static long maxTimestampOf(List<Extent> extents) {
    return extents.stream().mapToLong(Extent::maxTimestampMs).max().orElse(-1);
  }

  /** Serializes the trailer of a chunk. */
  public static byte[] trailer(List<LogView.AbortedTransaction> aborted) {
    BytesWriter out = new BytesWriter();
    out.list(
        aborted,
        each -> {
          out.number(each.producerId());
          out.number(each.firstOffset());
        });
    return out.toByteArray();
  }

  /** Deserializes the output of {@link #trailer}. */
  public static List<LogView.AbortedTransaction> abortedIn(byte[] trailer) {
    BytesReader in = new BytesReader(trailer, "the trailer of a chunk");
    return in.readFully(
        () -> in.list(() -> new LogView.AbortedTransaction(in.number(), in.number())));
  }

  void write(BytesWriter out) {
    object.write(out);
    out.number(baseOffset);
    out.number(endOffset);
    out.number(sizeBytes);
    out.number(firstTimestampMs);
    out.number(maxTimestampMs);
    out.number(position);
    out.number(storedBytes);
    out.number(checksum);
  }

  static Extent read(BytesReader in) {
    return new Extent(
        ObjectId.read(in),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.int32(),
        in.int32());
  }
}
