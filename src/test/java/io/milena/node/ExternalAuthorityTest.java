package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.cli.Commands;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.network.transport.ServerCertificateChain;
import io.milena.security.CompanyCa;
import io.milena.security.CompanyCa.Issued;
import io.milena.security.Pem;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs two nodes with a Secret of cert-manager, mounted as Kubernetes mounts it. */
@Timeout(240)
class ExternalAuthorityTest {

  private static final String NAME = "milena-nodes.shop.svc.cluster.local";
  private static final String SECRET = "0123456789abcdef0123456789abcdef";

  @TempDir Path root;

  private final CompanyCa company = new CompanyCa("Company");
  private final Map<Integer, TestNode> nodes = new TreeMap<>();
  private List<String> addresses;

  @BeforeEach
  void startTogether() throws Exception {
    addresses = List.of("127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next());
    CompanyCa.mount(root.resolve("tls"), company.issue("RSA", true, NAME), company.pem());
    CompletableFuture<TestNode> second =
        CompletableFuture.supplyAsync(() -> start(2), Thread.ofVirtual()::start);
    nodes.put(1, start(1));
    nodes.put(2, second.get());
    TestNode.awaitSameMetadata(nodes.values());
  }

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes.values());
  }

  private TestNode start(int id) {
    Map<String, String> settings = new HashMap<>();
    settings.put("node.id", Integer.toString(id));
    settings.put("milena.secure", "true");
    settings.put("listeners", "SASL_SSL://" + addresses.get(id - 1));
    settings.put("milena.cluster.port", "0");
    settings.put("milena.cluster.join", String.join(",", addresses));
    settings.put("milena.cluster.secret", SECRET);
    settings.put("milena.cluster.certificate-directory", root.resolve("tls").toString());
    settings.put("milena.cluster.certificate-name", NAME);
    settings.put("milena.key-directory", root.resolve("keys-" + id).toString());
    return TestNode.start(root.resolve("node-" + id), settings);
  }

  private ClientAccess administrator() throws IOException {
    return ClientAccess.administrator(addresses.getFirst(), root.resolve("node-1"));
  }

  private void replicate(String topic) throws Exception {
    try (Admin admin = administrator().admin();
        KafkaProducer<String, String> producer =
            nodes.get(1).producer(administrator().settings())) {
      NewTopic both = new NewTopic(topic, 1, (short) 2).configs(Map.of("min.insync.replicas", "2"));
      TestNode.createTopics(admin, nodes.values(), List.of(both));
      assertThat(producer.send(new ProducerRecord<>(topic, "value")).get().offset()).isZero();
    }
  }

  private NodeImpostor impostor(Issued issued) throws Exception {
    Path identity = Files.createTempFile(root, "peer", ".pem");
    Files.writeString(identity, Pem.of(Pem.anyKey(issued.key())) + issued.certificate());
    return new NodeImpostor(identity, root.resolve("tls/ca.crt"), SECRET);
  }

  @Test
  void nodesReplicateWithoutACaKeyAndRejectOtherCertificatesOfTheCompany() throws Exception {
    replicate("orders");
    assertThat(root.resolve("node-1/security/ca.key")).doesNotExist();
    String data = "--data=" + root.resolve("node-1");
    assertThat(Commands.run(ExitCode.OK, "certs", data)).contains("external");
    assertThat(Commands.run(ExitCode.CONFLICT, "certs", "renew", data)).contains("external CA");

    impostor(company.issue("EC", true, NAME)).request(nodes.get(1));
    NodeImpostor other = impostor(company.issue("EC", true, "*.shop.svc.cluster.local"));
    assertThatThrownBy(() -> other.request(nodes.get(1))).isInstanceOf(IOException.class);
    assertThat(other.isRejectedAtClusterPort(nodes.get(1))).isTrue();

    String login = "--command-config=" + root.resolve("node-1/client.properties");
    String token = Commands.run(ExitCode.OK, "token", "--bootstrap=" + addresses.getFirst(), login);
    Map<String, String> withToken =
        Map.of(
            "milena.secure", "true",
            "milena.cluster.join", addresses.getFirst(),
            "milena.cluster.token", token.strip());
    TestNode.awaitSameMetadata(nodes.values());
    assertThatThrownBy(() -> TestNode.start(root.resolve("node-3"), withToken))
        .hasMessageContainingAll("a token is not sufficient", "certificate-directory");
  }

  @Test
  @Tag("extended")
  void runningNodesFollowAChangeOfTheCaAndAReplacedPodRejoins() throws Exception {
    NodeImpostor old = impostor(company.issue("EC", true, NAME));
    CompanyCa next = new CompanyCa("Next");
    Issued renewed = next.issue("EC", true, NAME);

    CompanyCa.mount(root.resolve("tls"), renewed, next.pem());

    for (var address : Connection.parseAll(String.join(",", addresses))) {
      Await.await("the node presents the new certificate")
          .pollInterval(Duration.ofMillis(500))
          .until(() ->
              Pem.of(ServerCertificateChain.at(address, 20_000)).equals(renewed.certificate()));
    }
    nodes.remove(2).close();
    Utils.delete(root.resolve("keys-2").toFile());
    nodes.put(2, start(2));
    replicate("orders");
    assertThatThrownBy(() -> old.request(nodes.get(1))).isInstanceOf(IOException.class);
  }
}
