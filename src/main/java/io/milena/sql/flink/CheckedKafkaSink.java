package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import io.milena.sql.recovery.CommitLog;
import io.milena.sql.recovery.RunDirectory;
import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.Committer.CommitRequest;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.connector.kafka.sink.KafkaCommittable;
import org.apache.flink.connector.kafka.sink.KafkaWriterState;
import org.apache.flink.connector.kafka.sink.TwoPhaseCommittingStatefulSink;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.table.data.RowData;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Flink's exactly-once sink, except that it fails if a transaction was aborted.
 *
 * <p>After a restore, Flink commits the transactions of the checkpoint again. If the cluster
 * rejects a commit, Flink logs a warning and continues, because the transaction was usually
 * committed before the crash. If its timeout or an administrator has aborted it instead, its rows
 * are lost. This sink records each commit in a {@link CommitLog} before the writer, which runs on
 * the same thread, can reuse the transactional ID. The coordinator therefore still has the outcome
 * of any transaction that is missing from the log.
 *
 * <p>Flink's writer aborts the open transactions of earlier runs, except those with an ID that the
 * checkpoint lists. A later transaction can have reused that ID, and would hide all further rows
 * until its timeout (FLINK-40626). This sink therefore aborts every transaction that is still open
 * after the committer, which Flink restores first, has committed those of the checkpoint.
 *
 * @param idPrefix the prefix of the query's transactional IDs
 */
record CheckedKafkaSink(String jobId, RunDirectory run, String idPrefix, QuietlyClosingSink sink)
    implements TwoPhaseCommittingStatefulSink<RowData, KafkaWriterState, KafkaCommittable> {

  @Override
  public PrecommittingStatefulSinkWriter<RowData, KafkaWriterState, KafkaCommittable> createWriter(
      WriterInitContext context) throws IOException {
    return restoreWriter(context, List.of());
  }

  @Override
  public PrecommittingStatefulSinkWriter<RowData, KafkaWriterState, KafkaCommittable> restoreWriter(
      WriterInitContext context, Collection<KafkaWriterState> state) throws IOException {
    // Without the lease, the open transactions could be those of a later run.
    run.requireLease();
    JobContext.of(jobId).cluster().abortTransactions(idPrefix);
    WriterState.Written first = new WriterState.Written(-1, (short) 0, ends(JobContext.of(jobId)));
    QuietlyClosingSink.Writer writer =
        sink.restoreWriter(
            context,
            state.stream()
                .filter(each -> each.getTransactionalIdPrefix().equals(idPrefix))
                .toList());
    closeAdmin(writer.writer());
    return new NotingWriter(writer, JobContext.of(jobId), first);
  }

  /** Only the backups of a stream need these offsets, which cost a checkpoint two requests. */
  private static List<Long> ends(JobContext job) {
    Definition sink = requireNonNull(job.translation().sink()).definition();
    if (sink.kind() == Definition.Kind.TABLE || !job.hasBackups()) {
      return List.of();
    }
    Topic topic = job.cluster().require(sink.topic(), AclOperation.WRITE);
    return topic.inOrder(job.cluster().highWatermarks(topic.partitions()));
  }

  /** Adds what it has {@linkplain WriterState.Written written} to each checkpoint. */
  private static final class NotingWriter
      implements PrecommittingStatefulSinkWriter<RowData, KafkaWriterState, KafkaCommittable> {
    private final QuietlyClosingSink.Writer writer;
    private final JobContext job;
    private WriterState.Written written;

    NotingWriter(QuietlyClosingSink.Writer writer, JobContext job, WriterState.Written first) {
      this.writer = writer;
      this.job = job;
      this.written = first;
    }

    @Override
    public void write(RowData row, SinkWriter.Context context)
        throws IOException, InterruptedException {
      writer.write(row, context);
    }

    @Override
    public void flush(boolean endOfInput) throws IOException, InterruptedException {
      writer.flush(endOfInput);
    }

    /** The rows have been flushed, and the writer sends no others before this returns. */
    @Override
    public Collection<KafkaCommittable> prepareCommit() throws IOException, InterruptedException {
      Collection<KafkaCommittable> transactions = writer.prepareCommit();
      for (KafkaCommittable each : transactions) {
        written = new WriterState.Written(each.getProducerId(), each.getEpoch(), ends(job));
      }
      return transactions;
    }

    @Override
    public List<KafkaWriterState> snapshotState(long checkpointId) throws IOException {
      return writer.snapshotState(checkpointId).stream()
          .<KafkaWriterState>map(state -> new WriterState(state, written))
          .toList();
    }

    @Override
    public void close() {
      writer.close();
    }
  }

  /**
   * Flink's writer needs an admin client only while it starts, and never closes it. Its thread
   * would outlive the job, and on a cluster keep the job's classes in memory.
   */
  private static void closeAdmin(Object writer) {
    try {
      Field field = writer.getClass().getDeclaredField("adminClient");
      field.setAccessible(true);
      if (field.get(writer) instanceof Admin admin) {
        admin.close(Duration.ZERO);
      }
    } catch (ReflectiveOperationException changed) {
      throw new LinkageError("The Kafka connector has changed", changed);
    }
  }

  @Override
  public SimpleVersionedSerializer<KafkaWriterState> getWriterStateSerializer() {
    return new WriterState.Serializer(sink.getWriterStateSerializer());
  }

  @Override
  public SimpleVersionedSerializer<KafkaCommittable> getCommittableSerializer() {
    return sink.getCommittableSerializer();
  }

  @Override
  public Committer<KafkaCommittable> createCommitter(CommitterInitContext context)
      throws IOException {

    CommitLog log = new CommitLog(run);
    return new CheckedCommitter(
        sink.createCommitter(context), idPrefix, run, log, JobContext.of(jobId).cluster().admin());
  }

  private record CheckedCommitter(
      Committer<KafkaCommittable> committer,
      String idPrefix,
      RunDirectory run,
      CommitLog log,
      Admin admin)
      implements Committer<KafkaCommittable> {

    @Override
    public void commit(Collection<CommitRequest<KafkaCommittable>> requests)
        throws IOException, InterruptedException {
      for (CommitRequest<KafkaCommittable> request : requests) {
        run.requireLease();
        KafkaCommittable transaction = request.getCommittable();
        if (!transaction.getTransactionalId().startsWith(idPrefix)) {
          continue; // It is in the backup from which the query has started, and was committed then.
        }
        boolean isLogged = log.contains(transaction.getProducerId(), transaction.getEpoch());
        boolean isRestored = transaction.getProducer().isEmpty();
        if (isRestored && !isLogged) {
          requireNotAborted(transaction);
        }
        Attempt attempt = new Attempt(request);
        committer.commit(List.of(attempt));
        if (!isLogged) {
          if (attempt.failure != null) {
            requireCommitted(transaction, attempt.failure);
          }
          log.add(transaction.getProducerId(), transaction.getEpoch());
        }
      }
    }

    /**
     * An administrator can abort a transaction in its partitions without notifying the coordinator
     * (KIP-664). The commit would then succeed.
     */
    private void requireNotAborted(KafkaCommittable transaction) {
      TransactionDescription current =
          describe(transaction)
              .orElseThrow(() -> new AbortedTransactionException(transaction.getTransactionalId()));
      if (current.state() != TransactionState.ONGOING) {
        return;
      }
      boolean isOpenEverywhere =
          StatementException.await(
                  admin.describeProducers(current.topicPartitions()).all(),
                  "check transaction " + transaction.getTransactionalId())
              .values()
              .stream()
              .allMatch(partition ->
                  partition.activeProducers().stream()
                      .anyMatch(producer ->
                          producer.producerId() == transaction.getProducerId()
                              && producer.currentTransactionStartOffset().isPresent()));
      if (!isOpenEverywhere && !isCommitted(transaction)) {
        throw new AbortedTransactionException(transaction.getTransactionalId());
      }
    }

    private void requireCommitted(KafkaCommittable transaction, Throwable failure) {
      if (isCommitted(transaction)) {
        return;
      }
      boolean isStillOpen =
          describe(transaction)
              .filter(current ->
                  current.state() == TransactionState.ONGOING
                      && current.producerId() == transaction.getProducerId()
                      && current.producerEpoch() == transaction.getEpoch())
              .isPresent();
      throw isStillOpen
          ? new StatementException(
              "Cannot commit transaction %s: %s"
                  .formatted(
                      transaction.getTransactionalId(), StatementException.describe(failure)),
              failure)
          : new AbortedTransactionException(transaction.getTransactionalId());
    }

    private boolean isCommitted(KafkaCommittable transaction) {
      return describe(transaction)
          .map(TransactionDescription::state)
          .filter(state ->
              state == TransactionState.PREPARE_COMMIT || state == TransactionState.COMPLETE_COMMIT)
          .isPresent();
    }

    /** Returns empty if the transactional ID has expired. */
    private Optional<TransactionDescription> describe(KafkaCommittable transaction) {
      String id = transaction.getTransactionalId();
      try {
        return Optional.of(
            StatementException.await(
                admin.describeTransactions(List.of(id)).description(id),
                "check whether transaction " + id + " was committed"));
      } catch (StatementException failure) {
        if (failure.getCause() instanceof TransactionalIdNotFoundException) {
          return Optional.empty();
        }
        throw failure;
      }
    }

    @Override
    public void close() {
      Utils.closeQuietly(committer, "the committer of a query"); // See QuietlyClosingSink.
    }
  }

  /** Captures the outcome of a commit. Flink regards a request without a signal as committed. */
  private static final class Attempt implements CommitRequest<KafkaCommittable> {
    private final CommitRequest<KafkaCommittable> request;
    private @Nullable Throwable failure;

    Attempt(CommitRequest<KafkaCommittable> request) {
      this.request = request;
    }

    @Override
    public KafkaCommittable getCommittable() {
      return request.getCommittable();
    }

    @Override
    public int getNumberOfRetries() {
      return request.getNumberOfRetries();
    }

    @Override
    public void signalFailedWithKnownReason(Throwable reason) {
      failure = reason;
    }

    @Override
    public void signalFailedWithUnknownReason(Throwable reason) {
      failure = reason;
    }

    /** The producer has already retried until its timeout. The next run tries again. */
    @Override
    public void retryLater() {
      failure = new StatementException("The transaction coordinator is unavailable.");
    }

    @Override
    public void updateAndRetryLater(KafkaCommittable committable) {
      retryLater();
    }

    @Override
    public void signalAlreadyCommitted() {}
  }
}
