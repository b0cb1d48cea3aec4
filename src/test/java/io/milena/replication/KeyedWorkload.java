package io.milena.replication;

import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Generates the batches of a compacted topic: updates, tombstones, transactions and markers. */
public final class KeyedWorkload {

  private static final int KEYS = 10;
  private static final int PRODUCERS = 2;

  private KeyedWorkload() {}

  /**
   * Returns a random batch.
   *
   * @param values one value of eight bytes for each record, unless the batch is a marker
   */
  public static MemoryRecords nextBatch(
      RandomGenerator random, long offset, int epoch, byte[]... values) {
    long producerId = random.nextInt(PRODUCERS);
    int kind = random.nextInt(10);
    if (kind < 3) {
      ControlRecordType type =
          random.nextBoolean() ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
      return MemoryRecords.withEndTransactionMarker(
          offset, 0, epoch, producerId, (short) 0, new EndTransactionMarker(type, 0));
    }
    SimpleRecord[] records =
        Arrays.stream(values)
            .map(value ->
                new SimpleRecord(
                    0,
                    new byte[] {(byte) random.nextInt(KEYS)},
                    random.nextInt(3) == 0 ? null : value))
            .toArray(SimpleRecord[]::new);
    return kind < 5
        ? MemoryRecords.withTransactionalRecords(
            offset, Compression.NONE, producerId, (short) 0, 0, epoch, records)
        : MemoryRecords.withRecords(offset, Compression.NONE, epoch, records);
  }
}
