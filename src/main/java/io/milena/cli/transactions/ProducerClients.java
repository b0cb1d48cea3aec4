package io.milena.cli.transactions;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.nodes.NodeDiagnosticsClient;
import io.milena.broker.transaction.ProducerReport;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;

/**
 * The clients that use transactional IDs. The Admin API does not expose them, but Milena's nodes
 * do.
 *
 * @param byProducer the known clients, by producer ID
 */
record ProducerClients(Map<Long, ProducerReport.Client> byProducer) {

  static ProducerClients fetch(Connection connection, Admin admin) {
    Map<Integer, InetSocketAddress> nodes =
        NodeDiagnosticsClient.addresses(
            Failures.await(admin.describeCluster().nodes(), "list the nodes"));
    Map<Long, ProducerReport.Client> known = new HashMap<>();
    for (ProducerReport report :
        NodeDiagnosticsClient.producers(connection.privateClient(), nodes)) {
      for (ProducerReport.Producer producer : report.producers()) {
        if (producer.client() != null) {
          known.put(producer.producerId(), producer.client());
        }
      }
    }
    return new ProducerClients(known);
  }

  /** Returns the producer's client ID for a table cell, or "-" if it is unknown. */
  String id(long producerId) {
    ProducerReport.Client client = byProducer.get(producerId);
    return client == null || client.id().isEmpty() ? "-" : client.id();
  }

  /** Returns the producer's host for a table cell, or "-" if it is unknown. */
  String host(long producerId) {
    ProducerReport.Client client = byProducer.get(producerId);
    return client == null ? "-" : client.host();
  }

  /** Returns text to append after the producer ID, or an empty string if the client is unknown. */
  String clause(long producerId) {
    ProducerReport.Client client = byProducer.get(producerId);
    return client == null ? "" : ", " + client;
  }

  /** Adds the client ID and host to a JSON report, if they are known. */
  ObjectNode put(long producerId, ObjectNode report) {
    ProducerReport.Client client = byProducer.get(producerId);
    return client == null ? report : report.put("client", client.id()).put("host", client.host());
  }
}
