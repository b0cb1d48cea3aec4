package io.milena.cli.records;

import io.milena.broker.monitor.share.RecordCounts;
import io.milena.broker.monitor.share.ShareGroupReport;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.groups.GroupReports;
import io.milena.common.files.OsError;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Takes jobs from a share group and prints them. A job is accepted only after it has been written
 * to the output. Closing the consumer returns any others without counting an attempt.
 *
 * @param idleTimeout how long to wait for a job, or null to wait as {@code isFollowing} specifies
 */
record ShareLoop(
    KafkaShareConsumer<byte[], byte[]> consumer,
    Connection connection,
    RecordFormat format,
    OutputStream out,
    long countMax,
    boolean isFollowing,
    @Nullable Duration idleTimeout) {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(250);
  private static final int POLL_RECORDS_MAX = 500;

  /** How long to wait for jobs that are locked, because this consumer may have prefetched them. */
  private static final int LOCKED_POLLS_MAX = 8;

  /** The jobs that are left to wait for. */
  private enum Remaining {
    MORE,
    LOCKED,
    NONE
  }

  static Map<String, String> settings(String group, long countMax) {
    return Map.of(
        ConsumerConfig.GROUP_ID_CONFIG,
        group,
        ConsumerConfig.SHARE_ACKNOWLEDGEMENT_MODE_CONFIG,
        "explicit",
        ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG,
        "record_limit",
        ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
        Long.toString(Math.min(countMax, POLL_RECORDS_MAX)),
        ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
        Long.toString(POLL_TIMEOUT.toMillis()));
  }

  /** Takes jobs, and returns their number. */
  long read(String topic, String group) throws IOException {
    try (Admin admin = connection.admin()) {
      Failures.await(
          admin.describeTopics(List.of(topic)).allTopicNames(), "consume from '" + topic + "'");
      consumer.subscribe(List.of(topic));
      long count = 0;
      long lastRecordNanos = System.nanoTime();
      int pollsWithOnlyLocked = 0;
      while (count < countMax && pollsWithOnlyLocked < LOCKED_POLLS_MAX) {
        int taken = take(consumer.poll(POLL_TIMEOUT), countMax - count);
        count += taken;
        if (taken > 0) {
          lastRecordNanos = System.nanoTime();
        }
        Remaining remaining =
            taken > 0
                ? Remaining.MORE
                : remaining(
                    admin, topic, group, Duration.ofNanos(System.nanoTime() - lastRecordNanos));
        if (remaining == Remaining.NONE) {
          break;
        }
        pollsWithOnlyLocked = remaining == Remaining.LOCKED ? pollsWithOnlyLocked + 1 : 0;
      }
      return count;
    }
  }

  private int take(ConsumerRecords<byte[], byte[]> records, long limit) throws IOException {
    List<ConsumerRecord<byte[], byte[]>> printed = new ArrayList<>();
    try {
      for (ConsumerRecord<byte[], byte[]> record : records) {
        if (printed.size() < limit) {
          format.write(record, out);
          printed.add(record);
        }
      }
      format.flush(out);
    } catch (IOException e) {
      if (OsError.of(e) == OsError.EPIPE) {
        throw new ConsumeLoop.OutputClosedException(e);
      }
      throw e;
    }
    if (!printed.isEmpty()) {
      printed.forEach(consumer::acknowledge);
      for (Optional<KafkaException> error : consumer.commitSync(connection.timeout()).values()) {
        if (error.isPresent()) {
          throw Failures.failed(
              "accept the printed jobs, which may therefore be delivered again", error.get());
        }
      }
    }
    return printed.size();
  }

  /**
   * Decides after an empty poll whether to stop. A share consumer cannot see the end of a queue.
   */
  private Remaining remaining(Admin admin, String topic, String group, Duration idle) {
    if (isFollowing) {
      return idleTimeout != null && idle.compareTo(idleTimeout) >= 0
          ? Remaining.NONE
          : Remaining.MORE;
    }
    boolean isLate = idle.compareTo(connection.timeout()) >= 0;
    ShareGroupReport report;
    try {
      report = GroupReports.shareGroup(connection, admin, group).within(topic::equals);
    } catch (CliException e) {
      if (isLate) {
        throw e;
      }
      return Remaining.MORE; // The group may not have been created yet.
    }
    RecordCounts counts = report.counts();
    if (report.lag().total() != null && counts.available() == 0) {
      return counts.locked() == 0 ? Remaining.NONE : Remaining.LOCKED;
    }
    if (isLate) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "received no job from '%s' for %d s, although some may be ready: other members may have their partitions. See 'bin/milena groups describe %s'"
              .formatted(topic, idle.toSeconds(), group));
    }
    return Remaining.MORE;
  }
}
