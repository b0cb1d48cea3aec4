package io.milena.sql.flink;

import io.milena.sql.recovery.RunDirectory;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.connector.kafka.sink.KafkaCommittable;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.KafkaWriterState;
import org.apache.flink.connector.kafka.sink.TwoPhaseCommittingStatefulSink;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.connector.sink2.CommittableMessage;
import org.apache.flink.streaming.api.connector.sink2.SupportsPostCommitTopology;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.table.data.RowData;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Flink's Kafka sink, except that its writers log a failure to close instead of throwing it.
 *
 * <p>Flink stops the TaskManager, with the tasks of all other queries, if a cancelled task throws
 * while it closes. A writer does so after its producer has failed, for example because its token
 * has expired. No row is lost, because the rows of a checkpoint were flushed before it completed,
 * and the next run aborts a transaction that is left open.
 *
 * @param run the run whose lease each checkpoint needs, or null if its commits check that
 */
record QuietlyClosingSink(KafkaSink<RowData> sink, @Nullable RunDirectory run)
    implements TwoPhaseCommittingStatefulSink<RowData, KafkaWriterState, KafkaCommittable>,
        SupportsPostCommitTopology<KafkaCommittable> {

  @Override
  public Writer createWriter(WriterInitContext context) throws IOException {
    return restoreWriter(context, List.of());
  }

  @Override
  public Writer restoreWriter(WriterInitContext context, Collection<KafkaWriterState> state)
      throws IOException {
    TwoPhaseCommittingStatefulSink<RowData, KafkaWriterState, KafkaCommittable> writers = sink;
    return new Writer(writers.restoreWriter(context, state), run);
  }

  @Override
  public Committer<KafkaCommittable> createCommitter(CommitterInitContext context) {
    return sink.createCommitter(context);
  }

  @Override
  public SimpleVersionedSerializer<KafkaCommittable> getCommittableSerializer() {
    return sink.getCommittableSerializer();
  }

  @Override
  public SimpleVersionedSerializer<KafkaWriterState> getWriterStateSerializer() {
    return sink.getWriterStateSerializer();
  }

  @Override
  public void addPostCommitTopology(DataStream<CommittableMessage<KafkaCommittable>> committables) {
    sink.addPostCommitTopology(committables);
  }

  record Writer(
      PrecommittingStatefulSinkWriter<RowData, KafkaWriterState, KafkaCommittable> writer,
      @Nullable RunDirectory run)
      implements PrecommittingStatefulSinkWriter<RowData, KafkaWriterState, KafkaCommittable> {

    @Override
    public void write(RowData row, SinkWriter.Context context)
        throws IOException, InterruptedException {
      writer.write(row, context);
    }

    @Override
    public void flush(boolean endOfInput) throws IOException, InterruptedException {
      if (run != null) {
        run.requireLease();
      }
      writer.flush(endOfInput);
    }

    @Override
    public Collection<KafkaCommittable> prepareCommit() throws IOException, InterruptedException {
      return writer.prepareCommit();
    }

    @Override
    public List<KafkaWriterState> snapshotState(long checkpointId) throws IOException {
      return writer.snapshotState(checkpointId);
    }

    @Override
    public void close() {
      Utils.closeQuietly(writer, "the producer of a query");
    }
  }
}
