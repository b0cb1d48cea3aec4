package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.milena.ClientAccess;
import io.milena.broker.nodes.ClusterInfoApi;
import io.milena.broker.nodes.JoinApi;
import io.milena.broker.nodes.JoinResponse;
import io.milena.cluster.ClusterInfo;
import io.milena.cluster.DuplicateNodeCheck;
import io.milena.cluster.MetadataMember;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.network.transport.TlsContext;
import io.milena.node.certificates.CaRotation;
import io.milena.node.certificates.ClientProperties;
import io.milena.node.certificates.NodeCertificates;
import io.milena.security.ClusterSecret;
import io.milena.security.JoinToken;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Rotates the CA of three nodes under load, while a thief uses a copy of a data directory. */
@Tag("extended")
@Timeout(900)
class StolenDiskTest {

  private static final int TIMEOUT_MS = 60_000;
  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

  @TempDir Path directory;

  private final List<Integer> ports = new ArrayList<>();
  private final Map<Integer, TestNode> nodes = new TreeMap<>();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicBoolean isProducing = new AtomicBoolean(true);
  private CompletableFuture<Void> load;
  private Path stolen;

  @AfterEach
  void stop() {
    isProducing.set(false);
    TestNode.closeAll(nodes.values());
  }

  @Test
  void rotationRevokesEveryCredentialWithoutInterruptingAProducer() throws Exception {
    startCluster();
    ClientAccess application = access(1, "application", "secret");
    load = CompletableFuture.runAsync(() -> produce(application), Thread.ofVirtual()::start);
    stolen = copyCredentials(data(2));
    Map<String, Attack> attacks = attacks();
    attacks.forEach((name, attack) -> assertThat(failure(attack, 1)).as(name).isNull());

    restart("trust", 1, 2);
    nodes.remove(2).close();
    assertThatThrownBy(() -> start(2, "new", "switch")).hasMessageContaining("nodes [3]");
    restart("trust", 2, 3);

    awaitReadyForNextStep();
    restart("switch", 1);
    thiefCannotObtainTheNewKey(attacks);
    restart("switch", 2, 3);

    awaitReadyForNextStep();
    loseDisk(3);
    restart("switch", 3);
    awaitReadyForNextStep();
    restart("retire", 1, 2, 3);
    assertAllFail(attacks);

    awaitReadyForNextStep();
    nodes.get(1).setPassword("admin", ClientProperties.password(stolen));
    restart("finish", 1, 2, 3);
    assertAllFail(attacks);
    newCredentialsWork();

    isProducing.set(false);
    load.get();
    assertEveryRecordIsStoredOnce(application);
  }

  private void startCluster() throws Exception {
    NodeCertificates.exportNewAuthority(directory.resolve("old"), Instant.now());
    NodeCertificates.exportNewAuthority(directory.resolve("new"), Instant.now());
    Files.writeString(
        directory.resolve("both.pem"),
        Files.readString(directory.resolve("old/ca.pem"))
            + Files.readString(directory.resolve("new/ca.pem")));
    for (int id = 1; id <= 3; id++) {
      ports.add(FreePorts.next());
      start(id, "old", "");
    }
    nodes.get(1).setPassword("application", "secret");
    TestNode.awaitSameMetadata(nodes.values());
    try (Admin admin = access(1, "application", "secret").admin()) {
      NewTopic topic =
          new NewTopic(PARTITION.topic(), 1, (short) 3).configs(Map.of("min.insync.replicas", "2"));
      TestNode.createTopics(admin, nodes.values(), List.of(topic));
    }
    awaitHealthy();
  }

  private void start(int id, String authority, String step) {
    Map<String, String> settings = new HashMap<>();
    settings.put("node.id", Integer.toString(id));
    settings.put("milena.secure", "true");
    settings.put("super.users", "User:admin;User:application");
    settings.put("listeners", "SASL_SSL://127.0.0.1:" + ports.get(id - 1));
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("milena.cluster.join", id == 1 ? "none" : nodes.get(1).bootstrap());
    settings.put("milena.cluster.ca-directory", directory.resolve(authority).toString());
    if (!step.isEmpty()) {
      settings.put("milena.cluster.ca-rotation", step);
    }
    // Akka releases its port asynchronously, which matters only for a restart in the same JVM.
    ClusterAddress cluster = new ClusterAddress("127.0.0.1", ports.get(id - 1) + 10_000);
    Await.until(() -> !DuplicateNodeCheck.isInUse(cluster), "the cluster port is free");
    nodes.put(id, TestNode.start(data(id), settings));
  }

  /** Restarts nodes one by one, and requires that the producer progresses while each is down. */
  private void restart(String step, int... ids) {
    for (int id : ids) {
      Optional.ofNullable(nodes.remove(id)).ifPresent(TestNode::close);
      int before = acknowledged.get();
      Await.until(() -> load.isDone() || acknowledged.get() > before + 1, "the producer continues");
      assertThat(load).isNotDone();
      start(id, "new", step);
      awaitHealthy();
    }
  }

  private void awaitHealthy() {
    TestNode.awaitSameMetadata(nodes.values());
    for (TestNode node : nodes.values()) {
      Await.until(
          () -> node.image().replicaSets().values().stream().allMatch(set -> set.isr().size() == 3),
          "all replicas are in sync");
      MetadataMember member = node.node().metadata();
      Await.until(
          () -> member.status().toCompletableFuture().get().membership().voters().size() == 3,
          "all nodes are voters");
    }
  }

  private void awaitReadyForNextStep() {
    for (int id : nodes.keySet()) {
      Await.until(() -> CaRotation.of(data(id)).obstacle().isEmpty(), "the step is complete");
    }
  }

  private void loseDisk(int id) throws Exception {
    nodes.remove(id).close();
    Utils.delete(data(id).toFile());
    try (Admin admin = ClientAccess.administrator(nodes.get(1).bootstrap(), data(1)).admin()) {
      Await.until(() -> nodes.get(1).image().nodes().get(id).fenced(), "the node is fenced");
      admin.unregisterBroker(id).all().get();
    }
    TestNode.awaitSameMetadata(nodes.values());
  }

  private Path data(int id) {
    return directory.resolve("node-" + id);
  }

  private Path copyCredentials(Path data) throws IOException {
    Path copy = directory.resolve("stolen");
    for (String file :
        List.of(
            "client.properties",
            "metadata/cluster.secret",
            "security/ca.key",
            "security/ca.pem",
            "security/node.pem")) {
      Files.createDirectories(copy.resolve(file).getParent());
      Files.copy(data.resolve(file), copy.resolve(file));
    }
    return copy;
  }

  /** An attempt to access a node, which throws if it is rejected. */
  private interface Attack {
    void run(int nodeId) throws Exception;
  }

  /** The thief trusts both CAs, so that only the node can reject an attempt. */
  private Map<String, Attack> attacks() throws Exception {
    String password = ClientAccess.read(stolen.resolve("client.properties")).password();
    String joinSecret = new NodeCertificates(stolen).joinSecret();
    DelegationToken token;
    try (Admin admin = access(1, "admin", password).admin()) {
      token = admin.createDelegationToken().delegationToken().get();
    }
    // The successful attempt consumes the first join token, and the other attempts use the second.
    Deque<JoinToken> joinTokens =
        new ArrayDeque<>(List.of(joinToken(1, password), joinToken(1, password)));
    return Map.of(
        "password", id -> authenticate(access(id, "admin", password).with(Map.of())),
        "password over HTTP", id -> requestOverHttp(id, password),
        "delegation token", id -> authenticate(id, token),
        "join token",
            id -> {
              join(id, joinTokens.getFirst().id(), joinTokens.getFirst().secret());
              joinTokens.removeFirst();
            },
        "join secret", id -> join(id, JoinToken.AUTHORITY_ID, joinSecret),
        "node certificate", id -> actAsNode(id, stolen, data(id)),
        "cluster secret", id -> actAsNode(id, data(id), stolen),
        "cluster port", this::connectToClusterPort);
  }

  private static Throwable failure(Attack attack, int nodeId) {
    return catchThrowable(() -> attack.run(nodeId));
  }

  private void assertAllFail(Map<String, Attack> attacks) {
    for (int id : nodes.keySet()) {
      attacks.forEach((name, attack) ->
          assertThat(failure(attack, id)).as("%s at node %d", name, id).isNotNull());
    }
  }

  /** Node 1 has the new key, and the thief can still change the metadata by acting as a node. */
  private void thiefCannotObtainTheNewKey(Map<String, Attack> attacks) throws Exception {
    assertThat(actAsNode(1, stolen, stolen).secret()).isEmpty();
    String password = ClientProperties.password(stolen);
    nodes.get(2).setPassword("admin", password);
    TestNode.awaitSameMetadata(nodes.values());

    requestOverHttp(2, password);
    assertThatThrownBy(() -> requestOverHttp(1, password)).hasMessageContaining("401");
    assertThat(failure(attacks.get("join secret"), 1)).hasMessageContaining("disabled");
    assertThat(failure(attacks.get("join token"), 1)).hasMessageContaining("disabled");
    assertThat(join(2, JoinToken.AUTHORITY_ID, new NodeCertificates(stolen).joinSecret()))
        .doesNotContain(Files.readString(directory.resolve("new/ca.key")));
  }

  private void newCredentialsWork() throws Exception {
    assertThat(nodes.get(1).image().security().delegationTokens()).isEmpty();
    String password = ClientAccess.read(directory.resolve("new/client.properties")).password();
    for (int id : nodes.keySet()) {
      authenticate(ClientAccess.administrator(nodes.get(id).bootstrap(), data(id)).with(Map.of()));
      requestOverHttp(id, password);
      actAsNode(id, data(1), data(1));
      assertThat(CaRotation.of(data(id)).state()).isEmpty();
    }
    JoinToken token = joinToken(1, password);
    join(1, token.id(), token.secret());
    restart("", 2);
  }

  private ClientAccess access(int id, String user, String password) {
    return new ClientAccess(
            Map.of(
                "bootstrap.servers", nodes.get(id).bootstrap(),
                "security.protocol", "SASL_SSL",
                "sasl.mechanism", "SCRAM-SHA-512",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", directory.resolve("both.pem").toString()))
        .as(user, password);
  }

  private JoinToken joinToken(int id, String password) throws Exception {
    String token = access(id, "admin", password).joinToken(Duration.ofHours(1));
    TestNode.awaitSameMetadata(nodes.values());
    return JoinToken.parse(token);
  }

  private void authenticate(int id, DelegationToken token) throws Exception {
    ClientAccess access = access(id, token.tokenInfo().tokenId(), token.hmacAsBase64String());
    String login = access.settings().get("sasl.jaas.config").replace(";", " tokenauth=true;");
    authenticate(access.with(Map.of("sasl.jaas.config", login)));
  }

  private static void authenticate(Map<String, Object> settings) throws Exception {
    try (Admin admin = Admin.create(settings)) {
      admin.listTopics().names().get();
    }
  }

  private void requestOverHttp(int id, String password) throws Exception {
    ClientAccess access = access(id, "admin", password);
    String location = nodes.get(id).node().httpAddress().orElseThrow() + "/v3/clusters";
    try (HttpClient http = access.httpClient()) {
      assertThat(
              http.send(access.request(location).build(), BodyHandlers.discarding()).statusCode())
          .isEqualTo(200);
    }
  }

  /** Returns the CA that the node discloses. */
  private String join(int id, String tokenId, String secret) throws IOException {
    TlsContext tls = TlsContext.ofClient(access(id, "", "").settings());
    JoinResponse response =
        JoinApi.RPC.call(
            PrivateClient.ofNonMember(new PeerSecurity(tls), null),
            address(id),
            new JoinApi.Request(tokenId, secret),
            TIMEOUT_MS);
    assertThat(response.rejectionReason()).isEmpty();
    return response.authority();
  }

  /** Sends an inter-node request with the credentials of two data directories. */
  private ClusterInfo actAsNode(int id, Path withCertificate, Path withSecret) throws IOException {
    ClusterSecret secret =
        new ClusterSecret(
            Files.readString(withSecret.resolve("metadata/cluster.secret")),
            nodes.get(id).image().clusterId().orElseThrow());
    PeerSecurity security = new PeerSecurity(nodeTls(withCertificate, Map.of()));
    return ClusterInfoApi.RPC.call(
        PrivateClient.ofNode(security, secret), address(id), Empty.BODY, TIMEOUT_MS);
  }

  /** Uses TLS 1.2, in which a rejected client certificate fails the handshake itself. */
  private void connectToClusterPort(int id) throws IOException {
    int port = nodes.get(id).image().nodes().get(id).clusterAddress().port();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(TIMEOUT_MS);
      nodeTls(stolen, Map.of("ssl.enabled.protocols", "TLSv1.2"))
          .connect(socket, "localhost", port);
    }
  }

  private TlsContext nodeTls(Path data, Map<String, String> restrictions) {
    return TlsContext.ofNodes(
        data.resolve("security/node.pem"), directory.resolve("both.pem"), restrictions);
  }

  private InetSocketAddress address(int id) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), ports.get(id - 1));
  }

  private void produce(ClientAccess access) {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            access.with(Map.of("linger.ms", "50")),
            new StringSerializer(),
            new StringSerializer())) {
      while (isProducing.get()) {
        producer.send(new ProducerRecord<>(PARTITION.topic(), acknowledged.toString())).get();
        acknowledged.incrementAndGet();
      }
    } catch (InterruptedException | ExecutionException failure) {
      throw new CompletionException(failure);
    }
  }

  private void assertEveryRecordIsStoredOnce(ClientAccess access) {
    List<Integer> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = nodes.get(1).consumer(access.settings())) {
      consumer.assign(List.of(PARTITION));
      Await.until(
          () -> {
            consumer
                .poll(Duration.ofMillis(100))
                .forEach(record -> values.add(Integer.valueOf(record.value())));
            return values.size() >= acknowledged.get();
          },
          "all records are read");
    }
    assertThat(values).isEqualTo(IntStream.range(0, acknowledged.get()).boxed().toList());
  }
}
