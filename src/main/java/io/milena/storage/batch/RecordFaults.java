package io.milena.storage.batch;

import io.milena.common.Durations;
import io.milena.storage.batch.AppendOutcome.RecordFault;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Validates individual records (KIP-467): a compacted topic requires a key, and the timestamp must
 * be within the configured limits. Collects the violations and tracks the largest timestamp.
 */
final class RecordFaults {

  /** The maximum number of record errors to report. The whole batch is rejected regardless. */
  static final int FAULTS_MAX = 1_000;

  private static final int FAULTS_IN_MESSAGE_MAX = 3;

  private final boolean needsKey;
  private final boolean checksTimestamps;
  private final long oldestMs;
  private final long newestMs;
  private final int maxDecompressedBytes;
  private List<RecordFault> faults = List.of();
  private boolean invalidTimestamp;
  private int faultCount;
  private long maxTimestampMs = RecordBatch.NO_TIMESTAMP;

  private RecordFaults(
      boolean needsKey,
      boolean checksTimestamps,
      long oldestMs,
      long newestMs,
      int maxDecompressedBytes) {
    this.maxDecompressedBytes = maxDecompressedBytes;
    this.needsKey = needsKey;
    this.checksTimestamps = checksTimestamps;
    this.oldestMs = oldestMs;
    this.newestMs = newestMs;
  }

  static RecordFaults of(LogConfig config, boolean checksTimestamps, long nowMs) {
    return new RecordFaults(
        config.compact(),
        checksTimestamps,
        oldestMs(config, nowMs),
        newestMs(config, nowMs),
        config.maxDecompressedBytes());
  }

  /** Returns a collector without built-in rules, to which the caller can {@link #add} errors. */
  static RecordFaults withoutRules() {
    return new RecordFaults(false, false, 0, 0, Integer.MAX_VALUE);
  }

  /** Returns the inclusive lower limit of timestamps. */
  static long oldestMs(LogConfig config, long nowMs) {
    return nowMs - config.timestampBeforeMaxMs();
  }

  /** Returns the inclusive upper limit of timestamps. */
  static long newestMs(LogConfig config, long nowMs) {
    return Durations.deadlineMs(nowMs, config.timestampAfterMaxMs());
  }

  /** Returns whether a timestamp is absent or within the limits. */
  static boolean timestampFits(long timestampMs, long oldestMs, long newestMs) {
    return timestampMs == RecordBatch.NO_TIMESTAMP
        || (timestampMs >= oldestMs && timestampMs <= newestMs);
  }

  /** Validates the record at an index of the batch. */
  void check(int batchIndex, long timestampMs, boolean hasKey) {
    if (timestampMs > maxTimestampMs) {
      maxTimestampMs = timestampMs;
    }
    if (needsKey && !hasKey) {
      add(batchIndex, "a record of a compacted topic needs a key");
    } else if (checksTimestamps && !timestampFits(timestampMs, oldestMs, newestMs)) {
      invalidTimestamp = true;
      add(
          batchIndex,
          "timestamp " + timestampMs + " is outside of [" + oldestMs + ", " + newestMs + "]");
    }
  }

  /** Checks the size of a record of a compressed batch, without its length field. */
  void checkDecompressed(int batchIndex, int bodyBytes) {
    if (bodyBytes > maxDecompressedBytes) {
      add(
          batchIndex,
          "its %d bytes exceed max.decompressed.message.bytes, %d"
              .formatted(bodyBytes, maxDecompressedBytes));
    }
  }

  void add(int batchIndex, String message) {
    faultCount++;
    if (faults.isEmpty()) {
      faults = new ArrayList<>();
    }
    if (faults.size() < FAULTS_MAX) {
      faults.add(new RecordFault(batchIndex, message));
    }
  }

  /** Returns the largest timestamp seen, or -1. */
  long maxTimestampMs() {
    return maxTimestampMs;
  }

  /** Returns the rejection if any record was invalid, otherwise null. */
  AppendOutcome.@Nullable Rejected rejection() {
    if (faultCount == 0) {
      return null;
    }
    if (invalidTimestamp) { // Clients add the message of each record to this one.
      return new AppendOutcome.Rejected(
          Errors.INVALID_TIMESTAMP,
          "One or more records have been rejected due to invalid timestamp",
          List.copyOf(faults));
    }
    StringBuilder message = new StringBuilder();
    message.append(faultCount).append(" of the records were rejected, starting with ");
    for (int i = 0; i < Math.min(faults.size(), FAULTS_IN_MESSAGE_MAX); i++) {
      RecordFault fault = faults.get(i);
      message.append(i == 0 ? "" : "; ");
      message.append("record ").append(fault.batchIndex()).append(": ").append(fault.message());
    }
    return new AppendOutcome.Rejected(
        Errors.INVALID_RECORD, message.toString(), List.copyOf(faults));
  }
}
