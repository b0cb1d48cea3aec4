package io.milena.http.records;

import java.util.ArrayDeque;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * The search of one partition, a step at a time. Logs can only be read forward, so it goes backward
 * by windows of offsets, whose width follows the size of the records. Of what it finds it keeps
 * only offsets and timestamps.
 *
 * <p>Its places lie between records: place 5 is behind offset 4, and before offset 5.
 */
final class Scan {

  /** What a step should read. */
  private static final int STEP_BYTES = 512 * 1024;

  /** A window that has more is given up for a narrower one. */
  private static final int WINDOW_BYTES_MAX = 4 * STEP_BYTES;

  /** Small, as every request makes a first step in every partition. */
  private static final int FIRST_WIDTH = 16;

  private static final int GROWTH_MAX = 8;

  /** A record that is wanted. */
  record Hit(Scan scan, long offset, long timestampMs) {}

  private final TopicPartition partition;
  private final RecordLog log;
  private final boolean isBackward;
  private final long goal;

  /** Found and not taken, in the order of the search. */
  private final ArrayDeque<Hit> hits = new ArrayDeque<>(0);

  /** The place up to which all was looked at. */
  private long frontier;

  /** Of the record that is nearest to the frontier. */
  private long frontierTimestampMs;

  private long width = FIRST_WIDTH;

  /**
   * @param from place to begin at
   * @param goal place to end at, before or behind it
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

  /** The place to go on from: all that is wanted up to there has been taken. */
  long position() {
    return hits.isEmpty() ? frontier : hits.getFirst().offset() + (isBackward ? 1 : 0);
  }

  /** Offsets from the position to the goal. */
  long remaining() {
    return Math.abs(goal - position());
  }

  /** The scan with the least has the next turn: by the time of its next hit, or of its frontier. */
  long rank() {
    long timestampMs = hits.isEmpty() ? frontierTimestampMs : hits.getFirst().timestampMs();
    return isBackward ? -timestampMs : timestampMs;
  }

  /** The next hit; null where it takes a step to know. */
  @Nullable Hit take() {
    return hits.pollFirst();
  }

  /** Undoes the last {@link #take}. */
  void putBack(Hit hit) {
    hits.addFirst(hit);
  }

  /**
   * Looks at one offset more, at least. Only while some remain, and all hits are taken.
   *
   * @param hitsMax to keep, 1 or more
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
        // Where there was no room for all hits, what lies before those that are kept is read again.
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

  /** Takes the records of a backward step, oldest first, and keeps the newest hits. */
  private final class Window {
    private final Predicate<Record> wanted;
    private final int hitsMax;

    /** Whether wanted or not. */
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
