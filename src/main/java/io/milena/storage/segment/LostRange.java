package io.milena.storage.segment;

import io.milena.storage.batch.BatchLayout;
import java.io.IOException;
import org.apache.kafka.common.TopicPartition;

/**
 * Offsets whose records a log is known to have lost. No reader passes them until they are repaired,
 * or an operator has accepted the loss.
 *
 * @param nextOffset the exclusive end
 * @param undecidedOffset the first offset of the earliest transaction whose marker may have been in
 *     the range, or {@code nextOffset} if there is none
 */
public record LostRange(Kind kind, long firstOffset, long nextOffset, long undecidedOffset) {

  /** Compaction can add up to 9 bytes to a marker. */
  private static final int MARKER_BYTES_MIN = 78;

  private static final int MARKER_BYTES_MAX = MARKER_BYTES_MIN + 9;

  /** The content of the log in place of the records. */
  public enum Kind {
    /** Nothing. */
    MISSING,
    /** Invalid bytes. */
    CORRUPT,
    /** Valid batches, which may not be the ones that were written, or not all of them. */
    SUSPECT
  }

  public boolean contains(long offset) {
    return firstOffset <= offset && offset < nextOffset;
  }

  /** Returns whether the outcome of a transactional batch at an offset may be lost. */
  public boolean leavesUndecided(long offset) {
    return undecidedOffset <= offset && offset < firstOffset;
  }

  /** Returns the sentence with the remedies for a loss. */
  public static String remedy(TopicPartition partition) {
    return "Restore the records (see docs/operations/recovery.md), or accept their loss with"
        + " `bin/milena scrub --accept-loss %s`.".formatted(partition);
  }

  /** Returns false if corrupt bytes are a single batch whose size rules out a marker. */
  public static boolean mayHaveHadMarker(SharedSegment segment, int position, int sizeBytes)
      throws IOException {
    return sizeBytes < BatchLayout.HEADER_BYTES
        || (sizeBytes >= MARKER_BYTES_MIN && sizeBytes <= MARKER_BYTES_MAX)
        || segment.channel().size() < position + BatchLayout.HEADER_BYTES
        || sizeBytes
            != BatchLayout.sizeBytes(
                SegmentReader.readFully(segment.channel(), position, BatchLayout.HEADER_BYTES), 0);
  }
}
