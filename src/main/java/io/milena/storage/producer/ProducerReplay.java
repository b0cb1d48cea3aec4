package io.milena.storage.producer;

import io.milena.storage.batch.BatchHeader;
import io.milena.storage.segment.BatchScanner;
import io.milena.storage.segment.CompletedTransaction;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentIndex;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Updates the producer state from batches that are in the log. */
public final class ProducerReplay {

  private ProducerReplay() {}

  /**
   * Replays the given segments from the state's end offset on.
   *
   * @param onTimestamp receives the timestamp of each batch that has been applied
   */
  public static void replay(
      Collection<Segment> segments, ProducerStates producers, LongConsumer onTimestamp)
      throws IOException {
    for (Segment segment : segments) {
      if (segment.sizeBytes() > 0 && segment.nextOffset() > producers.endOffset()) {
        replay(segment, producers, onTimestamp);
      }
    }
  }

  private static void replay(Segment segment, ProducerStates producers, LongConsumer onTimestamp)
      throws IOException {
    SegmentIndex offsets = segment.verifiedIndex(SegmentIndex.Kind.OFFSET);
    int from = segment.indexedPosition(offsets, segment.sizeBytes(), producers.endOffset(), 0);
    for (DamagedRange range : segment.damage()) {
      if (range.position() >= from) {
        replay(segment, from, range.position(), producers, onTimestamp);
        producers.skipTo(range.nextOffset());
        from = range.endPosition();
      }
    }
    replay(segment, from, segment.sizeBytes(), producers, onTimestamp);
  }

  private static void replay(
      Segment segment, int from, int to, ProducerStates producers, LongConsumer onTimestamp)
      throws IOException {
    BatchScanner scanner = BatchScanner.sharingBuffer(segment.channel(), from, to);
    for (BatchHeader batch = scanner.next(); batch != null; batch = scanner.next()) {
      if (batch.lastOffset() >= producers.endOffset()) {
        applyBatch(producers, null, scanner.producerBytes(), 0);
        onTimestamp.accept(batch.maxTimestamp());
      }
    }
    if (scanner.fault() != null) {
      throw new CorruptSegmentException(segment, scanner.fault());
    }
  }

  /**
   * Applies one batch to the producer state.
   *
   * @param segment the segment that indexes a transaction aborted by this batch, or null if the
   *     transaction is already indexed
   */
  public static void applyBatch(
      ProducerStates producers, @Nullable Segment segment, ByteBuffer batch, int position)
      throws IOException {
    CompletedTransaction completed = producers.update(batch, position);
    if (completed == null) {
      return;
    }
    if (segment != null && completed.aborted()) {
      segment.addAborted(
          new TransactionIndex.Entry(
              completed.producerId(),
              completed.firstOffset(),
              completed.lastOffset(),
              producers.lastStableOffset(completed)));
    }
    producers.complete(completed);
  }
}
