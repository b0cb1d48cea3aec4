package io.milena.sql.flink;

import io.milena.sql.state.SourceClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.flink.connector.kafka.source.split.KafkaPartitionSplit;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.kafka.common.TopicPartition;

/** The position in a partition together with its event times, as a checkpoint stores them. */
final class TimedSplit extends KafkaPartitionSplit {

  private final long streamTime;
  private final long watermark;

  TimedSplit(TopicPartition partition, long offset, long streamTime, long watermark) {
    super(partition, offset);
    this.streamTime = streamTime;
    this.watermark = watermark;
  }

  /** Returns the restored stream time of a split, or {@link SourceClock#NONE} for a new split. */
  static long streamTime(KafkaPartitionSplit split) {
    return split instanceof TimedSplit timed ? timed.streamTime : SourceClock.NONE;
  }

  /** Returns the last watermark of the task that has read a split, or {@link SourceClock#NONE}. */
  static long watermark(KafkaPartitionSplit split) {
    return split instanceof TimedSplit timed ? timed.watermark : SourceClock.NONE;
  }

  /** Writes the stream time and the watermark before the connector's format. */
  record Serializer(SimpleVersionedSerializer<KafkaPartitionSplit> connector)
      implements SimpleVersionedSerializer<KafkaPartitionSplit> {

    /** This is added to the connector's version. The splits of release 0.5.0 have no watermark. */
    private static final int WITH_WATERMARK = 1000;

    @Override
    public int getVersion() {
      return WITH_WATERMARK + connector.getVersion();
    }

    @Override
    public byte[] serialize(KafkaPartitionSplit split) throws IOException {
      byte[] position = connector.serialize(split);
      return ByteBuffer.allocate(2 * Long.BYTES + position.length)
          .putLong(streamTime(split))
          .putLong(watermark(split))
          .put(position)
          .array();
    }

    @Override
    public KafkaPartitionSplit deserialize(int version, byte[] data) throws IOException {
      ByteBuffer in = ByteBuffer.wrap(data);
      long streamTime = in.getLong();
      long watermark = version < WITH_WATERMARK ? SourceClock.NONE : in.getLong();
      KafkaPartitionSplit split =
          connector.deserialize(
              version % WITH_WATERMARK, Arrays.copyOfRange(data, in.position(), data.length));
      return new TimedSplit(
          split.getTopicPartition(), split.getStartingOffset(), streamTime, watermark);
    }
  }
}
