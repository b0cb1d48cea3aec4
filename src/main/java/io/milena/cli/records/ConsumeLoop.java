package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.cluster.Leaderless;
import io.milena.files.OsError;
import io.milena.notation.StartOffset;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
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
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;

/** Reads records and writes them out until the end, a count, or an interruption. */
final class ConsumeLoop {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(250);

  /** Whoever reads the output has closed it. */
  static final class ReaderGone extends RuntimeException {

    ReaderGone(IOException cause) {
      super(cause);
    }
  }

  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Connection connection;
  private final Duration timeout;
  private final RecordFormat format;
  private final OutputStream out;
  private final Consumer<String> warnings;
  private final UncommittedRecordCheck uncommitted;
  private final long countMax;
  private final boolean isFollowing;
  private final Map<TopicPartition, OffsetAndMetadata> printed = new HashMap<>();
  private long count;
  private long lastRecordNanos = System.nanoTime();

  /** Whether it has been said that a partition that is followed has no leader. */
  private boolean isLeaderlessTold;

  ConsumeLoop(
      KafkaConsumer<byte[], byte[]> consumer,
      Connection connection,
      RecordFormat format,
      OutputStream out,
      Consumer<String> warnings,
      UncommittedRecordCheck uncommitted,
      long countMax,
      boolean isFollowing) {
    this.consumer = consumer;
    this.connection = connection;
    this.timeout = connection.timeout();
    this.format = format;
    this.out = out;
    this.warnings = warnings;
    this.uncommitted = uncommitted;
    this.countMax = countMax;
    this.isFollowing = isFollowing;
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
      Map<TopicPartition, Long> question = new HashMap<>();
      partitions.forEach(partition -> question.put(partition, time.timestampMs()));
      consumer
          .offsetsForTimes(question, timeout)
          .forEach(
              (partition, answer) -> found.put(partition, answer == null ? -1L : answer.offset()));
    }
    Map<TopicPartition, Long> starts = consumer.beginningOffsets(partitions, timeout);
    if (start instanceof StartOffset.At at) {
      ReadPlan.checkHeld(at, starts, ends).forEach(warnings);
    }
    start.resolve(starts, ends, found).forEach(consumer::seek);
    while (count < countMax && (isFollowing || !ReadPlan.isAtEnd(consumer, ends, timeout))) {
      poll(topic);
    }
    return count;
  }

  /** Reads as a member of the consumer's group and commits what was written. */
  long readInGroup(String topic) throws IOException {
    Map<TopicPartition, Long> ends = new HashMap<>();
    if (isFollowing) { // a group goes on with the partitions that are led
      ReadPlan.partitionsOf(consumer, connection, topic, List.of());
    } else { // an unknown topic is an error, not a wait without end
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
      while (count < countMax
          && (isFollowing || !isAssigned || !ReadPlan.isAtEnd(consumer, ends, timeout))) {
        poll(topic);
        commit();
        isAssigned = !consumer.assignment().isEmpty();
        if (!isFollowing && !isAssigned && System.nanoTime() > deadline) {
          throw new CliException(
              ExitCode.UNREACHABLE,
              "the group gave this member no partition of '%s' within %d s: other members may hold all of them"
                  .formatted(topic, timeout.toSeconds()));
        }
      }
    } catch (WakeupException e) {
      commit();
      throw e;
    }
    return count;
  }

  private void poll(String topic) throws IOException {
    ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
    write(records);
    Set<TopicPartition> assigned = consumer.assignment();
    uncommitted.check(each -> assigned.contains(each) ? consumer.position(each, timeout) : -1);
    if (!records.isEmpty()) {
      lastRecordNanos = System.nanoTime();
    } else if (!assigned.isEmpty()) {
      onNothing(topic);
    }
  }

  /** What is awaited without end gets a word; what must end, and cannot, is given up. */
  private void onNothing(String topic) {
    List<Integer> assigned = consumer.assignment().stream().map(TopicPartition::partition).toList();
    // As the consumer knows it: it asks again by itself whenever a leader does not answer as one.
    boolean isLed = !Leaderless.isAny(ReadPlan.partitionsOf(consumer, connection, topic, assigned));
    if (isFollowing) {
      if (isLed) {
        isLeaderlessTold = false;
      } else if (!isLeaderlessTold) {
        tellLeaderless(topic, assigned);
      }
      return;
    }
    if (!isLed) {
      Leaderless.await(connection, topic, assigned)
          .refuse("read on from topic '%s' after %d records".formatted(topic, count), false);
    }
    if (System.nanoTime() - lastRecordNanos > timeout.toNanos()) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "no more records of '%s' came within %d s, after %d of them: is the cluster healthy?"
                  .formatted(topic, timeout.toSeconds(), count)
              + " 'bin/milena cluster' shows it, --timeout waits longer");
    }
  }

  private void tellLeaderless(String topic, List<Integer> assigned) {
    String trouble;
    try {
      Leaderless without = Leaderless.await(connection, topic, assigned);
      if (without.partitions().isEmpty()) {
        return;
      }
      trouble = without.message();
    } catch (CliException unanswered) {
      trouble = String.valueOf(unanswered.getMessage());
    }
    isLeaderlessTold = true;
    warnings.accept(trouble + ". Waiting for that to end");
  }

  private void write(ConsumerRecords<byte[], byte[]> records) throws IOException {
    try {
      for (ConsumerRecord<byte[], byte[]> record : records) {
        if (count == countMax) {
          break;
        }
        format.write(record, out);
        count++;
        TopicPartition partition = new TopicPartition(record.topic(), record.partition());
        uncommitted.onPrinted(partition, record.offset());
        printed.put(
            partition, new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), ""));
      }
      out.flush();
    } catch (IOException e) {
      if (OsError.of(e) == OsError.EPIPE) {
        throw new ReaderGone(e);
      }
      throw e;
    }
  }

  /** Commits no further than what was written. */
  private void commit() {
    if (!printed.isEmpty()) {
      consumer.commitSync(Map.copyOf(printed), timeout);
      printed.clear();
    }
  }
}
