package io.milena.sql.flink;

import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.SourceHistory;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.plan.Scan;
import io.milena.sql.recovery.CheckpointedOffsets;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.state.Horizon;
import io.milena.sql.state.SourceClock;
import io.milena.sql.state.StreamTimes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/** How far the sources of a job have read in this process. This class is thread-safe. */
public final class Progress {

  private record Reader(String scan, TopicPartition partition) {
    JobReport.Position at(long offset) {
      return new JobReport.Position(scan, partition.topic(), partition.partition(), offset);
    }
  }

  private final Cluster cluster;
  private final Tolerance tolerance;
  private final Map<Reader, Long> positions = new ConcurrentHashMap<>();
  private final Map<Reader, Long> firstPositions = new ConcurrentHashMap<>();
  private final Map<Reader, Long> lastFetched = new ConcurrentHashMap<>();
  private final Map<Reader, Long> lastEmitted = new ConcurrentHashMap<>();
  private final Map<String, StreamTimes> streamTimes = new ConcurrentHashMap<>();
  private final AtomicLong eventTime = new AtomicLong(JobReport.NONE.eventTime());
  private final Map<String, AtomicLong> closedTimes = new ConcurrentHashMap<>();
  private final Map<String, CheckpointedOffsets> checkpointed = new ConcurrentHashMap<>();
  private final Map<String, CheckpointedOffsets> committed = new ConcurrentHashMap<>();
  private final List<AtomicLong> clockRounds = new CopyOnWriteArrayList<>();
  private final AtomicLong fetches = new AtomicLong();
  private final AtomicLong lowestStreamTime = new AtomicLong(Long.MAX_VALUE);
  private volatile long lowestOfPreviousPeriod = Long.MAX_VALUE;
  private long periodStartNanos = System.nanoTime();
  private final AtomicLong fetched = new AtomicLong();
  private final LongAdder processed = new LongAdder();
  private final LongAdder deleted = new LongAdder();
  private volatile @Nullable String problem;

  private volatile @Nullable String failure;

  Progress(Cluster cluster, Tolerance tolerance) {
    this.cluster = cluster;
    this.tolerance = tolerance;
  }

  /**
   * Sets the positions at which a source begins.
   *
   * @param offsets the positions; a negative one means the beginning of its partition
   * @throws StatementException if records that the query needs may no longer exist
   */
  void begin(Scan scan, Map<TopicPartition, Long> offsets) {
    if (scan.kind() == Scan.Kind.CHANGELOG
        && offsets.values().stream().anyMatch(offset -> offset >= 0)) {
      checkTombstones(scan.definition().topic(), offsets);
    }
    requireInLog(offsets);
    seek(scan.name(), offsets, tolerance.acceptsDowntime());
  }

  /** The consumer would start over at the log start offset, and the query would repeat its rows. */
  private void requireInLog(Map<TopicPartition, Long> offsets) {
    if (offsets.values().stream().anyMatch(offset -> offset > 0)) {
      cluster
          .highWatermarks(offsets.keySet())
          .forEach((partition, end) -> {
            if (offsets.getOrDefault(partition, 0L) > end) {
              throw new StatementException(
                  "The query has read partition %d of topic '%s' beyond its end, offset %d, so the partition has lost records. Rebuild its table with CREATE OR REPLACE, or else TERMINATE the query and create it again."
                      .formatted(partition.partition(), partition.topic(), end));
            }
          });
    }
  }

  private void checkTombstones(String topic, Map<TopicPartition, Long> offsets) {
    if (SourceHistory.mayLackTombstones(
        cluster, cluster.require(topic, AclOperation.READ), offsets, tolerance.downtime())) {
      onLoss(
          "The query has not read topic '%s' for longer than its delete.retention.ms, so its result can keep rows that were deleted meanwhile."
              .formatted(topic),
          tolerance.acceptsDowntime());
    }
  }

  /** The consumer silently continues at the log start offset if its position no longer exists. */
  private void seek(String scan, Map<TopicPartition, Long> offsets, boolean acceptsLoss) {
    Map<TopicPartition, Long> starts = cluster.startOffsets(offsets.keySet());
    offsets.forEach((partition, offset) -> {
      long start = starts.getOrDefault(partition, 0L);
      if (0 <= offset && offset < start) {
        onLoss(
            "Offsets %d to %d of partition %d of topic '%s' were deleted before the query read them, so its result lacks their records."
                .formatted(offset, start - 1, partition.partition(), partition.topic()),
            acceptsLoss);
        deleted.add(start - offset);
      }
      firstPositions.putIfAbsent(new Reader(scan, partition), Math.max(offset, start));
      positions.put(new Reader(scan, partition), Math.max(offset, start));
    });
  }

  private void onLoss(String description, boolean isAccepted) {
    if (isAccepted || tolerance.isTotal()) {
      problem = description;
    } else {
      failure =
          description
              + " Rebuild its table with CREATE OR REPLACE, or accept that with SET"
              + " 'errors.tolerance' = 'all' and RESUME.";
      requireNoLoss();
    }
  }

  /** Fails the calling task after a loss. A consumer ignores the exceptions of its interceptor. */
  void requireNoLoss() {
    String message = failure;
    if (message != null) {
      throw new StatementException(message);
    }
  }

  private void onFetch(String scan, ConsumerRecords<?, ?> records) {
    fetched.addAndGet(records.count());
    // Compaction and transactions leave gaps too, so only the log start offset proves a deletion.
    Map<TopicPartition, Long> gaps = new HashMap<>();
    for (TopicPartition partition : records.partitions()) {
      lastFetched.put(new Reader(scan, partition), records.records(partition).getLast().offset());
      Long expected = positions.get(new Reader(scan, partition));
      if (expected != null && records.records(partition).getFirst().offset() > expected) {
        gaps.put(partition, expected);
      }
    }
    try {
      if (!gaps.isEmpty()) {
        seek(scan, gaps, false);
      }
    } finally {
      records
          .nextOffsets()
          .forEach((partition, next) -> positions.put(new Reader(scan, partition), next.offset()));
      fetches.incrementAndGet();
    }
  }

  void onProcessed() {
    processed.increment();
  }

  /** Records that a scan with watermarks has passed on or skipped a record. */
  void onEmitted(String scan, ConsumerRecord<?, ?> record) {
    lastEmitted.put(
        new Reader(scan, new TopicPartition(record.topic(), record.partition())), record.offset());
  }

  /** Returns whether a scan with watermarks has emitted all records before an offset. */
  boolean hasProcessed(String scan, TopicPartition partition, long end) {
    Reader reader = new Reader(scan, partition);
    // A fetch sets the position last, so it must be read first.
    return positions.getOrDefault(reader, -1L) >= end
        && lastEmitted.getOrDefault(reader, -1L) >= lastFetched.getOrDefault(reader, -1L);
  }

  void onStreamTime(long time) {
    if (time < lowestStreamTime.get()) {
      lowestStreamTime.accumulateAndGet(time, Math::min);
    }
  }

  /** Returns the lowest stream time of the rows in this period of the horizon and the previous. */
  long lowestStreamTime() {
    return Math.min(lowestStreamTime.get(), lowestOfPreviousPeriod);
  }

  private synchronized void endPeriodIfDue() {
    if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - periodStartNanos) >= Horizon.PERIOD_MS) {
      periodStartNanos = System.nanoTime();
      lowestOfPreviousPeriod = lowestStreamTime.getAndSet(Long.MAX_VALUE);
    }
  }

  /** Returns a new counter for the rounds of one task's clock. */
  AtomicLong addClock() {
    AtomicLong rounds = new AtomicLong();
    clockRounds.add(rounds);
    return rounds;
  }

  void onEventTime(long timestamp) {
    eventTime.accumulateAndGet(timestamp, Math::max);
  }

  /**
   * Records the offsets that a checkpoint has for a scan. They follow the last emitted records, so
   * the transaction markers that the consumer has passed since then count as committed too.
   */
  void onSnapshot(String scan, long checkpointId, Map<TopicPartition, Long> offsets) {
    checkpointed(scan).onSnapshot(checkpointId, offsets);
    Map<TopicPartition, Long> passed = new HashMap<>(offsets);
    passed.replaceAll((partition, offset) -> {
      Reader reader = new Reader(scan, partition);
      // A fetch sets the position last, so it must be read first.
      long position = positions.getOrDefault(reader, offset);
      return offset > lastFetched.getOrDefault(reader, Long.MIN_VALUE) ? position : offset;
    });
    committed(scan).onSnapshot(checkpointId, passed);
  }

  void onCheckpointComplete(String scan, long checkpointId) {
    checkpointed(scan).onComplete(checkpointId);
    committed(scan).onComplete(checkpointId);
  }

  private CheckpointedOffsets committed(String scan) {
    return committed.computeIfAbsent(scan, _ -> new CheckpointedOffsets());
  }

  private CheckpointedOffsets checkpointed(String scan) {
    return checkpointed.computeIfAbsent(scan, _ -> new CheckpointedOffsets());
  }

  StreamTimes streamTimes(String scan) {
    return streamTimes.computeIfAbsent(scan, _ -> new StreamTimes());
  }

  /**
   * Returns the event time up to which the watermarks of the calling task have closed its windows.
   */
  AtomicLong closedTime(String scan) {
    return closedTimes.computeIfAbsent(
        scan + " " + Thread.currentThread().threadId(), _ -> new AtomicLong(SourceClock.NONE));
  }

  /**
   * Returns a number that increases whenever a source has fetched records and updated its
   * positions.
   */
  long fetches() {
    return fetches.get();
  }

  JobReport report(long invalid, long invalidInTables, long late, long errors) {
    endPeriodIfDue();
    List<JobReport.Position> retained = new ArrayList<>();
    checkpointed.forEach((scan, offsets) ->
        offsets
            .oldest()
            .forEach((partition, offset) -> retained.add(new Reader(scan, partition).at(offset))));
    // The positions are read first, so that the count includes all records before them.
    List<JobReport.Position> current =
        positions.entrySet().stream().map(each -> each.getKey().at(each.getValue())).toList();
    return new JobReport(
        current,
        firstPositions.entrySet().stream()
            .map(first -> committedPosition(first.getKey(), first.getValue()))
            .toList(),
        retained,
        fetched.get(),
        processed.sum(),
        invalid + deleted.sum(),
        invalidInTables,
        late,
        errors,
        eventTime.get(),
        lowestStreamTime(),
        clockRounds.stream().mapToLong(AtomicLong::get).min().orElse(JobReport.NONE.clockRounds()),
        problem);
  }

  private JobReport.Position committedPosition(Reader reader, long first) {
    return reader.at(
        Math.max(first, committed(reader.scan()).newest().getOrDefault(reader.partition(), first)));
  }

  /**
   * Reports the fetches of a source's consumer. Unlike a deserializer, an interceptor also sees the
   * position advance over transaction markers and aborted records.
   */
  public static final class Interceptor implements ConsumerInterceptor<byte[], byte[]> {

    static final String JOB = "milena.sql.job";
    static final String SCAN = "milena.sql.scan";

    private @Nullable Progress progress;
    private String scan = "";

    @Override
    public void configure(Map<String, ?> settings) {
      progress = JobContext.of(String.valueOf(settings.get(JOB))).progress();
      scan = String.valueOf(settings.get(SCAN));
    }

    @Override
    public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
      if (progress != null) {
        progress.onFetch(scan, records);
      }
      return records;
    }

    @Override
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

    @Override
    public void close() {}
  }
}
