package io.milena.storage.batch;

import io.milena.common.budget.HeapPart;
import io.milena.common.budget.RecordLimits;
import io.milena.common.budget.WorkingMemory;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Validates the keys and values of a produced batch against an external rule. Only one record is
 * held in memory at a time, and malformed input is tolerated.
 */
public final class RecordInspection {

  private static final int RECORD_BYTES_MAX = Math.min(16 << 20, RecordLimits.TEXT_BYTES_MAX);

  /** The heap size of a tree of JSON for each byte of its text, in the worst case. */
  private static final int TREE_BYTES_PER_BYTE = 64;

  private static final WorkingMemory MEMORY = WorkingMemory.of(HeapPart.VALIDATION);

  /** Validation can take seconds, so its decompressors do not use the memory of other readers. */
  private static final WorkingMemory BLOCKS = WorkingMemory.of(HeapPart.VALIDATION_BLOCKS);

  /** A rule that records must satisfy. */
  public interface Rule {
    /**
     * Returns whether the rule needs a header. Others are skipped, as a record may have millions.
     */
    boolean needs(String header);

    /**
     * Returns a description of the problem with a record, or null if it is valid.
     *
     * @param headers the last header of each name that the rule needs
     */
    @Nullable String fault(@Nullable ByteBuffer key, @Nullable ByteBuffer value, Header[] headers);
  }

  private RecordInspection() {}

  /**
   * Validates the first batch. Returns a rejection that lists the invalid records (KIP-467), or
   * null if the batch is valid.
   *
   * @param nanoTime a monotonic clock
   * @param workNanosMax the time after which the batch is rejected. Waiting for memory does not
   *     count, because other batches cause it.
   */
  public static AppendOutcome.@Nullable Rejected validate(
      MemoryRecords records, Rule rule, LongSupplier nanoTime, long workNanosMax) {
    ByteBuffer batch = records.buffer();
    int position = batch.position();
    try {
      int size = BatchLayout.sizeBytes(batch, position);
      AppendOutcome.Rejected oversized = CompressedBatches.checkSnappyFrames(batch, position, size);
      if (oversized != null) {
        return oversized;
      }
      try (var _ = BLOCKS.reserve(CompressedBatches.blockBytes(batch, position, size));
          DataInputStream in =
              new DataInputStream(CompressedBatches.decompress(batch, position, size))) {
        return validate(in, BatchLayout.recordCount(batch, position), rule, nanoTime, workNanosMax);
      }
    } catch (IOException | RuntimeException unreadable) {
      // The log's own validation describes a malformed batch in more detail.
      return new AppendOutcome.Rejected(
          Errors.INVALID_RECORD, "the records cannot be validated: " + unreadable);
    }
  }

  private static AppendOutcome.@Nullable Rejected validate(
      DataInputStream in, int count, Rule rule, LongSupplier nanoTime, long workNanosMax)
      throws IOException {
    RecordFaults faults = RecordFaults.withoutRules();
    long deadlineNanos = nanoTime.getAsLong() + workNanosMax;
    for (int i = 0; i < count; i++) {
      int size = ByteUtils.readVarint(in);
      if (size > RECORD_BYTES_MAX) {
        faults.add(
            i,
            "its size of %d bytes exceeds the validation limit of %d bytes"
                .formatted(size, RECORD_BYTES_MAX));
        break;
      }
      long nowNanos = nanoTime.getAsLong();
      if (nowNanos - deadlineNanos > 0) {
        faults.add(i, "validating the batch takes too long: send smaller batches");
        break;
      }
      try (var _ = MEMORY.reserve((long) TREE_BYTES_PER_BYTE * size)) {
        deadlineNanos += nanoTime.getAsLong() - nowNanos;
        byte[] record = new byte[size];
        in.readFully(record);
        String fault = fault(ByteBuffer.wrap(record), rule);
        if (fault != null) {
          faults.add(i, fault);
        }
      }
    }
    return faults.rejection();
  }

  private static @Nullable String fault(ByteBuffer record, Rule rule) {
    record.get(); // attributes
    ByteUtils.readVarlong(record); // timestamp delta
    ByteUtils.readVarint(record); // offset delta
    ByteBuffer key = readField(record);
    ByteBuffer value = readField(record);
    List<Header> headers = new ArrayList<>();
    for (int remaining = ByteUtils.readVarint(record); remaining > 0; remaining--) {
      String name = Utils.utf8(readField(record));
      ByteBuffer content = readField(record);
      if (rule.needs(name)) {
        headers.removeIf(each -> each.key().equals(name));
        headers.add(new RecordHeader(name, Utils.toNullableArray(content)));
      }
    }
    return rule.fault(key, value, headers.toArray(Header[]::new));
  }

  private static @Nullable ByteBuffer readField(ByteBuffer record) {
    return Utils.readBytes(record, ByteUtils.readVarint(record));
  }
}
