package io.milena.share.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.milena.http.view.Decoding;
import io.milena.http.view.RecordJson;
import io.milena.share.AcquiredRange;
import io.milena.share.relay.GroupTopic;
import io.milena.share.relay.TakeResult;
import io.milena.storage.batch.CompressedBatches;
import java.util.ArrayDeque;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;

/** Writes the jobs of a take. Each is a record in the notation of streams, with its receipt. */
record DeliveryJson(GroupTopic groupTopic, String topic, RecordJson json, Decoding decoding) {

  /** Appends the jobs of a round to an array. */
  void write(TakeRound round, ArrayNode records) {
    for (TakeResult result : round.results()) {
      for (TakeResult.Locked locked : result.partitions()) {
        forEachLocked(
            locked,
            (record, attempt) -> {
              Receipt receipt =
                  new Receipt(
                      topic,
                      groupTopic.partition(locked.partition()),
                      record.offset(),
                      round.token(),
                      ReplyAddress.of(record.headers()));
              byte[] delivered =
                  json.write(
                      new TopicPartition(topic, locked.partition()),
                      decoding.show(record),
                      out -> {
                        out.writeNumberField("delivery_count", attempt);
                        out.writeNumberField("lock_ms", result.lockDurationMs());
                        out.writeStringField("receipt", receipt.encode());
                      });
              records.addRawValue(new RawValue(Utils.utf8(delivered)));
            });
      }
    }
  }

  /** Passes each locked record to an action, with the number of its delivery attempt. */
  private static void forEachLocked(TakeResult.Locked locked, ObjIntConsumer<Record> action) {
    ArrayDeque<AcquiredRange> ranges = new ArrayDeque<>(locked.ranges());
    for (RecordBatch batch : locked.records().batches()) {
      batch.ensureValid();
      try (CloseableIterator<Record> records =
          ((DefaultRecordBatch) batch)
              .streamingIterator(BufferSupplier.NO_CACHING, CompressedBatches.RECORD_BYTES_MAX)) {
        while (!ranges.isEmpty() && records.hasNext()) {
          Record record = records.next();
          AcquiredRange range = ranges.element();
          if (record.offset() >= range.firstOffset()) {
            action.accept(record, range.deliveryCount());
          }
          if (record.offset() >= range.lastOffset()) {
            ranges.remove();
          }
        }
      }
    }
  }
}
