package io.milena.sql.flink;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.flink.connector.kafka.sink.KafkaWriterState;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.core.memory.DataOutputSerializer;

/** The state of Flink's writer, together with what the server needs to know about a checkpoint. */
final class WriterState extends KafkaWriterState {

  /**
   * The output of an exactly-once query up to a checkpoint.
   *
   * @param producerId of the last transaction with rows, or -1 if the job had none
   * @param ends offsets of a stream's partitions between the query's rows before and after the
   *     checkpoint. They are empty for a table, and without backups
   */
  record Written(long producerId, short epoch, List<Long> ends) {}

  private final Written written;

  WriterState(KafkaWriterState state, Written written) {
    super(
        state.getTransactionalIdPrefix(),
        state.getOwnedSubtaskId(),
        state.getTotalNumberOfOwnedSubtasks(),
        state.getTransactionOwnership(),
        state.getPrecommittedTransactionalIds());
    this.written = written;
  }

  /** Writes that information before the connector's format. */
  record Serializer(SimpleVersionedSerializer<KafkaWriterState> connector)
      implements SimpleVersionedSerializer<KafkaWriterState> {

    /** This is added to the connector's version. Release 0.5.0 has written only its format. */
    static final int WITH_WRITTEN = 1000;

    @Override
    public int getVersion() {
      return WITH_WRITTEN + connector.getVersion();
    }

    @Override
    public byte[] serialize(KafkaWriterState state) throws IOException {
      Written written = ((WriterState) state).written;
      DataOutputSerializer out = new DataOutputSerializer(Long.BYTES);
      out.writeLong(written.producerId());
      out.writeShort(written.epoch());
      out.writeInt(written.ends().size());
      for (long end : written.ends()) {
        out.writeLong(end);
      }
      out.write(connector.serialize(state));
      return out.getCopyOfBuffer();
    }

    @Override
    public KafkaWriterState deserialize(int version, byte[] data) throws IOException {
      ByteBuffer in = ByteBuffer.wrap(data);
      if (version >= WITH_WRITTEN) {
        var _ = readWritten(in);
      }
      return connector.deserialize(
          version % WITH_WRITTEN, Arrays.copyOfRange(data, in.position(), data.length));
    }

    static Written readWritten(ByteBuffer in) {
      return new Written(
          in.getLong(), in.getShort(), Stream.generate(in::getLong).limit(in.getInt()).toList());
    }
  }
}
