package io.milena.share.actor;

import io.milena.broker.coordinator.Moment;
import io.milena.metadata.config.group.DeadLetterConfig;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaView;
import io.milena.share.FailedRecord;
import io.milena.share.FailureCause;
import io.milena.share.partition.SharePartition;
import io.milena.storage.batch.LogRecord;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.RemoteReadException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the failed records of a share-partition to the {@link DeadLetterSink}, one batch at a
 * time. A record is completed only after its dead letter is replicated. Confined to its actor.
 */
final class DeadLetterRelay {

  private static final Logger LOG = LoggerFactory.getLogger(DeadLetterRelay.class);
  private static final int LETTERS_MAX = 500;
  private static final int BYTES_MAX = 1024 * 1024;
  private static final int DECODED_BYTES_MAX = 4 * 1024 * 1024;
  private static final long RETRY_MS = 1_000;
  private static final long LOG_INTERVAL_MS = 60_000;

  private final SharePartition partition;
  private final BatchDecoder decoder;
  private final ShareEnvironment environment;
  private final String groupId;
  private final Replica replica;
  private final TopicPartition source;
  private final Executor actor;
  private boolean isWriting;
  private long retryAtMs = Long.MIN_VALUE;
  private long logAtMs = Long.MIN_VALUE;
  private String problem = "";

  DeadLetterRelay(
      SharePartition partition,
      BatchDecoder decoder,
      ShareEnvironment environment,
      String groupId,
      Replica replica,
      Executor actor) {
    this.partition = partition;
    this.decoder = decoder;
    this.environment = environment;
    this.groupId = groupId;
    this.replica = replica;
    this.source = replica.partition();
    this.actor = actor;
  }

  /** Starts the next write, unless one is in flight or has failed recently. */
  void advance(ReplicaView view, DeadLetterConfig config, Moment now) {
    if (isWriting || now.monotonicMs() < retryAtMs) {
      return;
    }
    List<FailedRecord> failures =
        partition.deadLetters(config.topic().isEmpty() ? Integer.MAX_VALUE : LETTERS_MAX);
    if (failures.isEmpty()) {
      return;
    }
    if (config.topic().isEmpty()) {
      discard(failures, now);
      return;
    }
    try {
      var _ =
          environment
              .deadLetters()
              .write(groupId, config, source, read(view, failures))
              .whenCompleteAsync(this::onWritten, actor);
      isWriting = true;
    } catch (RemoteReadException remote) {
      if (!remote.isPending()) {
        onFailure(remote);
      }
    } catch (CorruptSegmentException corrupt) {
      var _ = replica.onCorruptRead(corrupt.offset());
      onFailure(corrupt);
    } catch (IOException | KafkaException | UncheckedIOException failure) {
      onFailure(failure);
    }
  }

  /** Returns why the latest write failed, or an empty string if it did not. */
  String problem() {
    return problem;
  }

  private void discard(List<FailedRecord> failures, Moment now) {
    problem = "";
    partition.onDiscarded(failures.size());
    if (mayLog(now)) {
      FailedRecord first = failures.getFirst();
      LOG.warn(
          "Share group {} discarded offset {} of {} ({}): {} Its errors.deadletterqueue.topic.name"
              + " is empty, so it keeps no failed records. This is logged at most once a minute.",
          groupId,
          first.offset(),
          source,
          first.cause().label(),
          first.message());
    }
  }

  private List<DeadLetterSink.Letter> read(ReplicaView view, List<FailedRecord> failures)
      throws IOException {
    List<DeadLetterSink.Letter> letters = new ArrayList<>();
    long sizeBytes = 0;
    // Small records in many large batches are expensive too, and this runs on a network loop.
    long decodedBytes = 0;

    for (int i = 0;
        i < failures.size() && sizeBytes < BYTES_MAX && decodedBytes < DECODED_BYTES_MAX;
        i++) {
      FailedRecord failure = failures.get(i);
      StoredBatch batch =
          failure.cause() == FailureCause.DELETED || failure.offset() < view.log().logStartOffset()
              ? null
              : new BatchFinder(view.log(), view.highWatermark(), false).find(failure.offset());
      List<LogRecord> match = new ArrayList<>(1);
      if (batch != null) {
        decodedBytes +=
            decoder.cachedBatch(failure.offset(), failure.offset()) == null ? batch.sizeBytes() : 0;
        decoder.forEach(batch, failure.offset(), failure.offset(), match::add);
      }
      LogRecord original = match.isEmpty() ? null : match.getFirst();
      sizeBytes += original == null ? 0 : LogRecord.heapBytes(original);
      letters.add(new DeadLetterSink.Letter(failure, original));
    }
    return letters;
  }

  private void onWritten(Integer count, @Nullable Throwable failure) {
    isWriting = false;
    if (failure == null) {
      problem = "";
      partition.onDeadLettered(count);
    } else {
      onFailure(Errors.maybeUnwrapException(failure));
    }
  }

  private void onFailure(Throwable failure) {
    Moment now = environment.now();
    retryAtMs = now.monotonicMs() + RETRY_MS;
    problem = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    if (mayLog(now)) {
      LOG.warn(
          "Share group {} cannot write the dead letters of {}, and keeps the failed records until"
              + " it can: {}",
          groupId,
          source,
          failure.getMessage());
    }
  }

  private boolean mayLog(Moment now) {
    if (now.monotonicMs() < logAtMs) {
      return false;
    }
    logAtMs = now.monotonicMs() + LOG_INTERVAL_MS;
    return true;
  }
}
