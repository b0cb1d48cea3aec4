package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.cluster.LeaderlessPartitions;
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
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a topic's partitions can accept records. A producer would reveal this only by timing
 * out.
 */
public final class WritablePartitions {

  /** How long to wait for the producer's metadata before checking whether the topic exists. */
  private static final Duration METADATA_WAIT = Duration.ofSeconds(2);

  private WritablePartitions() {}

  /**
   * Fails if the topic does not exist or no target partition has a leader, and warns if only some
   * partitions have none. Creates the topic if the cluster has automatic topic creation enabled.
   *
   * @param partition the partition for all records, or null for any
   * @param warnings receives non-fatal problems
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
    if (!LeaderlessPartitions.isAny(known)) {
      return;
    }
    LeaderlessPartitions without =
        LeaderlessPartitions.await(
            connection, topic, partition == null ? List.of() : List.of(partition));
    if (partition != null || without.partitions().size() == known.size()) {
      without.throwIfAny("produce to '" + topic + "'", false);
    } else if (!without.partitions().isEmpty()) {
      warnings.accept(
          without.message()
              + ". Records whose keys map to such a partition will fail after --timeout");
    }
  }

  /**
   * Returns the exception for a partition that does not exist.
   *
   * @param count the topic's partition count
   * @param hint a suggestion to append to the message, or an empty string
   */
  static CliException missing(String topic, int partition, int count, String hint) {
    return new CliException(
        ExitCode.NOT_FOUND,
        "topic '%s' has no partition %d: it has 0 to %d%s"
            .formatted(topic, partition, count - 1, hint));
  }

  /** Throws a more specific exception if a missing permission or leader caused the failure. */
  public static void explain(Connection connection, String topic, Throwable failure) {
    throwIfDenied(topic, failure);
    if (Failures.unwrap(failure) instanceof TimeoutException) {
      LeaderlessPartitions.await(connection, topic, List.of())
          .throwIfAny("produce to '" + topic + "'", false);
    }
  }

  /**
   * Names the missing permission if the failure is an authorization error. An idempotent producer
   * that cannot write to any topic fails earlier, in InitProducerId, with a cluster authorization
   * error.
   */
  private static void throwIfDenied(String topic, Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    String required;
    if (cause instanceof ClusterAuthorizationException) {
      required = "the Write permission on the topic";
    } else if (cause instanceof TopicAuthorizationException) {
      required = "the Write permission on the topic, and Create if the topic does not exist";
    } else {
      return;
    }
    throw new CliException(
        ExitCode.FAILURE,
        "cannot produce to '%s': not authorized: the user needs %s: see 'bin/milena acls add --help'"
            .formatted(topic, required),
        cause);
  }

  /**
   * Returns the topic's partitions. Fails early for an unknown topic, which the producer would
   * retry until its timeout.
   */
  private static List<PartitionInfo> known(
      Producer<?, ?> producer, Connection connection, String topic) {
    CompletableFuture<List<PartitionInfo>> response = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            response.complete(producer.partitionsFor(topic));
          } catch (RuntimeException failure) {
            response.completeExceptionally(failure);
          }
        });
    try {
      try {
        return response.get(METADATA_WAIT.toMillis(), TimeUnit.MILLISECONDS);
      } catch (java.util.concurrent.TimeoutException late) {
        requireTopic(connection, topic);
        return response.join();
      }
    } catch (ExecutionException | CompletionException failure) {
      throwIfDenied(topic, failure);
      throw Failures.failed("produce to '" + topic + "'", failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CliException(ExitCode.FAILURE, "interrupted", interrupted);
    }
  }

  /** Returns whether the topic is known not to exist. The producer reports any other failure. */
  static boolean isMissing(Connection connection, String topic) {
    try {
      requireTopic(connection, topic);
      return false;
    } catch (CliException failure) {
      return Failures.isNotFound(failure);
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
          "cannot produce to '%s': the topic does not exist and was not created automatically: create it with 'bin/milena topics create %s'"
              .formatted(topic, topic),
          failure);
    }
  }
}
