package io.milena.share.actor;

import io.milena.metadata.config.group.DeadLetterConfig;
import io.milena.share.FailedRecord;
import io.milena.storage.batch.LogRecord;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Writes failed records to the dead-letter topic of their group. */
public interface DeadLetterSink {

  /**
   * A failure and its record.
   *
   * @param original the record, or null if it is no longer in the log
   */
  record Letter(FailedRecord failure, @Nullable LogRecord original) {}

  /**
   * Writes as many of the first letters as fit into one batch. It does not block or retry.
   *
   * @return the number of letters that were replicated, which is at least 1. If the stage fails,
   *     the message of its exception is meant for an operator.
   */
  CompletionStage<Integer> write(
      String groupId, DeadLetterConfig config, TopicPartition source, List<Letter> letters);

  /** Returns why a write with these settings would fail, or an empty string if none is known. */
  String problem(DeadLetterConfig config, String sourceTopic);
}
