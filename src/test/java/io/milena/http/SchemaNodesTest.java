package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that three nodes act as a single schema registry. */
@Timeout(240)
class SchemaNodesTest {

  private static final String TYPE = "application/vnd.schemaregistry.v1+json";
  private static final int SCHEMAS = 30;

  private final List<TestNode> nodes = new ArrayList<>();
  private final List<HttpClients> clients = new ArrayList<>();

  private void start(Path directory, Map<String, String> more) {
    Map<String, String> settings = new HashMap<>(more);
    settings.put("milena.http", "127.0.0.1:0");
    // A node that a busy machine has fenced comes back at another port.
    settings.put("milena.cluster.session.timeout", "20 s");
    TestNode node = TestNode.start(directory, settings);
    nodes.add(node);
    clients.add(new HttpClients(node.http()));
  }

  private static String schema(int number) {
    return Responses.object()
        .put("schema", "{\"type\":\"enum\",\"name\":\"E%d\",\"symbols\":[\"A\"]}".formatted(number))
        .toString();
  }

  /**
   * Registers the same schemas on all nodes concurrently. Each schema must get exactly one unique
   * ID.
   */
  private Map<Integer, String> register(List<HttpClients> at, int from) throws Exception {
    Map<Integer, String> ids = new HashMap<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Map<Integer, List<Future<String>>> responses = new HashMap<>();
      for (int i = from; i < from + SCHEMAS; i++) {
        int number = i;
        for (HttpClients each : at) {
          responses
              .computeIfAbsent(i, _ -> new ArrayList<>())
              .add(
                  threads.submit(() ->
                      each.send("POST", "/subjects/s" + number + "/versions", TYPE, schema(number))
                          .body()));
        }
      }
      for (Map.Entry<Integer, List<Future<String>>> each : responses.entrySet()) {
        for (Future<String> response : each.getValue()) {
          String id = response.get();
          assertThat(id).startsWith("{\"id\":");
          assertThat(ids.computeIfAbsent(each.getKey(), _ -> id)).isEqualTo(id);
        }
      }
    }
    assertThat(ids.values()).doesNotHaveDuplicates();
    return ids;
  }

  @Test
  @Tag("extended")
  void idsAreUniqueAcrossNodesAndLeaderChanges(@TempDir Path directory) throws Exception {
    try {
      start(directory.resolve("1"), Map.of());
      Map<String, String> join = Map.of("milena.cluster.join", nodes.getFirst().bootstrap());
      start(directory.resolve("2"), join);
      start(directory.resolve("3"), join);
      int leader;
      Map<Integer, String> ids;
      try (Admin admin = nodes.getFirst().admin()) {
        Await.until(
            () -> admin.describeCluster().nodes().get().size() == 3, "three nodes are there");
        ids = register(clients, 0);
        leader =
            admin
                .describeTopics(List.of("_schemas"))
                .allTopicNames()
                .get()
                .get("_schemas")
                .partitions()
                .getFirst()
                .leader()
                .id();
      }
      nodes.get(leader - 1).close();
      List<HttpClients> others = new ArrayList<>(clients);
      others.remove(leader - 1);
      ids.putAll(register(others, SCHEMAS));
      assertThat(ids.values()).doesNotHaveDuplicates();
      for (HttpClients each : others) {
        for (Map.Entry<Integer, String> known : ids.entrySet()) {
          String id = known.getValue().replaceAll("\\D", "");
          assertThat(each.get("/schemas/ids/" + id).body()).isEqualTo(schema(known.getKey()));
        }
      }
    } finally {
      clients.forEach(HttpClients::close);
      TestNode.closeAll(nodes);
    }
  }
}
