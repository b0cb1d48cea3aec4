package io.milena.storage.batch;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** The result of appending record batches from a producer, a coordinator or a leader to a log. */
public sealed interface AppendOutcome {

  /** The offset reported for a duplicate batch whose original offset is no longer cached. */
  long UNKNOWN_OFFSET = -1;

  /**
   * The batches are in the log (written, not necessarily flushed).
   *
   * @param baseOffset offset of the first record appended
   * @param lastOffset offset of the last record appended, inclusive
   * @param logAppendTimeMs the broker's timestamp where the topic uses LogAppendTime, else -1
   */
  record Appended(long baseOffset, long lastOffset, long logAppendTimeMs)
      implements AppendOutcome {}

  /**
   * The batch is a duplicate from an idempotent producer, and nothing was written. The client gets
   * the same response as for the original. Offsets are only known for the producer's last five
   * batches. An older batch can be retried after a leader change, because clients may send new
   * batches to the new leader while responses from the old leader are outstanding.
   *
   * @param baseOffset the offset that was assigned to the original batch, or {@link
   *     #UNKNOWN_OFFSET}
   * @param lastOffset the inclusive last offset of the original batch, or an upper bound for it
   * @param logAppendTimeMs as in {@link Appended}
   */
  record Duplicate(long baseOffset, long lastOffset, long logAppendTimeMs)
      implements AppendOutcome {}

  /**
   * The batches would start a transaction in this partition, and nothing was written. They may be
   * appended again as {@link AppendOrigin#verified} once the transaction coordinator has confirmed
   * that the partition is part of the transaction (KIP-890). Otherwise the transaction could hang
   * and block {@code read_committed} consumers.
   *
   * @param verification the verification ID, which is valid until the producer's next marker
   */
  record Unverified(long verification) implements AppendOutcome {}

  /**
   * The batches were rejected, and nothing was written.
   *
   * @param error the protocol error to return to the client
   * @param message one sentence that describes the problem
   * @param records the individual invalid records (KIP-467), or empty if the problem is not
   *     specific to records
   */
  record Rejected(Errors error, String message, List<RecordFault> records)
      implements AppendOutcome {

    public Rejected(Errors error, String message) {
      this(error, message, List.of());
    }
  }

  /**
   * An invalid record.
   *
   * @param batchIndex the zero-based index of the record in its batch
   * @param message a description of the problem
   */
  record RecordFault(int batchIndex, String message) {}
}
