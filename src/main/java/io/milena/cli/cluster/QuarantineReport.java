package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.health.QuarantinedLogs;
import io.milena.broker.nodes.NodeDiagnosticsClient;
import io.milena.cli.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;

/**
 * The part of the {@code cluster} command's output that lists quarantined logs.
 *
 * @param byNode the response of each node that responded, by node ID
 */
record QuarantineReport(Map<Integer, QuarantinedLogs> byNode) {

  /** How many logs of one node the text output names. */
  private static final int SHOWN_MAX = 10;

  static QuarantineReport request(Connection connection, List<Node> nodes) {
    return new QuarantineReport(
        NodeDiagnosticsClient.quarantinedLogs(
            connection.privateClient(), NodeDiagnosticsClient.addresses(nodes)));
  }

  List<String> lines() {
    List<String> lines = new ArrayList<>();
    byNode.forEach((node, logs) -> {
      if (logs.count() > 0) {
        lines.add(
            "node %d has %d quarantined log(s), which it neither serves nor deletes; 'bin/milena log dump' prints them, and docs/operations/recovery.md explains how to restore or remove them:"
                .formatted(node, logs.count()));
        logs.paths().stream().limit(SHOWN_MAX).forEach(path -> lines.add("  " + path));
      }
      if (logs.count() > SHOWN_MAX) {
        lines.add("  and %d more".formatted(logs.count() - SHOWN_MAX));
      }
    });
    return lines;
  }

  ObjectNode addTo(ObjectNode report) {
    report.put(
        "quarantinedLogsCount", byNode.values().stream().mapToInt(QuarantinedLogs::count).sum());
    ArrayNode all = report.putArray("quarantinedLogs");
    byNode.forEach((node, logs) ->
        logs.paths().forEach(path -> all.addObject().put("node", node).put("path", path)));
    return report;
  }
}
