package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.cluster.LeaderlessPartitions;
import io.milena.common.files.OsError;
import io.milena.common.notation.StartOffset;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;

/**
 * Reads and prints records until it reaches the end offsets or the record limit, or is interrupted.
 */
final class ConsumeLoop {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(250);

  /** Larger polls are written at once, because two of them might not fit into the heap. */
  private static final int WRITE_BEHIND_BYTES_MAX = 8 * 1024 * 1024;

  /** Thrown when the reader of the output has closed the pipe. */
  static final class OutputClosedException extends RuntimeException {

    OutputClosedException(IOException cause) {
      super(cause);
    }
  }

  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Connection connection;
  private final Duration timeout;
  private final RecordFormat format;
  private final OutputStream out;
  private final Consumer<String> warnings;
  private final long countMax;
  private final boolean isFollowing;
  private final @Nullable Duration idleTimeout;
  private final boolean commits;
  private final Map<TopicPartition, OffsetAndMetadata> printed = new HashMap<>();
  private final WriteBehind behind = new WriteBehind();

  /** Only a reader without a group may poll during a write, because a member commits in a poll. */
  private boolean mayWriteBehind;

  private long count;
  private long lastRecordNanos = System.nanoTime();

  /** Whether the warning about a partition without a leader has been printed. */
  private boolean isLeaderlessReported;

  ConsumeLoop(
      KafkaConsumer<byte[], byte[]> consumer,
      Connection connection,
      RecordFormat format,
      OutputStream out,
      Consumer<String> warnings,
      long countMax,
      boolean isFollowing,
      @Nullable Duration idleTimeout) {
    this.consumer = consumer;
    this.connection = connection;
    this.timeout = connection.timeout();
    this.format = format;
    this.out = out;
    this.warnings = warnings;
    this.countMax = countMax;
    this.isFollowing = isFollowing;
    this.idleTimeout = idleTimeout;
    this.commits = !connection.disablesCommits();
  }

  /**
   * Reads partitions directly.
   *
   * @param only the partitions to read; empty for all
   * @return how many records were written
   */
  long read(String topic, List<Integer> only, StartOffset start) throws IOException {
    List<TopicPartition> partitions = ReadPlan.partitions(consumer, connection, topic, only, true);
    consumer.assign(partitions);
    Map<TopicPartition, Long> ends = consumer.endOffsets(partitions, timeout);
    Map<TopicPartition, Long> found = new HashMap<>();
    if (start instanceof StartOffset.AtTime time) {
      Map<TopicPartition, Long> query = new HashMap<>();
      partitions.forEach(partition -> query.put(partition, time.timestampMs()));
      consumer
          .offsetsForTimes(query, timeout)
          .forEach((partition, response) ->
              found.put(partition, response == null ? -1L : response.offset()));
    }
    Map<TopicPartition, Long> starts = consumer.beginningOffsets(partitions, timeout);
    if (start instanceof StartOffset.At at) {
      ReadPlan.checkInRange(at, starts, ends).forEach(warnings);
    }
    start.resolve(starts, ends, found).forEach(consumer::seek);
    lastRecordNanos = System.nanoTime();
    mayWriteBehind = true;
    try {
      while (wantsMore() && (isFollowing || !ReadPlan.isAtEnd(consumer, ends, timeout))) {
        poll(topic);
      }
    } finally {
      behind.await();
    }
    return count;
  }

  /**
   * Reads as a member of the consumer's group and commits what was written.
   *
   * @param start the latest or earliest offset, for partitions without a committed one
   */
  long readInGroup(String topic, StartOffset start) throws IOException {
    Map<TopicPartition, Long> ends = new HashMap<>();
    if (isFollowing) { // the group continues with the partitions that have a leader
      ReadPlan.partitionsOf(consumer, connection, topic, List.of());
    } else { // fail for an unknown topic instead of waiting indefinitely
      ReadPlan.partitions(consumer, connection, topic, List.of(), false);
    }
    consumer.subscribe(
        List.of(topic),
        new ConsumerRebalanceListener() {
          @Override
          public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            if (!isFollowing) {
              ends.putAll(consumer.endOffsets(assigned, timeout));
            }
          }

          @Override
          public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            commit();
            ends.keySet().removeAll(Set.copyOf(revoked));
            printed.keySet().removeAll(Set.copyOf(revoked));
          }

          @Override
          public void onPartitionsLost(Collection<TopicPartition> lost) {
            ends.keySet().removeAll(Set.copyOf(lost));
            printed.keySet().removeAll(Set.copyOf(lost));
          }
        });
    boolean isAssigned = false;
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      while (wantsMore()) {
        try {
          if (!isFollowing && isAssigned && ReadPlan.isAtEnd(consumer, ends, timeout)) {
            break;
          }
          poll(topic);
        } catch (NoOffsetForPartitionException uncommitted) {
          if (start instanceof StartOffset.Latest) {
            consumer.seekToEnd(uncommitted.partitions());
          } else {
            consumer.seekToBeginning(uncommitted.partitions());
          }
        }
        commit();
        isAssigned = !consumer.assignment().isEmpty();
        if (!isFollowing && !isAssigned && System.nanoTime() > deadline) {
          throw new CliException(
              ExitCode.UNREACHABLE,
              "the group assigned no partition of '%s' to this member within %d s: other members may own all of them, or its coordinator is unavailable, which 'bin/milena cluster' shows"
                  .formatted(topic, timeout.toSeconds()));
        }
      }
    } catch (WakeupException e) {
      commit();
      throw e;
    }
    return count;
  }

  private boolean wantsMore() {
    return count < countMax
        && (idleTimeout == null || System.nanoTime() - lastRecordNanos < idleTimeout.toNanos());
  }

  private void poll(String topic) throws IOException {
    ConsumerRecords<byte[], byte[]> records;
    try {
      records = consumer.poll(POLL_TIMEOUT);
    } catch (OffsetOutOfRangeException outside) {
      throw gap(outside.offsetOutOfRangePartitions().entrySet().iterator().next());
    }
    write(records);
    if (!records.isEmpty()) {
      lastRecordNanos = System.nanoTime();
    } else if (!consumer.assignment().isEmpty()) {
      onEmptyPoll(topic);
    }
  }

  private CliException gap(Map.Entry<TopicPartition, Long> position) {
    TopicPartition partition = position.getKey();
    long offset = position.getValue();
    long start = consumer.beginningOffsets(Set.of(partition), timeout).getOrDefault(partition, 0L);
    return new CliException(
        ExitCode.FAILURE,
        (offset < start
                ? "offsets %d to %d of %s were deleted before they were read"
                    .formatted(offset, start - 1, partition)
                : "%s ends before offset %d, because it was truncated or recreated"
                    .formatted(partition, offset))
            + ": add -X auto.offset.reset=earliest to accept that and continue at its first"
            + " record");
  }

  /**
   * Handles an empty poll. With --follow, warns about missing leaders. Otherwise, fails if a leader
   * is missing or no record has arrived within the timeout.
   */
  private void onEmptyPoll(String topic) {
    List<Integer> assigned = consumer.assignment().stream().map(TopicPartition::partition).toList();
    // The consumer's cached metadata suffices, because it is refreshed whenever a leader fails.
    boolean isLed =
        !LeaderlessPartitions.isAny(ReadPlan.partitionsOf(consumer, connection, topic, assigned));
    if (isFollowing) {
      if (isLed) {
        isLeaderlessReported = false;
      } else if (!isLeaderlessReported) {
        warnAboutLeaderless(topic, assigned);
      }
      return;
    }
    if (!isLed) {
      LeaderlessPartitions.await(connection, topic, assigned)
          .throwIfAny(
              "continue reading topic '%s' after %d records".formatted(topic, count), false);
    }
    if (System.nanoTime() - lastRecordNanos > timeout.toNanos()) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "received no more records from '%s' within %d s, after %d records:"
                  .formatted(topic, timeout.toSeconds(), count)
              + " check the cluster's health with 'bin/milena cluster', or increase --timeout");
    }
  }

  private void warnAboutLeaderless(String topic, List<Integer> assigned) {
    String problem;
    try {
      LeaderlessPartitions without = LeaderlessPartitions.await(connection, topic, assigned);
      if (without.partitions().isEmpty()) {
        return;
      }
      problem = without.message();
    } catch (CliException unanswered) {
      problem = String.valueOf(unanswered.getMessage());
    }
    isLeaderlessReported = true;
    warnings.accept(problem + ". Waiting for recovery");
  }

  private void write(ConsumerRecords<byte[], byte[]> records) throws IOException {
    List<ConsumerRecord<byte[], byte[]>> wanted = new ArrayList<>(records.count());
    Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
    for (TopicPartition partition : records.partitions()) {
      List<ConsumerRecord<byte[], byte[]>> all = records.records(partition);
      int taken = (int) Math.min(all.size(), countMax - count);
      if (taken > 0) {
        wanted.addAll(all.subList(0, taken));
        ConsumerRecord<byte[], byte[]> last = wanted.getLast();
        next.put(partition, new OffsetAndMetadata(last.offset() + 1, last.leaderEpoch(), ""));
        count += taken;
      }
    }
    if (mayWriteBehind && format.isExpensive() && isWorthAThread(wanted)) {
      behind.start(() -> print(wanted));
    } else {
      if (behind.await()) {
        lastRecordNanos = System.nanoTime(); // A slow reader of the output is not an idle topic.
      }
      print(wanted);
      printed.putAll(next);
    }
  }

  private static boolean isWorthAThread(List<ConsumerRecord<byte[], byte[]>> records) {
    long bytes = 0;
    for (ConsumerRecord<byte[], byte[]> each : records) {
      bytes += (long) each.serializedKeySize() + each.serializedValueSize();
    }
    return records.size() >= DecodingFormat.PARALLEL_RECORDS_MIN && bytes <= WRITE_BEHIND_BYTES_MAX;
  }

  private void print(List<ConsumerRecord<byte[], byte[]>> records) throws IOException {
    try {
      format.writeAll(records, out);
      format.flush(out);
    } catch (IOException e) {
      if (OsError.of(e) == OsError.EPIPE) {
        throw new OutputClosedException(e);
      }
      throw e;
    }
  }

  /** Commits the offsets of the printed records only. */
  private void commit() {
    if (commits && !printed.isEmpty()) {
      consumer.commitSync(Map.copyOf(printed), timeout);
      printed.clear();
    }
  }
}
