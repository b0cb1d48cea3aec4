package io.milena.storage.segment;

import java.io.IOException;

/** Thrown if a segment file does not contain a valid batch where one is expected. */
public final class CorruptSegmentException extends IOException {

  private final long baseOffset;

  public CorruptSegmentException(Segment segment, String fault) {
    super(segment.file().getFileName() + ": " + fault);
    this.baseOffset = segment.baseOffset();
  }

  /** Returns the base offset of the corrupt segment. */
  public long baseOffset() {
    return baseOffset;
  }
}
