package io.milena.sql.flink;

import static java.util.stream.Collectors.toSet;

import io.milena.sql.catalog.Cut;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.state.SourceClock;
import java.io.Serializable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.SourceOutput;
import org.apache.flink.connector.kafka.source.split.KafkaPartitionSplit;
import org.apache.flink.table.data.RowData;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Emits the watermarks of one source task from its {@link SourceClock}. The task never declares
 * itself idle to Flink, which would then advance event time past its unread records. Only the
 * task's thread may use this class.
 */
final class Watermarks {

  /**
   * The event time of a scan.
   *
   * @param field the index of the timestamp in a row
   * @param delayMs the grace period, by which watermarks follow the event time
   */
  record Settings(String topic, int field, long delayMs) implements Serializable {}

  /** The state of the topic and of the whole job in one round. */
  private record Probe(Map<TopicPartition, Long> ends, JobReport job) {}

  private static final Logger LOG = LoggerFactory.getLogger(Watermarks.class);
  private static final Executor NEXT_ROUND =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Thread::startVirtualThread);

  private final JobContext job;
  private final String scan;
  private final Settings settings;
  private final AtomicLong emittedTime;
  private final AtomicLong rounds;
  private final SourceClock clock = new SourceClock();
  private final Map<String, Integer> partitionsBySplit = new HashMap<>();
  private CompletableFuture<@Nullable Probe> probe;

  /** The bounds of the watermarks. They never go back behind those of an earlier job. */
  private long lowest = SourceClock.NONE;

  private final long highest;
  private long restored = SourceClock.NONE;
  private long emitted = SourceClock.NONE;

  Watermarks(String jobId, String scan, Settings settings) {
    this.job = JobContext.of(jobId);
    this.scan = scan;
    this.settings = settings;
    this.emittedTime = job.progress().closedTime(scan);
    Cut.Position limit = job.limit(scan);
    this.highest = limit == null ? Long.MAX_VALUE : limit.watermark();
    this.rounds = job.progress().addClock();
    this.probe = CompletableFuture.supplyAsync(this::probe, NEXT_ROUND);
  }

  /** Adds splits whose positions {@link Progress} already has. */
  void add(List<KafkaPartitionSplit> splits) {
    for (KafkaPartitionSplit split : splits) {
      partitionsBySplit.put(split.splitId(), split.getPartition());
      clock.add(split.getPartition(), TimedSplit.streamTime(split));
    }
    restored =
        Math.max(restored, splits.stream().mapToLong(TimedSplit::watermark).min().orElse(restored));
    lowest = Math.max(lowest, restored);
    // Partitions that were added since the checkpoint are assigned after the restored ones.
    clock.setAssignmentComplete(job.report().reads(scan, partitions()));
  }

  /**
   * Returns the last watermark that this or an earlier job has emitted, and not one that is due.
   */
  long last() {
    return Math.max(restored, emitted);
  }

  /**
   * Advances to the watermark of the job's limit, because the task has read all records before it.
   */
  void onLimitReached() {
    lowest = Math.max(lowest, highest);
  }

  private List<TopicPartition> partitions() {
    return job.cluster().find(settings.topic()).map(Topic::partitions).orElse(List.of());
  }

  /** Runs on its own thread. Returns null after a failure, so that no partition counts as idle. */
  private @Nullable Probe probe() {
    try {
      // A partition with an open transaction has unread records, so the stable offset is too low.
      Map<TopicPartition, Long> ends = job.cluster().highWatermarks(partitions());
      return new Probe(ends, job.report());
    } catch (StatementException failure) {
      LOG.debug("Cannot find the idle partitions of topic {}", settings.topic(), failure);
      return null;
    }
  }

  /** Returns a future that completes when {@link #poll} has work. */
  CompletableFuture<?> nextRound() {
    return probe;
  }

  /** Ends the round if it is due. Returns the output to which the reader must emit its rows. */
  ReaderOutput<RowData> poll(ReaderOutput<RowData> output) {
    if (probe.isDone()) {
      Probe result = probe.join();
      if (result != null) {
        endRound(result);
        emit(output);
        rounds.incrementAndGet();
      }
      probe = CompletableFuture.supplyAsync(this::probe, NEXT_ROUND);
    }
    if (lowest > emitted) {
      emit(output);
    }
    return new Output(output, -1);
  }

  private void endRound(Probe result) {
    Set<Integer> drained =
        result.ends().entrySet().stream()
            .filter(end -> job.progress().hasProcessed(scan, end.getKey(), end.getValue()))
            .map(end -> end.getKey().partition())
            .collect(toSet());
    clock.setAssignmentComplete(result.job().reads(scan, result.ends().keySet()));
    clock.endRound(drained, result.job().eventTime());
    job.progress().onEventTime(clock.latest());
  }

  private void emit(ReaderOutput<RowData> output) {
    // A watermark excludes further records with its own time.
    long lagMs = settings.delayMs() + 1;
    long own = clock.time() == SourceClock.NONE ? SourceClock.NONE : clock.time() - lagMs;
    long next = Math.max(lowest, Math.min(own, highest));
    if (next > emitted) {
      emitted = next;
      emittedTime.set(next + lagMs);
      output.emitWatermark(new Watermark(next));
    }
  }

  /** Flink treats a failure of the future, including its cancellation, as a fatal error. */
  void close() {
    probe.complete(null);
  }

  /** Emits watermarks with the rows, so that the lateness of a row does not depend on a timer. */
  private final class Output implements ReaderOutput<RowData> {
    private final ReaderOutput<RowData> output;
    private final int partition;

    Output(ReaderOutput<RowData> output, int partition) {
      this.output = output;
      this.partition = partition;
    }

    @Override
    public SourceOutput<RowData> createOutputForSplit(String splitId) {
      return new Output(output, partitionsBySplit.getOrDefault(splitId, -1));
    }

    @Override
    public void collect(RowData row, long recordTimestamp) {
      collect(row);
    }

    @Override
    public void collect(RowData row) {
      long timestamp = row.getTimestamp(settings.field(), 3).getMillisecond();

      output.collect(row, timestamp);
      clock.onRecord(partition, timestamp);
      emit(output);
    }

    @Override
    public void releaseOutputForSplit(String splitId) {}

    @Override
    public void emitWatermark(Watermark watermark) {}

    @Override
    public void markIdle() {}

    @Override
    public void markActive() {}
  }
}
