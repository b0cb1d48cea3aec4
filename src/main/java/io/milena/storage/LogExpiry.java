package io.milena.storage;

import io.milena.storage.batch.LogConfig;
import io.milena.storage.manifest.LogStep;
import io.milena.storage.manifest.ManifestWrite.Postponed;
import io.milena.storage.segment.LogFailedException;
import java.util.function.Supplier;

/** Advances the start of a log, by its retention limits or on request. */
final class LogExpiry {

  private static final long NO_LIMIT = -1;

  private LogExpiry() {}

  /**
   * See {@link PartitionLog#enforceRetention}.
   *
   * @param isUploaded whether the bucket has the records, so that the local limits apply
   * @param endOffset the exclusive end of the records that may be deleted
   */
  static LogStep<Integer> enforce(
      LogState log,
      Supplier<LogAppender> appender,
      boolean isUploaded,
      long nowMs,
      long expiryMs,
      long endOffset) {
    LogConfig config = log.config;
    long retentionMs = isUploaded ? config.localRetentionMs() : config.explicitRetentionMs();
    long retentionBytes =
        isUploaded
            ? config.localRetentionBytes()
            : config.delete() ? config.retentionBytes() : NO_LIMIT;
    return log.operation(
        "deleting old segments",
        () -> {
          LogFailedException.unlessShortage(log.manifest::maintain);
          int count =
              Retention.deletable(
                  log.view, retentionMs, retentionBytes, expiryMs, endOffset, isUploaded);
          long oldStart = log.logStartOffset;
          return SegmentDeletion.delete(log, appender, count, isUploaded, nowMs)
              .thenCompose(deleted -> {
                String prefix = isUploaded ? "local." : "";
                Retention.logDeletion(
                    log.partition,
                    oldStart,
                    log.logStartOffset,
                    retentionBytes >= 0 && log.view.sizeBytes() >= retentionBytes
                        ? prefix + "retention.bytes=" + retentionBytes
                        : prefix + "retention.ms=" + retentionMs);
                return LogStep.of(deleted);
              });
        });
  }

  /**
   * See {@link PartitionLog#advanceLogStartOffset}.
   *
   * @param isBinding whether all replicas must delete the records
   */
  static LogStep<Void> advanceStart(LogState log, long offset, boolean isBinding) {
    if (offset > log.logEndOffset) {
      throw new IllegalArgumentException(
          "log start offset " + offset + " is beyond the log end offset " + log.logEndOffset);
    }
    boolean isDurable = log.config.durability() == LogConfig.Durability.FSYNC;
    boolean isAdvanced = offset > (isBinding ? log.view.deletedOffset() : log.logStartOffset);
    if (!isAdvanced && !isDurable) {
      return LogStep.done();
    }
    Postponed postponed = isDurable ? Postponed.NEVER : Postponed.ON_FULL_DISK;
    return log.operation(
        "deleting the records before offset " + offset,
        () ->
            isAdvanced
                ? log.moveLogStart(offset, isBinding, postponed, isDurable)
                : LogStep.done().thenRun(log.manifest::sync)); // An earlier sync may have failed.
  }
}
