package io.milena.sql.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.http.HttpClients;
import io.milena.network.peer.PrivateClient;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a relay follows the nodes of a cluster. */
@Tag("extended")
@Timeout(240)
class NodeRelayClusterTest {

  private static final String INFO = "{\"KsqlServerInfo\":{}}";

  @Test
  void servesNodeThatJoinsLaterAndRestarts(@TempDir Path data) throws Exception {
    try (TestNode first = TestNode.start(data.resolve("1"), Map.of("milena.http", "127.0.0.1:0"));
        Admin admin = first.admin();
        NodeRelay relay =
            new NodeRelay(
                "only",
                admin,
                () -> PrivateClient.ANONYMOUS,
                task -> Thread.ofVirtual().start(task),
                NodeRelayClusterTest::respond)) {
      relay.start();
      awaitServer(first);

      for (int start = 0; start < 2; start++) {
        try (TestNode second =
            TestNode.start(
                data.resolve("2"),
                Map.of("milena.http", "127.0.0.1:0", "milena.cluster.join", first.bootstrap()))) {
          awaitServer(second);
        }
      }
    }
  }

  private static void respond(RelayedExchange exchange) throws IOException {
    try (OutputStream body = exchange.respond(200, false)) {
      body.write(INFO.getBytes(UTF_8));
    }
  }

  /** The request names no service, because the only service of a cluster is its default. */
  private static void awaitServer(TestNode node) {
    try (HttpClients http = new HttpClients(node.http())) {
      Await.until(() -> http.get("/info").body().equals(INFO), "the node relays to the server");
    }
  }
}
