package io.milena.cli.topics;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.Traffic;
import io.milena.broker.monitor.report.TopicClientsApi;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.common.notation.SettingText;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;

/** The producers, consumers and groups of a topic, as the brokers report them. */
final class TopicClients {

  /** The partitions are still worth showing while a broker hangs. */
  private static final int TIMEOUT_MS = 2_000;

  private static final int PRINTED_MAX = 50;

  private final Map<Traffic.User, Traffic.Use> clients = new TreeMap<>();
  private final SortedSet<String> groups = new TreeSet<>();
  private final List<Integer> silentNodes = new ArrayList<>();
  private boolean isKnown;

  private TopicClients() {}

  /** Queries all brokers at once. Those of a Kafka cluster report nothing. */
  static TopicClients of(PrivateClient client, Collection<Node> brokers, String topic) {
    TopicClients found = new TopicClients();
    CompletableFuture.allOf(
            brokers.stream()
                .map(broker ->
                    CompletableFuture.runAsync(
                        () -> found.query(client, broker, topic), Thread::startVirtualThread))
                .toArray(CompletableFuture[]::new))
        .join();
    return found;
  }

  private void query(PrivateClient client, Node broker, String topic) {
    try {
      add(
          TopicClientsApi.RPC.query(
              client,
              new InetSocketAddress(broker.host(), broker.port()),
              new TopicClientsApi.Request(topic),
              TIMEOUT_MS));
    } catch (IOException _) {
      synchronized (this) {
        silentNodes.add(broker.id());
      }
    }
  }

  private synchronized void add(TopicClientsApi.Response response) {
    isKnown = true;
    response.clients().forEach(use -> clients.merge(use.user(), use, Traffic.Use::plus));
    groups.addAll(response.groups());
  }

  /** Adds the groups and clients to a JSON report, and prints them unless the output is JSON. */
  synchronized void describe(ObjectNode report, Output output) {
    if (!isKnown) {
      return;
    }
    groups.forEach(report.putArray("groups")::add);
    ArrayNode rows = report.putArray("clients");
    clients.forEach((user, use) ->
        rows.addObject()
            .put("clientId", user.clientId())
            .put("user", user.principal())
            .put("host", user.host().getHostAddress())
            .put("writes", user.writes())
            .put("bytes", use.bytes())
            .put("rejected", use.rejected())
            .put("rejection", use.rejection())
            .put("lastMs", use.lastMs()));
    if (!output.isJson()) {
      Table readers = new Table("GROUP");
      groups.stream().limit(PRINTED_MAX).forEach(readers::row);
      print(readers, groups.size(), output);
      print(table(), clients.size(), output);
    }
    if (!silentNodes.isEmpty()) {
      output.warning(
          "the clients and groups of nodes %s are missing, because these did not respond"
              .formatted(silentNodes.stream().sorted().toList()));
    }
  }

  /** Lists the clients with rejections first, and then the most recent ones. */
  private Table table() {
    Table table = new Table("CLIENT", "USER", "HOST", "ACTIVITY", "SIZE", "LAST SEEN", "REJECTED");
    clients.values().stream()
        .sorted(
            Comparator.comparing((Traffic.Use use) -> use.rejected() > 0)
                .thenComparingLong(Traffic.Use::lastMs)
                .reversed())
        .limit(PRINTED_MAX)
        .forEach(use ->
            table.row(
                use.user().clientId(),
                use.user().principal(),
                use.user().host().getHostAddress(),
                use.user().writes() ? "writes" : "reads",
                SettingText.size(use.bytes()),
                Instant.ofEpochMilli(use.lastMs()).truncatedTo(ChronoUnit.SECONDS),
                use.rejected() == 0 ? "-" : use.rejected() + " (" + use.rejection() + ")"));
    return table;
  }

  private static void print(Table table, int total, Output output) {
    if (total > 0) {
      output.line("");
      table.lines().forEach(output::line);
    }
    if (total > PRINTED_MAX) {
      output.line("and %d more, which --output json lists".formatted(total - PRINTED_MAX));
    }
  }
}
