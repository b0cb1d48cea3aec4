package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.cluster.Leaderless;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Whether there is somewhere to send records: what a producer finds out by waiting for it. */
public final class PartitionsToWrite {

  /** After so long without an answer it is worth a question of our own. */
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private PartitionsToWrite() {}

  /**
   * Fails where nothing can be sent, for want of the topic or of a leader, and tells of partitions
   * whose records will wait. Makes the topic, where the cluster makes topics by itself.
   *
   * @param partition where all records go; null for any
   * @param warnings for what is no failure yet
   */
  public static void require(
      Producer<?, ?> producer,
      Connection connection,
      String topic,
      @Nullable Integer partition,
      Consumer<String> warnings) {
    List<PartitionInfo> known = known(producer, connection, topic);
    if (partition != null && known.stream().noneMatch(info -> info.partition() == partition)) {
      throw missing(topic, partition, known.size(), "");
    }
    if (!Leaderless.isAny(known)) {
      return;
    }
    Leaderless without =
        Leaderless.await(connection, topic, partition == null ? List.of() : List.of(partition));
    if (partition != null || without.partitions().size() == known.size()) {
      without.refuse("produce to '" + topic + "'", false);
    } else if (!without.partitions().isEmpty()) {
      warnings.accept(
          without.message() + ". Records whose key belongs there are refused after --timeout");
    }
  }

  /**
   * @param count of the partitions that there are
   * @param hint what else to do, or nothing
   */
  static CliException missing(String topic, int partition, int count, String hint) {
    return new CliException(
        ExitCode.NOT_FOUND,
        "topic '%s' has no partition %d: it has 0 to %d%s"
            .formatted(topic, partition, count - 1, hint));
  }

  /** Refuses with the reason, if it was for want of a leader that records waited in vain. */
  public static void explain(Connection connection, String topic, Throwable failure) {
    if (Failures.unwrap(failure) instanceof TimeoutException) {
      Leaderless.await(connection, topic, List.of()).refuse("produce to '" + topic + "'", false);
    }
  }

  /** A producer asks for a topic that is not there until its timeout. */
  private static List<PartitionInfo> known(
      Producer<?, ?> producer, Connection connection, String topic) {
    CompletableFuture<List<PartitionInfo>> answer = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            answer.complete(producer.partitionsFor(topic));
          } catch (RuntimeException failure) {
            answer.completeExceptionally(failure);
          }
        });
    try {
      try {
        return answer.get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
      } catch (java.util.concurrent.TimeoutException late) {
        requireTopic(connection, topic);
        return answer.join();
      }
    } catch (ExecutionException | CompletionException failure) {
      throw Failures.failed("produce to '" + topic + "'", failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CliException(ExitCode.FAILURE, "interrupted", interrupted);
    }
  }

  private static void requireTopic(Connection connection, String topic) {
    try (Admin admin = connection.admin()) {
      var _ =
          Failures.await(
              admin.describeTopics(List.of(topic)).topicNameValues().get(topic),
              "produce to '" + topic + "'");
    } catch (CliException failure) {
      if (!Failures.isNotFound(failure)) {
        throw failure;
      }
      throw new CliException(
          ExitCode.NOT_FOUND,
          "cannot produce to '%s': the topic does not exist and is not made by itself: 'bin/milena topics create %s' makes it"
              .formatted(topic, topic),
          failure);
    }
  }
}
