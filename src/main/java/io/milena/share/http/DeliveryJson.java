package io.milena.share.http;

import io.milena.common.budget.RecordLimits;
import io.milena.http.HttpFailure;
import io.milena.http.view.Decoding;
import io.milena.http.view.RecordJson;
import io.milena.http.view.RecordsBody;
import io.milena.share.AcquiredRange;
import io.milena.share.relay.GroupTopic;
import io.milena.share.relay.TakeResult;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.batch.OversizedRecordException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Writes the jobs of one round. Each is a record in the notation of streams, with its receipt. */
final class DeliveryJson {

  /** How the jobs of a request are written. */
  record Format(GroupTopic groupTopic, String topic, RecordJson json, Decoding decoding) {}

  private final Format format;
  private final TakeRound round;
  private final RecordsBody body;
  private final List<byte[]> jobs = new ArrayList<>();
  private final SequencedMap<Receipt, HttpFailure> oversized = new LinkedHashMap<>();
  private long recordBytes;
  private long textBytes;

  DeliveryJson(Format format, TakeRound round, RecordsBody body) {
    this.format = format;
    this.round = round;
    this.body = body;
  }

  /**
   * Writes the jobs, and returns false if only some of them fit into a response. A leader cannot
   * know their size as text, nor the decompressed size of those that it read for Kafka's clients.
   *
   * @throws HttpFailure 503 if memory is short
   */
  boolean write() {
    for (TakeResult result : round.results()) {
      for (TakeResult.Locked locked : result.partitions()) {
        if (!write(locked, result.lockDurationMs())) {
          return false;
        }
      }
    }
    return true;
  }

  /** Returns the text of each job that was written. */
  List<byte[]> jobs() {
    return jobs;
  }

  /** Returns the jobs that are too large for any response. */
  SequencedMap<Receipt, HttpFailure> oversized() {
    return oversized;
  }

  private boolean write(TakeResult.Locked locked, int lockMs) {
    ArrayDeque<AcquiredRange> ranges = new ArrayDeque<>(locked.ranges());
    for (RecordBatch batch : locked.records().batches()) {
      batch.ensureValid();
      // Appends need the shared memory for decompressors, so it must not be held during a wait.
      long bufferBytes = BatchReader.bufferBytes(batch);
      body.reserve(bufferBytes);
      try (BatchReader records = BatchReader.openReserved(batch)) {
        while (!ranges.isEmpty() && records.advanceTo(ranges.element().firstOffset())) {
          AcquiredRange range = ranges.element();
          try (var _ = body.admit(records.sizeBytes(), format.decoding().usesSchemas())) {
            if (!add(locked, records.read(), range.deliveryCount(), lockMs)) {
              return false;
            }
          }
          if (records.offset() >= range.lastOffset()) {
            ranges.remove();
          }
        }
      } finally {
        body.release(bufferBytes);
      }
    }
    return true;
  }

  private boolean add(TakeResult.Locked locked, LogRecord record, int attempt, int lockMs) {
    recordBytes += (long) record.keySize() + record.valueSize();
    if (!jobs.isEmpty()
        && (recordBytes > TakeRound.BYTES_MAX || textBytes > RecordLimits.TEXT_BYTES_MAX)) {
      return false;
    }
    TopicPartition partition = new TopicPartition(format.topic(), locked.partition());
    Receipt receipt =
        new Receipt(
            format.topic(),
            format.groupTopic().partition(locked.partition()),
            record.offset(),
            round.token(),
            record.hasKeyAndHeaders() ? ReplyAddress.of(record.headers()) : null);
    String transaction = locked.transactions().get(record.offset());
    try {
      byte[] text =
          format
              .json()
              .write(
                  partition,
                  format.decoding().show(record),
                  out -> {
                    if (transaction != null) {
                      out.writeStringField("transaction", transaction);
                    }
                    out.writeNumberField("delivery_count", attempt);
                    out.writeNumberField("lock_ms", lockMs);
                    out.writeStringField("receipt", receipt.encode());
                  });
      jobs.add(text);
      textBytes += text.length;
      body.hold(text.length);
    } catch (OversizedRecordException failure) {
      oversized.put(receipt, HttpFailure.oversized(partition, failure));
    }
    return true;
  }
}
