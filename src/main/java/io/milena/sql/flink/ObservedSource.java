package io.milena.sql.flink;

import static java.util.stream.Collectors.toMap;

import io.milena.sql.catalog.Cut;
import io.milena.sql.plan.Scan;
import io.milena.sql.state.SourceClock;
import io.milena.sql.state.StreamTimes;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.api.connector.source.SourceEvent;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.api.connector.source.SplitEnumerator;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.api.java.typeutils.ResultTypeQueryable;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.KafkaSourceEnumState;
import org.apache.flink.connector.kafka.source.split.KafkaPartitionSplit;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.table.data.RowData;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Flink's Kafka source, except that it reports the offset at which it begins to read each
 * partition. After a restore, only the source knows these offsets. It also checkpoints the stream
 * times, and emits the {@link Watermarks}, if the scan has any.
 */
record ObservedSource(
    String jobId, Scan scan, Watermarks.@Nullable Settings eventTime, KafkaSource<RowData> source)
    implements Source<RowData, KafkaPartitionSplit, KafkaSourceEnumState>,
        ResultTypeQueryable<RowData> {

  @Override
  public SourceReader<RowData, KafkaPartitionSplit> createReader(SourceReaderContext context)
      throws Exception {
    JobContext job = JobContext.of(jobId);
    return new Reader(
        source.createReader(context),
        job.progress(),
        scan,
        job.limit(scan.name()),
        eventTime == null ? null : new Watermarks(jobId, scan.name(), eventTime));
  }

  @Override
  public Boundedness getBoundedness() {
    return source.getBoundedness();
  }

  @Override
  public SplitEnumerator<KafkaPartitionSplit, KafkaSourceEnumState> createEnumerator(
      SplitEnumeratorContext<KafkaPartitionSplit> context) {
    return source.createEnumerator(context);
  }

  @Override
  public SplitEnumerator<KafkaPartitionSplit, KafkaSourceEnumState> restoreEnumerator(
      SplitEnumeratorContext<KafkaPartitionSplit> context, KafkaSourceEnumState state)
      throws Exception {
    return source.restoreEnumerator(context, state);
  }

  @Override
  public SimpleVersionedSerializer<KafkaPartitionSplit> getSplitSerializer() {
    return new TimedSplit.Serializer(source.getSplitSerializer());
  }

  @Override
  public SimpleVersionedSerializer<KafkaSourceEnumState> getEnumeratorCheckpointSerializer() {
    return source.getEnumeratorCheckpointSerializer();
  }

  @Override
  public TypeInformation<RowData> getProducedType() {
    return source.getProducedType();
  }

  @SuppressWarnings("try") // Flink declares that close() throws Exception.
  private record Reader(
      SourceReader<RowData, KafkaPartitionSplit> reader,
      Progress progress,
      Scan scan,
      Cut.@Nullable Position limit,
      @Nullable Watermarks watermarks)
      implements SourceReader<RowData, KafkaPartitionSplit> {

    @Override
    public void addSplits(List<KafkaPartitionSplit> splits) {
      progress.begin(scan, offsets(splits));
      for (KafkaPartitionSplit split : splits) {
        var _ =
            progress
                .streamTimes(scan.name())
                .advance(split.getPartition(), TimedSplit.streamTime(split));
      }
      if (watermarks != null) {
        watermarks.add(splits);
      }
      reader.addSplits(splits);
    }

    private static Map<TopicPartition, Long> offsets(List<KafkaPartitionSplit> splits) {
      return splits.stream()
          .collect(
              toMap(
                  KafkaPartitionSplit::getTopicPartition, KafkaPartitionSplit::getStartingOffset));
    }

    @Override
    public void start() {
      reader.start();
    }

    @Override
    public InputStatus pollNext(ReaderOutput<RowData> output) throws Exception {
      return reader.pollNext(watermarks == null ? output : watermarks.poll(output));
    }

    @Override
    public List<KafkaPartitionSplit> snapshotState(long checkpointId) {
      progress.requireNoLoss();
      StreamTimes times = progress.streamTimes(scan.name());
      long watermark = watermarks == null ? SourceClock.NONE : watermarks.last();
      List<KafkaPartitionSplit> splits =
          reader.snapshotState(checkpointId).stream()
              .<KafkaPartitionSplit>map(split ->
                  new TimedSplit(
                      split.getTopicPartition(),
                      Math.min(split.getStartingOffset(), limitOf(split)),
                      times.of(split.getPartition()),
                      watermark))
              .toList();
      progress.onSnapshot(scan.name(), checkpointId, offsets(splits));
      if (watermarks != null
          && !splits.isEmpty()
          && splits.stream().allMatch(split -> split.getStartingOffset() == limitOf(split))) {
        watermarks.onLimitReached();
      }
      return splits;
    }

    private long limitOf(KafkaPartitionSplit split) {
      return limit == null
          ? Long.MAX_VALUE
          : limit.offsets().getOrDefault(split.getPartition(), KafkaPartitionSplit.EARLIEST_OFFSET);
    }

    @Override
    public CompletableFuture<Void> isAvailable() {
      return watermarks == null
          ? reader.isAvailable()
          : CompletableFuture.anyOf(reader.isAvailable(), watermarks.nextRound()).thenRun(() -> {});
    }

    @Override
    public void notifyNoMoreSplits() {
      reader.notifyNoMoreSplits();
    }

    @Override
    public void handleSourceEvents(SourceEvent event) {
      reader.handleSourceEvents(event);
    }

    @Override
    public void notifyCheckpointComplete(long checkpointId) throws Exception {
      reader.notifyCheckpointComplete(checkpointId);
      progress.onCheckpointComplete(scan.name(), checkpointId);
    }

    @Override
    public void pauseOrResumeSplits(Collection<String> paused, Collection<String> resumed) {
      reader.pauseOrResumeSplits(paused, resumed);
    }

    @Override
    public void close() throws Exception {
      if (watermarks != null) {
        watermarks.close();
      }
      reader.close();
    }
  }
}
