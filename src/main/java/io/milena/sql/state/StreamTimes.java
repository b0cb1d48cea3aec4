package io.milena.sql.state;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The latest event time of each partition of a scan, in milliseconds since the epoch. Unlike a
 * watermark, it depends only on the earlier records of the partition, so it decides alike in every
 * run whether a record is late. Tasks can share an instance if each partition belongs to one of
 * them.
 */
public final class StreamTimes {
  private static final class Partition {
    long time = SourceClock.NONE;
  }

  private final Map<Integer, Partition> partitions = new ConcurrentHashMap<>();

  /** Adds the time of a record or of a checkpoint, and returns the stream time of its partition. */
  public long advance(int partition, long time) {
    Partition state = partitions.computeIfAbsent(partition, _ -> new Partition());
    state.time = Math.max(state.time, time);
    return state.time;
  }

  /**
   * Returns the stream time of a partition, or {@link SourceClock#NONE} before its first record.
   */
  public long of(int partition) {
    return advance(partition, SourceClock.NONE);
  }
}
