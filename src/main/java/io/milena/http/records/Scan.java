package io.milena.http.records;

import java.util.ArrayDeque;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * An incremental search of one partition. Logs can only be read forward, so a backward search reads
 * windows of offsets, whose width adapts to the record size. It retains only the offsets and
 * timestamps of matches.
 *
 * <p>Positions lie between records: position 5 is after offset 4 and before offset 5.
 */
final class Scan {

  /** The target number of bytes per step. */
  private static final int STEP_BYTES = 512 * 1024;

  /** A window with more bytes is abandoned for a narrower one. */
  private static final int WINDOW_BYTES_MAX = 4 * STEP_BYTES;

  /** Small, as every request makes a first step in every partition. */
  private static final int FIRST_WIDTH = 16;

  private static final int GROWTH_MAX = 8;

  /** A matching record. */
  record Hit(Scan scan, long offset, long timestampMs) {}

  private final TopicPartition partition;
  private final RecordLog log;
  private final boolean isBackward;
  private final long goal;

  /** The matches that have not been taken yet, in search order. */
  private final ArrayDeque<Hit> hits = new ArrayDeque<>(0);

  /** The position up to which all records have been examined. */
  private long frontier;

  /** The timestamp of the record nearest to the frontier. */
  private long frontierTimestampMs;

  private long width = FIRST_WIDTH;

  /**
   * Creates a scan.
   *
   * @param from the start position
   * @param goal the end position, before or after the start
   */
  Scan(TopicPartition partition, RecordLog log, long from, long goal) {
    this.partition = partition;
    this.log = log;
    this.isBackward = goal < from;
    this.goal = goal;
    this.frontier = from;
    this.frontierTimestampMs = isBackward ? Long.MAX_VALUE : Long.MIN_VALUE;
  }

  TopicPartition partition() {
    return partition;
  }

  RecordLog log() {
    return log;
  }

  /** Returns the position to resume from. All matches up to it have been taken. */
  long position() {
    return hits.isEmpty() ? frontier : hits.getFirst().offset() + (isBackward ? 1 : 0);
  }

  /** Returns the number of offsets between the position and the goal. */
  long remaining() {
    return Math.abs(goal - position());
  }

  /**
   * Returns the merge priority, lowest first, from the timestamp of the next hit or the frontier.
   */
  long rank() {
    long timestampMs = hits.isEmpty() ? frontierTimestampMs : hits.getFirst().timestampMs();
    return isBackward ? -timestampMs : timestampMs;
  }

  /** Removes and returns the next hit, or null if another step is needed. */
  @Nullable Hit take() {
    return hits.pollFirst();
  }

  /** Undoes the last {@link #take}. */
  void putBack(Hit hit) {
    hits.addFirst(hit);
  }

  /**
   * Examines at least one more offset. Call it only if offsets remain and all hits were taken.
   *
   * @param hitsMax the maximum number of hits to retain, at least 1
   */
  void step(Predicate<Record> wanted, int hitsMax) {
    width = Math.min(width, remaining());
    long bytes = isBackward ? stepBackward(wanted, hitsMax) : stepForward(wanted, hitsMax);
    double growth = Math.min(GROWTH_MAX, STEP_BYTES / (bytes + 1.0));
    width = Math.max(1, (long) (width * growth));
  }

  private long stepForward(Predicate<Record> wanted, int hitsMax) {
    RecordLog.Read read =
        log.read(
            frontier,
            frontier + width,
            STEP_BYTES,
            record -> {
              frontierTimestampMs = record.timestamp();
              if (wanted.test(record)) {
                hits.addLast(hit(record));
              }
              return hits.size() < hitsMax;
            });
    frontier = read.reached();
    return read.bytes();
  }

  private long stepBackward(Predicate<Record> wanted, int hitsMax) {
    while (true) {
      long from = frontier - width;
      Window window = new Window(wanted, hitsMax);
      RecordLog.Read read = log.read(from, frontier, WINDOW_BYTES_MAX, window::add);
      if (read.reached() == frontier) {
        // If hits were dropped, the offsets before the retained hits are read again later.
        boolean isFull = hits.size() == hitsMax;
        Hit nearest = isFull ? hits.getLast() : window.first;
        frontier = isFull ? hits.getLast().offset() : from;
        frontierTimestampMs = nearest == null ? frontierTimestampMs : nearest.timestampMs();
        return read.bytes();
      }
      hits.clear();
      long tooMany = read.reached() - (window.first == null ? from : window.first.offset());
      width = Math.max(1, tooMany / (WINDOW_BYTES_MAX / STEP_BYTES));
    }
  }

  private Hit hit(Record record) {
    return new Hit(this, record.offset(), record.timestamp());
  }

  /** Receives the records of a backward step, oldest first, and retains the newest hits. */
  private final class Window {
    private final Predicate<Record> wanted;
    private final int hitsMax;

    /** The first record of the window, whether or not it matches. */
    private @Nullable Hit first;

    Window(Predicate<Record> wanted, int hitsMax) {
      this.wanted = wanted;
      this.hitsMax = hitsMax;
    }

    boolean add(Record record) {
      if (first == null) {
        first = hit(record);
      }
      if (wanted.test(record)) {
        if (hits.size() == hitsMax) {
          hits.removeLast();
        }
        hits.addFirst(hit(record));
      }
      return true;
    }
  }
}
