package io.milena.storage.segment;

import io.milena.storage.batch.BatchHeader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the stored batches of a segment are valid. Reads, recovery, scrubbing and {@code
 * log check} all use this class.
 *
 * <p>The {@link BatchScanner} verifies the format and the checksum of each batch. The checksum does
 * not cover the base offset and the leader epoch, so these are compared with the preceding batch
 * and with the log's epoch history.
 */
public final class BatchVerifier {

  /**
   * The properties that the batches of a segment must have.
   *
   * @param epochs the leader epochs; an offset that has none is not checked
   * @param compactedOffset compaction may have left gaps that end at or below this offset
   * @param endOffset the exclusive end of the segment's offsets
   */
  public record Expected(LeaderEpochHistory epochs, long compactedOffset, long endOffset) {

    /** Returns whether a batch may start at an offset if the preceding one ends before another. */
    public boolean allows(long baseOffset, long nextOffset) {
      return baseOffset == nextOffset
          || (baseOffset > nextOffset && baseOffset <= compactedOffset && baseOffset < endOffset);
    }
  }

  private final BatchScanner scanner;
  private final Expected expected;
  private long nextOffset;
  private long validEnd;

  private @Nullable String fault;

  /**
   * Creates a verifier.
   *
   * @param nextOffset the offset after the batch that precedes the scanner's position
   */
  public BatchVerifier(BatchScanner scanner, Expected expected, long nextOffset) {
    this.scanner = scanner;
    this.expected = expected;
    this.nextOffset = nextOffset;
    this.validEnd = scanner.validEnd();
  }

  /** Returns the next batch, or null at the end or at the first invalid batch ({@link #fault}). */
  public @Nullable BatchHeader next() throws IOException {
    if (fault != null) {
      return null;
    }
    BatchHeader batch = scanner.next();
    fault = batch == null ? scanner.fault() : headerFault(batch);
    if (batch == null || fault != null) {

      return null;
    }
    nextOffset = batch.nextOffset();
    validEnd = scanner.validEnd();
    return batch;
  }

  private @Nullable String headerFault(BatchHeader batch) {
    if (!expected.allows(batch.baseOffset(), nextOffset)
        || batch.nextOffset() > expected.endOffset()) {
      return "the batch at byte %d has base offset %d, but %d was expected"
          .formatted(validEnd, batch.baseOffset(), nextOffset);
    }
    int epoch = expected.epochs().epochAt(batch.lastOffset());
    return epoch < 0 || epoch == batch.leaderEpoch()
        ? null
        : "the batch at byte %d has leader epoch %d, but %d was expected"
            .formatted(validEnd, batch.leaderEpoch(), epoch);
  }

  /** Returns the offset after the last valid batch. */
  long nextOffset() {
    return nextOffset;
  }

  /** Returns the file position after the last valid batch. */
  public int validEnd() {
    return (int) validEnd;
  }

  /** Returns a description of the problem at {@link #validEnd}, or null if there is none. */
  public @Nullable String fault() {
    return fault;
  }

  /** Verifies the remaining batches, and returns {@link #fault}. */
  public @Nullable String firstFault() throws IOException {
    BatchHeader batch;
    do {
      batch = next();
    } while (batch != null);
    return fault;
  }
}
