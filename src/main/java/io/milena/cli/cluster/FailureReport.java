package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.NodeDiagnosis;
import io.milena.broker.nodes.NodeDiagnosticsClient;
import io.milena.cli.Connection;
import io.milena.common.TaskFailures;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;

/**
 * The part of the {@code cluster} command's output that lists failed replicas and background tasks.
 *
 * @param byNode the response of each node that responded, by node ID
 */
record FailureReport(Map<Integer, List<TaskFailures.Failure>> byNode) {

  static FailureReport request(Connection connection, List<Node> nodes) {
    return new FailureReport(
        NodeDiagnosticsClient.failures(
            connection.privateClient(), NodeDiagnosticsClient.addresses(nodes)));
  }

  List<String> lines() {
    return NodeDiagnosis.ofFailures(byNode).stream()
        .map(finding -> "%s. %s %s".formatted(finding.title(), finding.cause(), finding.remedy()))
        .toList();
  }

  ObjectNode addTo(ObjectNode report) {
    NodeDiagnosis.writeFailures(byNode, report.putArray("failedTasks"));
    return report;
  }
}
