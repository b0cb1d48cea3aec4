package io.milena.storage.segment;

import java.io.IOException;

/** Thrown if a segment file does not contain a valid batch where one is expected. */
public final class CorruptSegmentException extends IOException {

  private final long baseOffset;
  private final long offset;

  public CorruptSegmentException(SharedSegment segment, String fault) {
    this(segment, segment.baseOffset(), fault);
  }

  /** Reports that the transaction index of a segment is corrupt. */
  public CorruptSegmentException(
      SharedSegment segment, TransactionIndex.CorruptIndexException cause) {
    this(segment, String.valueOf(cause.getMessage()));
  }

  /**
   * Reports a read that depends on lost records.
   *
   * @param consequence completes a sentence about these records
   */
  public CorruptSegmentException(SharedSegment segment, LostRange loss, String consequence) {
    this(
        segment,
        loss.firstOffset(),
        "the records at offsets %d to %d %s"
            .formatted(loss.firstOffset(), loss.nextOffset() - 1, consequence));
  }

  CorruptSegmentException(SharedSegment segment, long offset, String fault) {
    super(segment.file().getFileName() + ": " + fault);
    this.baseOffset = segment.baseOffset();
    this.offset = offset;
  }

  /** Returns an offset that cannot be read, or the segment's base offset if none is known. */
  public long offset() {
    return offset;
  }

  /** Returns the base offset of the corrupt segment. */
  public long baseOffset() {
    return baseOffset;
  }
}
