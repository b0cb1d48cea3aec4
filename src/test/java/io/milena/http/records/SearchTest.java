package io.milena.http.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/**
 * Pages through random logs with varying time limits, and compares the result with a plain list of
 * the matching records.
 */
class SearchTest {

  /** Generates records with offset gaps of all sizes, as compaction leaves them. */
  private static NavigableMap<Long, Record> records(Random random, boolean isInOrder) {
    NavigableMap<Long, Record> records = new TreeMap<>();
    long offset = 0;
    long time = 0;
    for (int left = random.nextInt(150); left > 0; left--) {
      offset += random.nextInt(20) == 0 ? 1L << random.nextInt(30) : 1;
      time = random.nextInt(50) + (isInOrder ? time : 0);
      records.put(
          offset,
          MemoryRecords.withRecords(offset, Compression.NONE, new SimpleRecord(time, new byte[0]))
              .records()
              .iterator()
              .next());
    }
    return records;
  }

  private static RecordLog log(NavigableMap<Long, Record> records, int recordBytes) {
    return (from, to, bytesMax, reader) -> {
      long bytes = 0;
      for (Record record : records.subMap(from, to).values()) {
        bytes += recordBytes;
        if (!reader.test(record) || bytes >= bytesMax) {
          return new RecordLog.Read(record.offset() + 1, bytes);
        }
      }
      return new RecordLog.Read(to, bytes);
    };
  }

  private record Found(int partition, long offset, long timestampMs) {}

  @Test
  @Seeded
  void pagesMissNothingRepeatNothingAndAlwaysMoveOn() {
    for (long seed : Seeds.range(300)) {
      check(seed);
    }
  }

  private static void check(long seed) {
    Random random = new Random(seed);
    boolean isBackward = seed % 2 == 0;
    boolean isInOrder = seed % 3 != 0;
    long stepMs = List.of(0L, 100L, 400L, 5_000L).get(random.nextInt(400) % 4);
    int every = 1 + random.nextInt(3) * random.nextInt(20);
    Predicate<Record> wanted = record -> record.offset() % every == 0;
    int recordBytes = 1 << random.nextInt(23);
    List<NavigableMap<Long, Record>> logs =
        Stream.generate(() -> records(random, isInOrder)).limit(1 + random.nextInt(5)).toList();
    List<Scan> scans =
        IntStream.range(0, logs.size())
            .mapToObj(i ->
                new Scan(
                    new TopicPartition("t", i),
                    log(logs.get(i), recordBytes),
                    isBackward ? top(logs.get(i)) : 0,
                    isBackward ? 0 : top(logs.get(i))))
            .toList();
    List<Found> found = new ArrayList<>();
    for (int pages = 0; remaining(scans) > 0; pages++) {
      long before = remaining(scans);
      // Wide gaps take many pages of one step.
      long tickNanos = pages % 10 == 9 ? 0 : stepMs * 1_000_000;
      found.addAll(page(scans, wanted, tickNanos, 1 + random.nextInt(40), seed % 37 == 0));
      assertThat(remaining(scans)).as("seed %d", seed).isLessThan(before);
      scans =
          scans.stream()
              .map(scan ->
                  new Scan(
                      scan.partition(),
                      scan.log(),
                      scan.position(),
                      isBackward ? 0 : top(logs.get(scan.partition().partition()))))
              .toList();
    }
    List<Found> ascending = isBackward ? found.reversed() : found;
    for (int i = 0; i < logs.size(); i++) {
      int partition = i;
      assertThat(
              ascending.stream()
                  .filter(each -> each.partition() == partition)
                  .map(Found::offset)
                  .toList())
          .as("seed %d", seed)
          .isEqualTo(logs.get(i).values().stream().filter(wanted).map(Record::offset).toList());
    }
    if (isInOrder && stepMs < 1_000) {
      assertThat(ascending).as("seed %d", seed).extracting(Found::timestampMs).isSorted();
    }
  }

  private static List<Found> page(
      List<Scan> scans, Predicate<Record> wanted, long tickNanos, int limit, boolean isLarge) {
    AtomicLong nanos = new AtomicLong();
    Map<byte[], Found> written = new IdentityHashMap<>();
    List<byte[]> page =
        new Search(scans, wanted, () -> nanos.addAndGet(tickNanos))
            .page(
                isLarge ? 5 : limit,
                (partition, record) -> {
                  byte[] bytes = new byte[isLarge ? Search.PAGE_BYTES_MAX / 3 : 1];
                  written.put(
                      bytes, new Found(partition.partition(), record.offset(), record.timestamp()));
                  return bytes;
                });
    assertThat(page.size()).isLessThanOrEqualTo(isLarge ? 3 : limit);
    return page.stream().map(written::get).toList();
  }

  private static long top(NavigableMap<Long, Record> log) {
    return log.isEmpty() ? 0 : log.lastKey() + 1 + log.size() % 2;
  }

  private static long remaining(List<Scan> scans) {
    return scans.stream().mapToLong(Scan::remaining).sum();
  }
}
