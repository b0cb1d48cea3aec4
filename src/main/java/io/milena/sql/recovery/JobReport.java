package io.milena.sql.recovery;

import static java.util.stream.Collectors.toSet;

import java.io.Serializable;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a job at one moment. The counts begin when the job starts.
 *
 * @param positions the partitions that the sources have begun to read
 * @param committed the positions before which a checkpoint has committed the results
 * @param retained the positions in the oldest retained checkpoint, once that belongs to this job
 * @param fetched the number of records that the sources have fetched
 * @param processed the number of those that they have passed on or skipped
 * @param skipped the number of invalid records, of rows with a NULL group, and of offsets that were
 *     deleted before being read
 * @param skippedInTables the number of invalid records in the tables that the job looks up
 * @param late the number of records that missed the grace period
 * @param errors the number of failed expressions
 * @param eventTime the latest timestamp that a source with watermarks has read
 * @param lowestStreamTime the lowest stream time of the rows in the last hour or two
 * @param clockRounds the fewest rounds that the clock of a source with watermarks has completed
 * @param problem the most recent problem that did not stop the job
 */
public record JobReport(
    List<Position> positions,
    List<Position> committed,
    List<Position> retained,
    long fetched,
    long processed,
    long skipped,
    long skippedInTables,
    long late,
    long errors,
    long eventTime,
    long lowestStreamTime,
    long clockRounds,
    @Nullable String problem)
    implements Serializable {

  /** The report of a job that has not started. */
  public static final JobReport NONE = at(List.of());

  /** The next offset that one source fetches from a partition. */
  public record Position(String scan, String topic, int partition, long offset)
      implements Serializable {
    public TopicPartition topicPartition() {
      return new TopicPartition(topic, partition);
    }
  }

  /** Returns the report of a job that has stopped at some positions. */
  public static JobReport at(List<Position> positions) {
    return new JobReport(
        positions,
        positions,
        List.of(),
        0,
        0,
        0,
        0,
        0,
        0,
        Long.MIN_VALUE,
        Long.MAX_VALUE,
        Long.MAX_VALUE,
        null);
  }

  /** Adds the report of the tasks in another process. */
  public JobReport plus(JobReport other) {
    return new JobReport(
        concat(positions, other.positions),
        concat(committed, other.committed),
        concat(retained, other.retained),
        fetched + other.fetched,
        processed + other.processed,
        skipped + other.skipped,
        Math.max(skippedInTables, other.skippedInTables), // Each process reads the whole table.
        late + other.late,
        errors + other.errors,
        Math.max(eventTime, other.eventTime),
        Math.min(lowestStreamTime, other.lowestStreamTime),
        Math.min(clockRounds, other.clockRounds),
        problem == null ? other.problem : problem);
  }

  private static List<Position> concat(List<Position> first, List<Position> second) {
    return second.isEmpty() ? first : Stream.concat(first.stream(), second.stream()).toList();
  }

  /** Returns what remains of this report after Flink has restarted its tasks. */
  public JobReport afterRestart(String cause) {
    return new JobReport(
        List.of(),
        List.of(),
        List.of(),
        processed,
        processed,
        skipped,
        0,
        late,
        errors,
        NONE.eventTime,
        NONE.lowestStreamTime,
        NONE.clockRounds,
        cause);
  }

  /** Returns the lowest position in each partition that has offsets left before the given ends. */
  public Map<TopicPartition, Long> behind(Map<TopicPartition, Long> ends) {
    return positions.stream()
        .filter(each -> each.offset() < ends.getOrDefault(each.topicPartition(), 0L))
        .collect(Collectors.toMap(Position::topicPartition, Position::offset, Math::min));
  }

  /** Returns the partitions that the sources read. */
  public List<TopicPartition> partitions() {
    return positions.stream().map(Position::topicPartition).distinct().toList();
  }

  /** Returns whether a scan has begun to read all of the given partitions. */
  public boolean reads(String scan, Collection<TopicPartition> partitions) {
    return positions.stream()
        .filter(position -> position.scan().equals(scan))
        .map(Position::topicPartition)
        .collect(toSet())
        .containsAll(partitions);
  }

  /** Returns whether a source has fetched a record at or after the given end offsets. */
  public boolean hasFetchedBeyond(Map<TopicPartition, Long> ends) {
    return positions.stream()
        .anyMatch(each -> each.offset() > ends.getOrDefault(each.topicPartition(), 0L));
  }

  /** Returns the number of offsets before the given end offsets that remain to be fetched. */
  public long unfetched(Map<TopicPartition, Long> ends) {
    return positions.stream()
        .mapToLong(
            each -> Math.max(0, ends.getOrDefault(each.topicPartition(), 0L) - each.offset()))
        .sum();
  }
}
