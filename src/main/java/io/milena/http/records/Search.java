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
 * Makes one page of records: merges the scans of partitions by timestamp, while each keeps the
 * order of its offsets. Afterwards the scans' positions are where the next page begins; one of them
 * at least has moved, however little time there was.
 *
 * <p>Records are first found and then read again, so that memory does not grow with the number of
 * partitions.
 */
final class Search {

  /** How long it goes on once it has looked into every partition. */
  private static final Duration TIME = Duration.ofMillis(300);

  /**
   * For that first look, without which there is no order. Partitions that it does not reach are
   * left for later pages.
   */
  private static final Duration FIRST_LOOK_TIME = Duration.ofSeconds(3);

  /** A page ends early at this size, but has one record however large. */
  static final int PAGE_BYTES_MAX = 2 * 1024 * 1024;

  /** That all scans keep together. */
  private static final int HITS_MAX = 50_000;

  private final List<Scan> scans;
  private final Predicate<Record> wanted;
  private final LongSupplier nanoTime;

  /** The page in its order; null for a record that has not been read again, or is gone by now. */
  private final SequencedMap<Scan.Hit, byte @Nullable []> page = new LinkedHashMap<>();

  private long pageBytes;

  Search(List<Scan> scans, Predicate<Record> wanted, LongSupplier nanoTime) {
    this.scans = scans.stream().filter(scan -> scan.remaining() > 0).toList();
    this.wanted = wanted;
    this.nanoTime = nanoTime;
  }

  /**
   * The page; to be asked for once.
   *
   * @param limit records at most, 1 or more
   * @param writer makes of a record what the page has of it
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
    BooleanSupplier isLate = after(FIRST_LOOK_TIME);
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
    long begunNanos = nanoTime.getAsLong();
    return () -> nanoTime.getAsLong() - begunNanos >= time.toNanos();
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

  /** Leaves to the next page what this one has no room for. */
  private void shorten() {
    while (pageBytes > PAGE_BYTES_MAX && page.size() > 1) {
      Scan.Hit last = page.sequencedKeySet().getLast();
      byte[] written = page.remove(last);
      pageBytes -= written == null ? 0 : written.length;
      last.scan().putBack(last);
    }
  }
}
