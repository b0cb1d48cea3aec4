package io.milena.sql.flink;

import io.milena.sql.catalog.Cut;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.CommitLog;
import io.milena.sql.recovery.Location;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.flink.connector.kafka.source.split.KafkaPartitionSplit;
import org.apache.flink.connector.kafka.source.split.KafkaPartitionSplitSerializer;
import org.apache.flink.core.fs.FSDataInputStream;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.state.OperatorStateHandle;
import org.apache.flink.streaming.api.graph.StreamGraphHasherV2;

/** Reads the positions of a query's sources and of its sink from a checkpoint, without a job. */
public final class CheckpointContent {

  /** The names that Flink gives the states of a source and of a sink's writer. */
  private static final String SPLITS = "SourceReaderState";

  private static final String WRITER = "writer_raw_states";

  @SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
  private record Entry(int version, byte[] data) {}

  private final Collection<OperatorState> operators;

  /** Reads the metadata of a checkpoint or a savepoint. */
  public CheckpointContent(Location checkpoint) throws IOException {
    try (DataInputStream in =
        new DataInputStream(
            new BufferedInputStream(checkpoint.resolve(Checkpoints.METADATA).open()))) {
      operators =
          org.apache.flink.runtime.checkpoint.Checkpoints.loadCheckpointMetadata(
                  in, CheckpointContent.class.getClassLoader(), checkpoint.url())
              .getOperatorStates();
    }
  }

  /** Returns the positions of the scans of the query that has written the checkpoint. */
  public Cut cut(Translation query) throws IOException {
    TimedSplit.Serializer serializer =
        new TimedSplit.Serializer(new KafkaPartitionSplitSerializer());
    Map<String, Cut.Position> positions = new HashMap<>();
    for (Scan scan : query.scans()) {
      Map<Integer, Long> offsets = new HashMap<>();
      List<Long> watermarks = new ArrayList<>();
      for (Entry entry : entries(TopicSource.uid(scan), SPLITS)) {
        KafkaPartitionSplit split = serializer.deserialize(entry.version(), entry.data());
        watermarks.add(TimedSplit.watermark(split));
        if (split.getStartingOffset() >= 0) {
          offsets.put(split.getPartition(), split.getStartingOffset());
        }
      }
      if (!watermarks.isEmpty()) {
        positions.put(scan.name(), new Cut.Position(offsets, Collections.min(watermarks)));
      }
    }
    return new Cut(positions);
  }

  /** Returns whether an exactly-once query is known to have committed the checkpoint's rows. */
  public boolean isCommitted(CommitLog log) throws IOException {
    return written()
        .filter(last -> last.producerId() < 0 || log.contains(last.producerId(), last.epoch()))
        .isPresent();
  }

  /** Returns offsets of a stream's partitions before which exactly the checkpoint's rows are. */
  public Optional<List<Long>> sinkOffsets() throws IOException {
    return written().map(WriterState.Written::ends).filter(ends -> !ends.isEmpty());
  }

  private Optional<WriterState.Written> written() throws IOException {
    return entries(JobPlanner.WRITER_UID, WRITER).stream()
        .filter(entry -> entry.version() >= WriterState.Serializer.WITH_WRITTEN)
        .map(entry -> WriterState.Serializer.readWritten(ByteBuffer.wrap(entry.data())))
        .findAny();
  }

  private List<Entry> entries(String uid, String state) throws IOException {
    List<OperatorStateHandle> handles =
        operators.stream()
            .filter(operator ->
                operator
                    .getOperatorID()
                    .equals(new OperatorID(StreamGraphHasherV2.generateUserSpecifiedHash(uid))))
            .flatMap(operator -> operator.getStates().stream())
            .flatMap(task -> task.getManagedOperatorState().stream())
            .toList();
    List<Entry> entries = new ArrayList<>();
    for (OperatorStateHandle handle : handles) {
      OperatorStateHandle.StateMetaInfo list = handle.getStateNameToPartitionOffsets().get(state);
      try (FSDataInputStream file = handle.openInputStream()) {
        for (long position : list == null ? new long[0] : list.getOffsets()) {
          // An entry is the length of its array, and in that the version and a length again.
          file.seek(position + Integer.BYTES);
          DataInputStream in = new DataInputStream(file);
          entries.add(new Entry(in.readInt(), in.readNBytes(in.readInt())));
        }
      }
    }
    return entries;
  }
}
