package io.milena.cli.cluster;

import io.milena.cli.CliException;
import io.milena.cli.Failures;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.KafkaFuture;

/** Finds offline log directories (KIP-112). */
final class DeadDirectories {

  private DeadDirectories() {}

  /**
   * Queries the given running nodes. A node that does not respond is skipped.
   *
   * @return the offline directories by node ID, for nodes that have any
   */
  static Map<Integer, List<String>> of(Admin admin, List<Integer> nodes) {
    Map<Integer, List<String>> dead = new TreeMap<>();
    admin
        .describeLogDirs(nodes)
        .descriptions()
        .forEach((node, response) -> {
          List<String> paths = dead(node, response);
          if (!paths.isEmpty()) {
            dead.put(node, paths);
          }
        });
    return dead;
  }

  private static List<String> dead(int node, KafkaFuture<Map<String, LogDirDescription>> future) {
    try {
      return Failures.await(future, "describe the log directories of node " + node)
          .entrySet()
          .stream()
          .filter(directory -> directory.getValue().error() != null)
          .map(Map.Entry::getKey)
          .sorted()
          .toList();
    } catch (CliException unanswered) {
      return List.of();
    }
  }
}
