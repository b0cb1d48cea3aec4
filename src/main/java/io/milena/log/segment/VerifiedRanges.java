package io.milena.log.segment;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Tracks the range of a sealed segment that has been verified since the node started, so that most
 * reads only verify one batch. Any thread may use it. A range that is forgotten is verified again.
 */
final class VerifiedRanges {

  private static final int BUFFER_BYTES = 128 * 1024;

  private static final ThreadLocal<ByteBuffer> BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BUFFER_BYTES));

  private record Range(int from, int to) {}

  private volatile Range known = new Range(0, 0);

  /**
   * Verifies a range that starts at a batch. The first batch is always verified, because a client
   * may be refetching it after finding it corrupt.
   *
   * @param to the exclusive end, which must not be inside the first batch but may be inside a later
   *     one
   * @return the end of the bytes that may be sent, which is the start of the range if the first
   *     batch is corrupt
   */
  int check(SegmentReader reader, SegmentReader.Located first, int to, CheckBudget budget)
      throws IOException {
    int from = first.positionBytes();
    int second = from + first.header().sizeBytes();
    Range before = known;
    boolean isRestKnown = before.from <= second && to <= before.to;
    int end = isRestKnown ? second : reader.sizeBytes();
    long enough = isRestKnown ? second : Math.clamp((long) from + budget.leftBytes(), second, to);
    BatchScanner scanner =
        BatchScanner.verifying(reader.segment().channel(), from, end, BUFFER.get());
    BatchHeader batch;
    do {
      batch = scanner.next();
    } while (batch != null && scanner.validEnd() < enough);
    int verified = (int) scanner.validEnd();
    if (isRestKnown) {
      return verified == second ? to : from;
    }
    budget.use(verified - from);
    add(from, verified);
    return Math.min(to, verified);
  }

  private void add(int from, int to) {
    Range before = known;
    boolean touches = from <= before.to && before.from <= to;
    known =
        touches
            ? new Range(Math.min(from, before.from), Math.max(to, before.to))
            : new Range(from, to);
  }

  /** Forgets the verified range after the segment's contents have changed. */
  void clear() {
    known = new Range(0, 0);
  }
}
