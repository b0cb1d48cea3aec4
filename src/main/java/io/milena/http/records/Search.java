package io.milena.http.records;

import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Builds one page of records by merging the scans of partitions by timestamp, preserving offset
 * order within each. Afterward, the scans' positions are the start of the next page. At least one
 * scan always advances, even if time runs out.
 *
 * <p>Records are first located and then read again, so that memory does not grow with the number of
 * partitions.
 */
final class Search {

  /** How long the search continues after the first step in every partition. */
  private static final Duration TIME = Duration.ofMillis(300);

  /**
   * The time limit for the first steps, which establish the merge order. Partitions that are not
   * reached in time are left for later pages.
   */
  private static final Duration FIRST_STEP_TIME = Duration.ofSeconds(3);

  /** The size at which a page ends early. It always includes one record, however large. */
  static final int PAGE_BYTES_MAX = 2 * 1024 * 1024;

  /** The maximum number of hits that all scans retain together. */
  private static final int HITS_MAX = 50_000;

  private final List<Scan> scans;
  private final Predicate<Record> wanted;
  private final LongSupplier nanoTime;

  /** The page in order. A value is null if its record has not been reread or no longer exists. */
  private final SequencedMap<Scan.Hit, byte @Nullable []> page = new LinkedHashMap<>();

  private long pageBytes;

  Search(List<Scan> scans, Predicate<Record> wanted, LongSupplier nanoTime) {
    this.scans = scans.stream().filter(scan -> scan.remaining() > 0).toList();
    this.wanted = wanted;
    this.nanoTime = nanoTime;
  }

  /**
   * Returns the page. Call this only once.
   *
   * @param limit the maximum number of records, at least 1
   * @param writer serializes a record for the page
   */
  List<byte[]> page(int limit, BiFunction<TopicPartition, Record, byte[]> writer) {
    if (!scans.isEmpty()) {
      find(limit, Math.clamp(HITS_MAX / scans.size(), 1, limit));
    }
    page.keySet().stream()
        .map(Scan.Hit::scan)
        .distinct()
        .toList()
        .forEach(scan -> write(scan, writer));
    return page.values().stream().filter(Objects::nonNull).toList();
  }

  private void find(int limit, int hitsMax) {
    Queue<Scan> turns =
        new PriorityQueue<>(
            Comparator.comparingLong(Scan::rank)
                .thenComparingInt(scan -> scan.partition().partition()));
    BooleanSupplier isLate = after(FIRST_STEP_TIME);
    for (Scan scan : scans) {
      scan.step(wanted, hitsMax);
      turns.add(scan);
      if (isLate.getAsBoolean()) {
        break;
      }
    }
    isLate = after(TIME);
    while (page.size() < limit && !turns.isEmpty()) {
      Scan scan = turns.remove();
      if (scan.remaining() == 0) {
        continue;
      }
      Scan.Hit hit = scan.take();
      if (hit != null) {
        page.put(hit, null);
      } else if (isLate.getAsBoolean()) {
        return;
      } else {
        scan.step(wanted, hitsMax);
      }
      turns.add(scan);
    }
  }

  private BooleanSupplier after(Duration time) {
    long startNanos = nanoTime.getAsLong();
    return () -> nanoTime.getAsLong() - startNanos >= time.toNanos();
  }

  private void write(Scan scan, BiFunction<TopicPartition, Record, byte[]> writer) {
    NavigableMap<Long, Scan.Hit> hits = new TreeMap<>();
    page.keySet().stream()
        .filter(hit -> hit.scan() == scan)
        .forEach(hit -> hits.put(hit.offset(), hit));
    scan.log()
        .readEach(
            hits.navigableKeySet(),
            record -> {
              Scan.Hit hit = hits.get(record.offset());
              if (hit != null && page.containsKey(hit)) {
                byte[] written = writer.apply(scan.partition(), record);
                page.put(hit, written);
                pageBytes += written.length;
                shorten();
              }
            });
  }

  /** Defers records that exceed the page size to the next page. */
  private void shorten() {
    while (pageBytes > PAGE_BYTES_MAX && page.size() > 1) {
      Scan.Hit last = page.sequencedKeySet().getLast();
      byte[] written = page.remove(last);
      pageBytes -= written == null ? 0 : written.length;
      last.scan().putBack(last);
    }
  }
}
