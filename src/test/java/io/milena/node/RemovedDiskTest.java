package io.milena.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.node.certificates.NodeCertificates;
import io.milena.security.CertificateAuthority;
import io.milena.security.Pem;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tries to access a secured cluster with the disk of a removed node, and with a backup. */
@Timeout(300)
class RemovedDiskTest {

  @TempDir Path root;

  private final Map<Integer, TestNode> nodes = new TreeMap<>();
  private final Map<Integer, String> addresses = new TreeMap<>();

  @BeforeEach
  void reservePorts() throws IOException {
    for (int id = 1; id <= 6; id++) {
      addresses.put(id, "127.0.0.1:" + FreePorts.next());
    }
  }

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes.values());
  }

  /** The directory that represents all disks of a machine. */
  private Path machine(int id) {
    return root.resolve("machine-" + id);
  }

  private Path data(int id) {
    return machine(id).resolve("data");
  }

  private Map<String, String> settings(int id, String join, String... more) {
    Map<String, String> settings = new HashMap<>();
    settings.put("node.id", Integer.toString(id));
    settings.put("milena.secure", "true");
    settings.put("milena.key-directory", machine(id).resolve("keys").toString());
    settings.put("listeners", "SASL_SSL://" + address(id));
    settings.put("milena.cluster.port", "0");
    settings.put("milena.cluster.join", join);
    for (int index = 0; index < more.length; index += 2) {
      settings.put(more[index], more[index + 1]);
    }
    return settings;
  }

  private String address(int id) {
    return addresses.get(id);
  }

  private void start(int id, String join, String... more) {
    nodes.put(id, TestNode.start(data(id), settings(id, join, more)));
  }

  private void join(int id, String... more) throws Exception {
    String token = administrator(1).joinToken(Duration.ofHours(1));
    Map<String, String> settings = settings(id, address(1), more);
    settings.put("milena.cluster.token", token);
    nodes.put(id, TestNode.start(data(id), settings));
    TestNode.awaitSameMetadata(nodes.values());
  }

  private ClientAccess administrator(int id) throws IOException {
    return ClientAccess.administrator(address(id), data(id));
  }

  /** Unregisters a node that has stopped, and waits until the others have the new password. */
  private void unregister(int id) throws Exception {
    String password = administrator(1).password();
    Await.until(() -> nodes.get(1).image().members().get(id).fenced(), "the node is fenced");
    try (Admin admin = administrator(1).admin()) {
      admin.unregisterBroker(id).all().get();
    }
    for (int other : nodes.keySet()) {
      Await.until(() -> !administrator(other).password().equals(password), "a new password");
    }
  }

  private static void logIn(ClientAccess access) throws Exception {
    try (Admin admin = access.admin()) {
      admin.listTopics().names().get();
    }
  }

  private void replicate(String topic) throws Exception {
    int first = nodes.keySet().iterator().next();
    ClientAccess access = administrator(first);
    NewTopic everywhere =
        new NewTopic(topic, Map.of(0, List.copyOf(nodes.keySet())))
            .configs(Map.of("min.insync.replicas", Integer.toString(nodes.size())));
    try (Admin admin = access.admin();
        KafkaProducer<String, String> producer = nodes.get(first).producer(access.settings())) {
      TestNode.createTopics(admin, nodes.values(), List.of(everywhere));
      assertThat(producer.send(new ProducerRecord<>(topic, "value")).get().offset()).isZero();
    }
  }

  private NodeImpostor impostor(int id, Path identity) throws IOException {
    return new NodeImpostor(
        identity,
        data(id).resolve("security/ca.pem"),
        Files.readString(data(id).resolve("metadata/cluster.secret")));
  }

  @Test
  void allDisksOfANodeThatDiedGrantNothingOnceItIsUnregistered() throws Exception {
    TestNode first = TestNode.start(data(1), settings(1, "none", "milena.metadata.voters", "1"));
    nodes.put(1, first);
    join(2, "milena.metadata.voters", "1");
    nodes.remove(2).close();
    ClientAccess password = ClientAccess.administrator(address(1), data(2));
    String token = password.joinToken(Duration.ofHours(1));
    NodeImpostor own = impostor(2, data(2).resolve("security/node.pem"));
    CertificateAuthority.Identity issued =
        new NodeCertificates(data(2))
            .authority()
            .issue("Milena node", List.of("127.0.0.1"), Instant.now(), Duration.ofDays(1));
    NodeImpostor forged =
        impostor(
            2,
            Files.writeString(
                root.resolve("forged.pem"), Pem.of(issued.key()) + Pem.of(issued.chain())));
    own.request(first);
    forged.request(first);
    Socket open = own.connectToClusterPort(first);

    unregister(2);

    assertThat(NodeImpostor.isClosedByNode(open)).isTrue();
    for (NodeImpostor impostor : List.of(own, forged)) {
      assertThatThrownBy(() -> impostor.request(first)).isInstanceOf(IOException.class);
      assertThat(impostor.isRejectedAtClusterPort(first)).isTrue();
    }
    assertThatThrownBy(() -> logIn(password)).hasCauseInstanceOf(SaslAuthenticationException.class);
    String authority = data(2).resolve("security").toString();
    assertThatThrownBy(() -> start(3, address(1), "milena.cluster.ca-directory", authority))
        .hasMessageContaining("also needs a token");
    assertThatThrownBy(() -> start(4, address(1), "milena.cluster.token", token))
        .hasMessageContaining("has already been used, has expired");

    join(3, "milena.cluster.ca-directory", authority, "milena.metadata.voters", "1");
    replicate("orders");
    logIn(administrator(3));
  }

  @Test
  void aBackupHasNoKeysAndIsRestoredWithNewOnes() throws Exception {
    start(1, "none");
    replicate("orders");
    ClientAccess original = administrator(1);
    nodes.remove(1).close();
    // The restored node runs on a machine without the keys, as a thief's would.
    try (Stream<Path> files = Files.walk(data(1))) {
      Files.createDirectories(machine(2));
      for (Path file : files.toList()) {
        Files.copy(file, data(2).resolve(data(1).relativize(file)), NOFOLLOW_LINKS);
        if (Files.isRegularFile(file, NOFOLLOW_LINKS)) {
          assertThat(Files.readString(file, ISO_8859_1))
              .as("%s", file)
              .doesNotContain("PRIVATE KEY", original.password());
        }
      }
    }
    Files.move(machine(1).resolve("keys"), root.resolve("moved"));
    start(1, "none", "milena.key-directory", root.resolve("moved").toString());

    String[] restored = {
      "node.id",
      "1",
      "milena.reset-admin",
      "true",
      "milena.cluster.copy-id",
      "AAAAAAAAAAAAAAAAAAAABQ"
    };
    assertThatThrownBy(() -> start(2, "none", restored))
        .hasMessageContainingAll("key directory", "is missing");
    Utils.delete(data(2).resolve("security").toFile());
    start(2, "none", restored);

    try (Admin admin = administrator(2).admin()) {
      assertThat(admin.listTopics().names().get()).contains("orders");
    }
    ClientAccess guessed = original.as("admin", administrator(2).password());
    assertThatThrownBy(() -> logIn(guessed)).hasCauseInstanceOf(SaslAuthenticationException.class);
    NodeImpostor impostor = impostor(1, data(2).resolve("security/node.pem"));
    assertThatThrownBy(() -> impostor.request(nodes.get(1))).isInstanceOf(IOException.class);
    assertThat(impostor.isRejectedAtClusterPort(nodes.get(1))).isTrue();
    logIn(original);
  }

  @Test
  @Tag("extended")
  void aFullRestartIncludesANodeThatMissedARemovalAndANodeThatItDoesNotKnow() throws Exception {
    start(1, "none");
    for (int id = 2; id <= 5; id++) {
      join(id);
    }
    awaitVoters(1, 2, 3);
    nodes.remove(5).close();
    unregister(5);
    // Node 4 knows only the first removal, and neither the second nor node 6.
    nodes.remove(4).close();
    nodes.remove(3).close();
    unregister(3);
    join(6);
    awaitVoters(1, 2, 6);
    TestNode.closeAll(nodes.values());
    nodes.clear();

    String all = String.join(",", address(2), address(4), address(6));
    Map<Integer, CompletableFuture<TestNode>> starting = new TreeMap<>();
    for (int id : List.of(2, 4, 6)) {
      Map<String, String> settings = settings(id, all);
      starting.put(
          id,
          CompletableFuture.supplyAsync(
              () -> TestNode.start(data(id), settings), Thread.ofVirtual()::start));
    }
    starting.forEach((id, node) -> nodes.put(id, node.join()));

    replicate("orders");
    Await.until(
        () -> administrator(4).password().equals(administrator(2).password()), "the same password");
    NodeImpostor removed = impostor(3, data(3).resolve("security/node.pem"));
    assertThatThrownBy(() -> removed.request(nodes.get(4))).isInstanceOf(IOException.class);
  }

  @Test
  @Tag("extended")
  void aDecommissionedNodeErasesItsKeys() throws Exception {
    start(1, "none");
    join(2);
    Commands.run(
        ExitCode.OK,
        "cluster",
        "decommission",
        "2",
        "--bootstrap=" + address(1),
        "--command-config=" + data(1).resolve("client.properties"));
    TestNode.awaitSameMetadata(nodes.values());

    nodes.remove(2).close();

    assertThat(machine(2).resolve("keys")).isEmptyDirectory();
    assertThatThrownBy(() -> start(2, address(1))).hasMessageContaining("decommissioned");
  }

  private void awaitVoters(Integer... ids) {
    Await.until(
        () ->
            nodes
                .get(1)
                .node()
                .metadata()
                .status()
                .toCompletableFuture()
                .get()
                .membership()
                .voters()
                .equals(Set.of(ids)),
        "the voters have changed");
  }
}
