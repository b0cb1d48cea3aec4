package io.milena.sql.flink;

import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.Committer.CommitRequest;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.connector.kafka.sink.KafkaCommittable;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.KafkaWriterState;
import org.apache.flink.connector.kafka.sink.TwoPhaseCommittingStatefulSink;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.table.data.RowData;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;

/**
 * Flink's exactly-once sink, except that it fails if a transaction has expired.
 *
 * <p>After a restore, Flink commits the transactions of the checkpoint again. If the cluster
 * rejects a commit, Flink logs a warning and continues, because the transaction was usually
 * committed before the crash. If it was aborted by its timeout instead, its rows are lost. The
 * transaction coordinator can tell the two apart: ending a transaction increments the producer
 * epoch once (KIP-890), and any reuse of the transactional ID increments it again.
 */
record CheckedKafkaSink(String jobId, KafkaSink<RowData> sink)
    implements TwoPhaseCommittingStatefulSink<RowData, KafkaWriterState, KafkaCommittable> {

  @Override
  public PrecommittingStatefulSinkWriter<RowData, KafkaWriterState, KafkaCommittable> createWriter(
      WriterInitContext context) throws IOException {
    return restoreWriter(context, List.of());
  }

  @Override
  public PrecommittingStatefulSinkWriter<RowData, KafkaWriterState, KafkaCommittable> restoreWriter(
      WriterInitContext context, Collection<KafkaWriterState> state) throws IOException {
    TwoPhaseCommittingStatefulSink<RowData, KafkaWriterState, KafkaCommittable> writers = sink;
    return writers.restoreWriter(context, state);
  }

  @Override
  public SimpleVersionedSerializer<KafkaWriterState> getWriterStateSerializer() {
    return sink.getWriterStateSerializer();
  }

  @Override
  public SimpleVersionedSerializer<KafkaCommittable> getCommittableSerializer() {
    return sink.getCommittableSerializer();
  }

  @Override
  @SuppressWarnings("try") // Flink declares that close() throws Exception.
  public Committer<KafkaCommittable> createCommitter(CommitterInitContext context) {
    Committer<KafkaCommittable> committer = sink.createCommitter(context);
    Admin admin = JobContext.of(jobId).cluster().admin();
    return new Committer<>() {
      @Override
      public void commit(Collection<CommitRequest<KafkaCommittable>> requests)
          throws IOException, InterruptedException {
        committer.commit(
            requests.stream()
                .<CommitRequest<KafkaCommittable>>map(request -> new Checked(request, admin))
                .toList());
      }

      @Override
      public void close() throws Exception {
        committer.close();
      }
    };
  }

  private record Checked(CommitRequest<KafkaCommittable> request, Admin admin)
      implements CommitRequest<KafkaCommittable> {

    @Override
    public void signalFailedWithKnownReason(Throwable reason) {
      KafkaCommittable transaction = request.getCommittable();
      String id = transaction.getTransactionalId();
      if (transaction.getProducer().isPresent()) {
        // The transaction is not from a restored checkpoint, so this was its first commit.
        throw new ExpiredTransactionException(id);
      }
      TransactionDescription current =
          StatementException.await(
              admin.describeTransactions(List.of(id)).description(id),
              "check whether transaction " + id + " was committed");
      boolean isAborted =
          current.state() == TransactionState.COMPLETE_ABORT
              || current.state() == TransactionState.PREPARE_ABORT;
      if (isAborted
          && current.producerId() == transaction.getProducerId()
          && current.producerEpoch() <= transaction.getEpoch() + 1) {
        throw new ExpiredTransactionException(id);
      }
      request.signalAlreadyCommitted();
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
    public void signalFailedWithUnknownReason(Throwable reason) {
      request.signalFailedWithUnknownReason(reason);
    }

    @Override
    public void retryLater() {
      request.retryLater();
    }

    @Override
    public void updateAndRetryLater(KafkaCommittable committable) {
      request.updateAndRetryLater(committable);
    }

    @Override
    public void signalAlreadyCommitted() {
      request.signalAlreadyCommitted();
    }
  }
}
