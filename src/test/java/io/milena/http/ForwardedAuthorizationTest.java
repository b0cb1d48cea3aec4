package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that requests which a node forwards for a client are authorized with that client's
 * permissions.
 */
@Timeout(240)
class ForwardedAuthorizationTest {

  @TempDir private Path directory;
  private final List<TestNode> nodes = new ArrayList<>();
  private HttpClients http;
  private Admin admin;

  @BeforeEach
  void start() throws Exception {
    for (int i = 1; i <= 3; i++) {
      Map<String, String> settings = new HashMap<>();
      settings.put(
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
      settings.put("super.users", "User:ANONYMOUS");
      if (nodes.isEmpty()) {
        settings.put("milena.http", "127.0.0.1:0");
      } else {
        settings.put("milena.cluster.join", nodes.getFirst().bootstrap());
      }
      nodes.add(TestNode.start(directory.resolve("node-" + i), settings));
    }
    http = new HttpClients(nodes.getFirst().http());
    admin = nodes.getFirst().admin();
    Await.until(() -> admin.describeCluster().nodes().get().size() == 3, "three nodes are there");
    nodes.getFirst().setPassword("ana", "secret");
  }

  @AfterEach
  void stop() {
    http.close();
    admin.close();
    TestNode.closeAll(nodes);
  }

  private AclBinding allow(AclOperation operation, ResourceType type, String name)
      throws Exception {
    AclBinding rule =
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry("User:ana", "127.0.0.1", operation, AclPermissionType.ALLOW));
    admin.createAcls(List.of(rule)).all().get();
    return rule;
  }

  private HttpResponse<String> get(String path) throws Exception {
    return http.client()
        .send(
            HttpClients.as("ana", "secret", http.request(path)).build(),
            HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void remoteNodeAuthorizesClientInsteadOfForwardingNode() throws Exception {
    String configs =
        "/v3/clusters/%s/brokers/2/configs".formatted(admin.describeCluster().clusterId().get());
    assertThat(get(configs).statusCode()).isEqualTo(403);
    allow(AclOperation.DESCRIBE_CONFIGS, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    Await.until(() -> get(configs).statusCode() == 200, "node 2 knows the rule");
  }

  @Test
  void streamEndsOnRevokedPermissionAfterLeaderChange() throws Exception {
    admin.createTopics(List.of(new NewTopic("far", Map.of(0, List.of(2, 3))))).all().get();
    AclBinding rule = allow(AclOperation.READ, ResourceType.TOPIC, "far");
    Await.until(() -> get("/topics").body().contains("far"), "node 1 knows the topic");
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(
                http.open(
                        HttpClients.as(
                            "ana", "secret", http.request("/stream?topics=far&from=earliest")))
                    .body(),
                StandardCharsets.UTF_8))) {
      nodes.remove(1).close();
      try (var producer = nodes.getFirst().producer(Map.of())) {
        producer.send(new ProducerRecord<>("far", "after")).get();
      }
      assertThat(next(lines)).contains("after");
      admin.deleteAcls(List.of(rule.toFilter())).all().get();
      assertThat(next(lines)).contains("\"error_code\":40301", "may not read topic far any more");
      assertThat(lines.readLine()).isNull();
    }
  }

  private static String next(BufferedReader lines) throws Exception {
    String line = lines.readLine();
    while (line != null && line.isEmpty()) {
      line = lines.readLine();
    }
    return String.valueOf(line);
  }
}
