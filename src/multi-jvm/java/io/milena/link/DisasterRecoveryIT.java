package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.TestNode;
import io.milena.storage.segment.LogFiles;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Fails over from a cluster that has crashed, makes that cluster a mirror, and moves back to it.
 */
@Tag("link")
@Isolated
@Timeout(900)
class DisasterRecoveryIT {

  private static final List<String> TOPICS = List.of("orders", "stock");

  @Test
  void theFormerSourceSavesItsExtraRecordsAndFollows(@TempDir Path directory) throws Exception {
    try (NodeCluster nodes = new NodeCluster(directory.resolve("primary"));
        TestNode standbyNode = TestNode.start(directory.resolve("standby"));
        LinkedCluster primary = new LinkedCluster(nodes.bootstrap());
        LinkedCluster standby = new LinkedCluster(standbyNode.bootstrap())) {
      nodes.start();
      primary.create("orders", 2, Map.of());
      primary.create("stock", 1, Map.of("cleanup.policy", "compact"));
      standby.link(0, "create dr --topics .* --from " + primary.bootstrap);
      for (String topic : TOPICS) {
        primary.produce(topic, "copied");
      }
      try (var producer = primary.transactional("open")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("orders", 0, "key", "open")).get();
        TOPICS.forEach(topic -> standby.awaitSameEnds(primary, topic));
        standby.link(0, "pause dr");
        producer.commitTransaction();
      }
      for (String topic : TOPICS) {
        primary.produce(topic, "left behind");
      }
      primary.commit("billing", "orders", 4);
      primary.create("uncopied", 1, Map.of());
      nodes.kill();

      standby.create("own", 1, Map.of());
      String failover = "failover dr --accept source --accept records:*";
      assertThat(standby.link(1, failover)).contains("'topic:own'");
      standby.admin.deleteTopics(List.of("own")).all().get();
      assertThat(standby.link(0, failover))
          .contains(
              "orders-0: records from offset 2 on may be missing",
              "complete up to",
              "from offset 1 on is aborted");
      for (String topic : TOPICS) {
        standby.produce(topic, "new");
      }

      nodes.start();
      String reverse = "reverse dr --from " + standby.bootstrap;
      assertThat(primary.link(1, reverse))
          .contains("'records:orders'", "'group:billing'", "'topic:uncopied'");
      primary.admin.deleteTopics(List.of("uncopied")).all().get();
      assertThat(
              primary.link(
                  0,
                  reverse + " --accept records:* --accept group:billing --accept topic:uncopied"))
          .contains("orders-0: offsets 1 to 3", "stock-0 is compacted");
      assertThat(primary.offsets("billing").values())
          .extracting(OffsetAndMetadata::offset)
          .containsExactly(2L);
      for (NodeProcess node : nodes.nodes) {
        assertThat(filesWith(node.data(), "left behind"))
            .hasSize(2)
            .allMatch(file -> file.getParent().toString().endsWith(LogFiles.STRAY_DIRECTORY));
      }
      TOPICS.forEach(topic -> primary.awaitSameEnds(standby, topic));
      primary.link(0, "verify dr");

      // The node that controls links crashes, and the truncation must not look like a loss.
      nodes.nodes.getFirst().kill();
      primary.link(0, "promote dr --producers-stopped --accept group:billing");
      assertThat(primary.link(1, reverse)).contains("more recently");
      standby.link(0, "reverse dr --from " + primary.bootstrap);
      for (String topic : TOPICS) {
        primary.produce(topic, "back");
        standby.awaitSameEnds(primary, topic);
        assertThat(standby.records(topic))
            .extracting(ConsumerRecord::value)
            .containsExactly("copied", "new", "back");
        assertThat(primary.read(topic)).isEqualTo(standby.read(topic));
      }
      nodes.start();
      assertThat(nodes.nodes.getFirst().outputSinceLaunch()).doesNotContain("lost records");
    }
  }

  @Test
  void securedClustersExchangeTheirRoles(@TempDir Path directory) throws Exception {
    Map<String, String> secure = Map.of("milena.secure", "true");
    try (TestNode first = TestNode.start(directory.resolve("first"), secure);
        TestNode second = TestNode.start(directory.resolve("second"), secure)) {
      String firstFile = directory + "/first/client.properties";
      String secondFile = directory + "/second/client.properties";
      try (LinkedCluster primary =
              new LinkedCluster(
                  first.bootstrap(), Utils.propsToStringMap(Utils.loadProps(firstFile)));
          LinkedCluster standby =
              new LinkedCluster(
                  second.bootstrap(), Utils.propsToStringMap(Utils.loadProps(secondFile)))) {
        primary.create("orders", 1, Map.of());
        primary.produce("orders", "a");
        primary.commit("billing", "orders", 1);
        var revoked =
            new AclBinding(
                new ResourcePattern(ResourceType.GROUP, "billing", PatternType.LITERAL),
                new AccessControlEntry(
                    "User:former", "*", AclOperation.READ, AclPermissionType.ALLOW));
        primary.admin.createAcls(List.of(revoked)).all().get();
        standby.link(
            0,
            "create dr --topics .* --from %s --source-config %s"
                .formatted(primary.bootstrap, firstFile));
        assertThat(standby.admin.deleteAcls(List.of(revoked.toFilter())).all().get()).hasSize(1);
        assertThat(standby.link(1, "promote dr"))
            .contains("delete it in the source too", "'acls:User:former'");
        standby.link(0, "promote dr --accept acls:User:former");
        primary.admin.deleteAcls(List.of(revoked.toFilter())).all().get();
        assertThat(standby.admin.describeAcls(revoked.toFilter()).values().get()).isEmpty();
        assertThat(first.image().security().acls()).containsAll(LinkAcls.block("orders"));
        standby.commit("billing", "orders", 0);
        primary.link(
            0, "reverse dr --from %s --source-config %s".formatted(standby.bootstrap, secondFile));
        standby.produce("orders", "b");
        primary.link(0, "promote dr");
        assertThat(first.image().security().acls())
            .doesNotContainAnyElementsOf(LinkAcls.block("orders"));
        assertThat(primary.read("orders")).hasSize(2);
        assertThat(primary.offsets("billing")).isEqualTo(standby.offsets("billing"));
      }
    }
  }

  private static List<Path> filesWith(Path data, String text) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(data.resolve("partitions"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".log")).toList()) {
        if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
          found.add(file);
        }
      }
    }
    return found;
  }
}
