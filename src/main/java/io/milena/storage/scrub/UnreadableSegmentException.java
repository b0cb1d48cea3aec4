package io.milena.storage.scrub;

import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Thrown if reading a segment fails, for example at a bad sector. */
public final class UnreadableSegmentException extends IOException {

  private static final long serialVersionUID = 1L;

  private final transient OptionalLong nextOffset;

  UnreadableSegmentException(Path file, OptionalLong nextOffset, IOException cause) {
    super(file + " cannot be read: " + cause, cause);
    this.nextOffset = nextOffset;
  }

  /** Returns the base offset of the next segment, or empty if this was the active segment. */
  public OptionalLong nextOffset() {
    return nextOffset;
  }
}
