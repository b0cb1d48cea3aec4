package io.milena.cli.cluster;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cluster.trouble.NodeState;
import io.milena.cluster.trouble.PartitionState;
import io.milena.cluster.trouble.Trouble;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.PartitionInfo;

/**
 * Partitions of a topic that nobody leads, and why. The clients wait for a leader without a word
 * until a timeout, and then do not say that it was missing.
 *
 * @param partitions their numbers, ascending; empty when all asked for are led
 * @param reason in plain words, of the first of them
 */
public record Leaderless(String topic, List<Integer> partitions, String reason) {

  /** How long an election may take: a crash is found, and another leads, in less than this. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private static final Duration ASK_INTERVAL = Duration.ofMillis(250);

  public Leaderless {
    partitions = List.copyOf(partitions);
  }

  /** Whether a client has learnt of partitions without a leader. */
  public static boolean isAny(Collection<PartitionInfo> known) {
    return known.stream().anyMatch(info -> info.leader() == null || info.leader().isEmpty());
  }

  /**
   * Waits for leaders, as long as an election may take.
   *
   * @param only the partitions that matter; empty for all
   * @throws CliException when the cluster does not answer, or has no such topic
   */
  public static Leaderless await(Connection connection, String topic, Collection<Integer> only) {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    try (Admin admin = connection.admin()) {
      while (true) {
        List<PartitionState> without = without(admin, topic, only);
        if (without.isEmpty()) {
          return new Leaderless(topic, List.of(), "");
        }
        if (System.nanoTime() - deadline > 0) {
          return new Leaderless(
              topic,
              without.stream().map(PartitionState::partition).sorted().toList(),
              Trouble.whyStillNoLeader(without.getFirst(), nodes(admin)));
        }
        Thread.sleep(ASK_INTERVAL);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CliException(ExitCode.FAILURE, "interrupted", interrupted);
    }
  }

  private static List<PartitionState> without(Admin admin, String topic, Collection<Integer> only) {
    return Failures.await(
            admin.describeTopics(List.of(topic)).topicNameValues().get(topic),
            "describe topic '" + topic + "'")
        .partitions()
        .stream()
        .filter(info -> only.isEmpty() || only.contains(info.partition()))
        .map(info -> PartitionState.of(topic, info))
        .filter(partition -> !partition.hasLeader())
        .toList();
  }

  private static Map<Integer, NodeState> nodes(Admin admin) {
    return ClusterView.states(
        Failures.await(ClusterView.describe(admin).nodes(), "list the nodes"));
  }

  /** What is wrong, in a sentence, and where to look. */
  public String message() {
    return "%s %s of topic '%s' %s no leader: %s. 'bin/milena cluster' and 'bin/milena topics describe %s' show more"
        .formatted(
            partitions.size() == 1 ? "partition" : "partitions",
            Trouble.ranges(partitions),
            topic,
            partitions.size() == 1 ? "has" : "have",
            reason,
            topic);
  }

  /**
   * Makes it a failure, unless all are led.
   *
   * @param what cannot be done for that, as it follows "cannot"
   * @param hasOthers whether the others could be named with {@code --partition} instead
   */
  public void refuse(String what, boolean hasOthers) {
    if (!partitions.isEmpty()) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "cannot "
              + what
              + ": "
              + message()
              + (hasOthers ? "; --partition can name the others" : ""));
    }
  }
}
