package io.milena.sql.flink;

import io.milena.sql.state.SourceClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.flink.connector.kafka.source.split.KafkaPartitionSplit;
import org.apache.flink.core.io.SimpleVersionedSerializer;

/** The position in a partition together with its stream time, as a checkpoint stores them. */
final class TimedSplit extends KafkaPartitionSplit {
  private final long streamTime;

  TimedSplit(KafkaPartitionSplit split, long streamTime) {
    super(
        split.getTopicPartition(),
        split.getStartingOffset(),
        split.getStoppingOffset().orElse(NO_STOPPING_OFFSET));
    this.streamTime = streamTime;
  }

  /** Returns the restored stream time of a split, or {@link SourceClock#NONE} for a new split. */
  static long streamTime(KafkaPartitionSplit split) {
    return split instanceof TimedSplit timed ? timed.streamTime : SourceClock.NONE;
  }

  /** Writes the stream time before the connector's format. */
  record Serializer(SimpleVersionedSerializer<KafkaPartitionSplit> connector)
      implements SimpleVersionedSerializer<KafkaPartitionSplit> {

    @Override
    public int getVersion() {
      return connector.getVersion();
    }

    @Override
    public byte[] serialize(KafkaPartitionSplit split) throws IOException {
      byte[] position = connector.serialize(split);
      return ByteBuffer.allocate(Long.BYTES + position.length)
          .putLong(streamTime(split))
          .put(position)
          .array();
    }

    @Override
    public KafkaPartitionSplit deserialize(int version, byte[] data) throws IOException {
      return new TimedSplit(
          connector.deserialize(version, Arrays.copyOfRange(data, Long.BYTES, data.length)),
          ByteBuffer.wrap(data).getLong());
    }
  }
}
