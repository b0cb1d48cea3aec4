package io.milena.cli.cluster;

import io.milena.broker.monitor.health.NodeState;
import io.milena.broker.monitor.health.PartitionHealthIssue;
import io.milena.broker.monitor.health.PartitionState;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.PartitionInfo;

/**
 * The partitions of a topic that have no leader, and the reason. Kafka clients silently wait for a
 * leader until they time out, and their error does not mention the missing leader.
 *
 * @param partitions the partition numbers in ascending order; empty if all requested partitions
 *     have a leader
 * @param reason why the first of these partitions has no leader
 */
public record LeaderlessPartitions(String topic, List<Integer> partitions, String reason) {

  /** How long to wait for an election. Crash detection and failover take less time than this. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  public LeaderlessPartitions {
    partitions = List.copyOf(partitions);
  }

  /** Returns whether any partition in the client's metadata has no leader. */
  public static boolean isAny(Collection<PartitionInfo> known) {
    return known.stream().anyMatch(info -> info.leader() == null || info.leader().isEmpty());
  }

  /**
   * Waits up to the duration of an election for the partitions to have leaders.
   *
   * @param only the partitions to check; empty for all
   * @throws CliException if the cluster does not respond or the topic does not exist
   */
  public static LeaderlessPartitions await(
      Connection connection, String topic, Collection<Integer> only) {
    long deadline = System.nanoTime() + ELECTION_TIMEOUT.toNanos();
    try (Admin admin = connection.admin()) {
      while (true) {
        List<PartitionState> without = without(admin, topic, only);
        if (without.isEmpty()) {
          return new LeaderlessPartitions(topic, List.of(), "");
        }
        if (System.nanoTime() - deadline > 0) {
          return new LeaderlessPartitions(
              topic,
              without.stream().map(PartitionState::partition).sorted().toList(),
              PartitionHealthIssue.explainMissingLeader(without.getFirst(), nodes(admin)));
        }
        Thread.sleep(POLL_INTERVAL);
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

  /** Returns a message that describes the problem and names the commands for investigating it. */
  public String message() {
    return "%s %s of topic '%s' %s no leader: %s. 'bin/milena cluster' and 'bin/milena topics describe %s' show more"
        .formatted(
            partitions.size() == 1 ? "partition" : "partitions",
            PartitionHealthIssue.ranges(partitions),
            topic,
            partitions.size() == 1 ? "has" : "have",
            reason,
            topic);
  }

  /**
   * Throws a {@link CliException} if any partition has no leader.
   *
   * @param description the operation, phrased to follow "cannot"
   * @param hasOthers whether to suggest selecting the other partitions with {@code --partition}
   */
  public void throwIfAny(String description, boolean hasOthers) {
    if (!partitions.isEmpty()) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "cannot "
              + description
              + ": "
              + message()
              + (hasOthers ? "; use --partition to select the other partitions" : ""));
    }
  }
}
