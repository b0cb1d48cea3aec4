package io.milena.sql.flink;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** How far the sources of a job have read. This class is thread-safe. */
public final class Progress {

  private record Reader(String scan, TopicPartition partition) {}

  private final Map<Reader, Long> positions = new ConcurrentHashMap<>();
  private final AtomicLong fetches = new AtomicLong();
  private final AtomicLong fetched = new AtomicLong();
  private final LongAdder processed = new LongAdder();

  /** Sets the positions that are assumed until a source has fetched from a partition. */
  public void assume(String scan, Map<TopicPartition, Long> offsets) {
    offsets.forEach(
        (partition, offset) -> positions.putIfAbsent(new Reader(scan, partition), offset));
  }

  void onProcessed() {
    processed.increment();
  }

  /** Returns a number that increases whenever a source has fetched records. */
  long fetches() {
    return fetches.get();
  }

  /** Returns the number of records that the sources have passed on or skipped. */
  public long processed() {
    return processed.sum();
  }

  /** Returns the partitions that the sources read. */
  public List<TopicPartition> partitions() {
    return positions.keySet().stream().map(Reader::partition).distinct().toList();
  }

  /** Returns the number of offsets before the given end offsets that remain to be processed. */
  public long lag(Map<TopicPartition, Long> ends) {
    return unfetched(ends) + Math.max(0, fetched.get() - processed.sum());
  }

  /** Returns a condition that holds once the records before the given offsets are processed. */
  public BooleanSupplier hasProcessed(Map<TopicPartition, Long> ends) {
    AtomicLong target = new AtomicLong(Long.MAX_VALUE);
    return () -> {
      if (unfetched(ends) == 0) {
        target.compareAndSet(Long.MAX_VALUE, fetched.get());
      }
      return processed.sum() >= target.get();
    };
  }

  private long unfetched(Map<TopicPartition, Long> ends) {
    return positions.entrySet().stream()
        .mapToLong(entry ->
            Math.max(0, ends.getOrDefault(entry.getKey().partition(), 0L) - entry.getValue()))
        .sum();
  }

  /**
   * Reports the fetches of a source's consumer. Unlike a deserializer, an interceptor also sees the
   * position advance over transaction markers and aborted records.
   */
  public static final class Interceptor implements ConsumerInterceptor<byte[], byte[]> {

    static final String JOB = "milena.sql.job";
    static final String SCAN = "milena.sql.scan";

    private Progress progress = new Progress();
    private String scan = "";

    @Override
    public void configure(Map<String, ?> settings) {
      progress = JobContext.of(String.valueOf(settings.get(JOB))).progress();
      scan = String.valueOf(settings.get(SCAN));
    }

    @Override
    public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
      progress.fetched.addAndGet(records.count());
      progress.fetches.incrementAndGet();
      records
          .nextOffsets()
          .forEach((partition, next) ->
              progress.positions.put(new Reader(scan, partition), next.offset()));
      return records;
    }

    @Override
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {}

    @Override
    public void close() {}
  }
}
