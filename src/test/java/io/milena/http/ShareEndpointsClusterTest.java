package io.milena.http;

import static io.milena.http.TestWorker.jobsOf;
import static io.milena.http.TestWorker.values;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.node.TestNode;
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
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests HTTP workers on three nodes with ACLs. Nodes 1 and 2 serve HTTP, and node 3 does not. */
@Timeout(240)
@Tag("extended")
class ShareEndpointsClusterTest {

  @TempDir private Path directory;
  private final List<TestNode> nodes = new ArrayList<>();
  private Admin admin;
  private TestWorker atFirst;
  private TestWorker atSecond;

  @BeforeEach
  void start() throws Exception {
    for (int i = 1; i <= 3; i++) {
      Map<String, String> settings = new HashMap<>();
      settings.put(
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
      settings.put("super.users", "User:ANONYMOUS");
      settings.put("share.coordinator.state.topic.num.partitions", "1");
      // A leader must change only when the test stops its node, however slow the machine is.
      settings.put("milena.cluster.session.timeout", "30s");
      settings.put("auto.leader.rebalance.enable", "false");
      settings.put("milena.balance.load", "false");
      if (i < 3) {
        settings.put("milena.http", "127.0.0.1:0");
      }
      if (i > 1) {
        settings.put("milena.cluster.join", nodes.getFirst().bootstrap());
      }
      nodes.add(TestNode.start(directory.resolve("node-" + i), settings));
    }
    admin = nodes.getFirst().admin();
    Await.until(() -> admin.describeCluster().nodes().get().size() == 3, "three nodes");
    atFirst = new TestWorker(new HttpClients(nodes.get(0).http()), "jobs", "ana");
    atSecond = new TestWorker(new HttpClients(nodes.get(1).http()), "jobs", "ana");
    atFirst.configure(
        admin, "share.auto.offset.reset", "earliest", "share.record.lock.duration.ms", "600000");
    admit("ana");
    admit("bob");
    // A node that knows the topics also knows the earlier changes.
    TestNode.createTopics(
        admin,
        nodes,
        List.of(
            new NewTopic("replies", Map.of(0, List.of(3, 2))),
            new NewTopic("jobs", Map.of(0, List.of(2, 1, 3), 1, List.of(3, 2, 1)))));
  }

  @AfterEach
  void stop() {
    atFirst.http().close();
    atSecond.http().close();
    admin.close();
    TestNode.closeAll(nodes);
  }

  private void admit(String user) throws Exception {
    nodes.getFirst().setPassword(user, TestWorker.PASSWORD);
    AccessControlEntry read =
        new AccessControlEntry("User:" + user, "*", AclOperation.READ, AclPermissionType.ALLOW);
    AccessControlEntry write =
        new AccessControlEntry("User:" + user, "*", AclOperation.WRITE, AclPermissionType.ALLOW);
    ResourcePattern topics = new ResourcePattern(ResourceType.TOPIC, "*", PatternType.LITERAL);
    ResourcePattern group = new ResourcePattern(ResourceType.GROUP, "jobs", PatternType.LITERAL);
    admin
        .createAcls(
            List.of(
                new AclBinding(group, read),
                new AclBinding(topics, read),
                new AclBinding(topics, write)))
        .all()
        .get();
  }

  private void produce(int partition, String... values) throws Exception {
    try (var producer = nodes.getFirst().producer(Map.of())) {
      for (String value : values) {
        producer.send(new ProducerRecord<>("jobs", partition, null, value)).get();
      }
    }
  }

  @Test
  void receiptsWorkAtAnyNodeUntilTheLeaderChanges() throws Exception {
    assertThat(atFirst.take("timeout=0")).isEmpty();
    var poll = atFirst.start(atFirst.takePath("timeout=50000"), "");
    produce(1, "awaited");
    List<JsonNode> awaited = jobsOf(poll.get());
    assertThat(values(awaited)).containsExactly("awaited");
    atSecond.as("bob").assertStale(awaited);
    atSecond.decide("renew", awaited, Map.of());
    atSecond.decide("release", awaited, Map.of("delay_ms", 1, "reason", "busy"));

    produce(0, "a", "b");
    produce(1, "c");
    List<JsonNode> jobs = atFirst.take(4);
    assertThat(values(jobs)).containsExactlyInAnyOrder("awaited", "a", "b", "c");
    atSecond.accept(jobs);

    // Node 1 has no replica of the reply topic.
    var request = atFirst.start("/requests?topic=jobs&reply_topic=replies&timeout=50000", "{}");
    assertThat(atSecond.reply(atSecond.take(1).getFirst(), "done").statusCode()).isEqualTo(204);
    assertThat(request.get().body()).contains("\"value\":\"done\"");

    produce(1, "moved");
    List<JsonNode> moved = atFirst.take(1);
    nodes.removeLast().close();

    List<JsonNode> again = atSecond.take(1);
    assertThat(values(again)).containsExactly("moved");
    atFirst.assertStale(moved);
    atFirst.accept(again);
    assertThat(atFirst.take("timeout=0&limit=10")).isEmpty();
  }
}
