package io.milena.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.nodes.ClusterInfoApi;
import io.milena.common.files.PemFile;
import io.milena.network.TlsFuzzer;
import io.milena.network.WireClient;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.transport.TlsContext;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import io.milena.security.CertificateAuthority;
import io.milena.security.ClusterSecret;
import io.milena.security.Pem;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.DelegationTokenAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests two nodes that are set up by {@code milena.secure}. The second node joins with a token. */
@Timeout(180)
class SecuredNodesTest {

  @TempDir static Path directory;
  private static TestNode first;
  private static TestNode second;
  private static ClientAccess access;
  private static String usedToken;

  @BeforeAll
  static void start() throws Exception {
    first = node(1, Map.of("milena.http", "127.0.0.1:0"));
    access = ClientAccess.administrator(first.bootstrap(), directory.resolve("data1"));
    usedToken = access.joinToken(Duration.ofHours(1));
    second = join(2, usedToken);
  }

  @AfterAll
  static void stop() {
    second.close();
    first.close();
  }

  private static TestNode node(int id, Map<String, String> more) {
    Map<String, String> settings = new HashMap<>(more);
    settings.put("milena.secure", "true");
    settings.put("listeners", "SASL_SSL://127.0.0.1:0");
    return TestNode.start(directory.resolve("data" + id), settings);
  }

  private static TestNode join(int id, String token) {
    return node(
        id, Map.of("milena.cluster.join", first.bootstrap(), "milena.cluster.token", token));
  }

  @Test
  void clientsAuthenticateWithGeneratedClientProperties() throws Exception {
    try (Admin admin = access.admin()) {
      NewTopic topic = new NewTopic("t", 1, (short) 2).configs(Map.of("min.insync.replicas", "2"));
      admin.createTopics(List.of(topic)).all().get(30, TimeUnit.SECONDS);
    }
    try (KafkaProducer<String, String> producer = first.producer(access.settings());
        KafkaConsumer<String, String> consumer = first.consumer(access.settings())) {
      producer.send(new ProducerRecord<>("t", "safe")).get(30, TimeUnit.SECONDS);
      consumer.assign(List.of(new TopicPartition("t", 0)));
      assertThat(consumer.poll(Duration.ofSeconds(30)))
          .singleElement()
          .satisfies(record -> assertThat(record.value()).isEqualTo("safe"));
    }
  }

  @Test
  void httpIsEncryptedAndAuthenticatesTheSameUsers() throws Exception {
    HttpRequest request =
        access.request(first.node().httpAddress().orElseThrow() + "/v3/clusters").build();
    HttpRequest anonymous = HttpRequest.newBuilder(request.uri()).build();
    try (HttpClient http = access.httpClient()) {
      assertThat(http.send(anonymous, BodyHandlers.ofString()).statusCode()).isEqualTo(401);
      assertThat(http.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
    }
  }

  @Test
  void rejectsWrongPassword() throws Exception {
    assertAuthenticationFails(access.as(SecuredDefaults.ADMINISTRATOR, "a guess").settings());
  }

  /**
   * Otherwise the token's holder would be an authenticated principal, although one without
   * permissions.
   */
  @Test
  void joinTokenCannotAuthenticateClient() throws Exception {
    DelegationToken token = access.delegationTokenToJoin(Duration.ofHours(1));
    Map<String, String> settings = new HashMap<>(access.settings());
    settings.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\" tokenauth=\"true\";"
            .formatted(
                token.tokenInfo().tokenId(), Base64.getEncoder().encodeToString(token.hmac())));

    assertAuthenticationFails(settings);
  }

  @Test
  void tokenPermissionsDoNotGrantAccessToJoinTokens() throws Exception {
    first.setPassword("clerk", "secret");
    second.setPassword("clerk", "secret");
    access.joinToken(Duration.ofHours(1));
    try (Admin admin = access.admin();
        Admin clerk = access.as("clerk", "secret").admin()) {
      admin
          .createAcls(
              List.of(
                  new AclBinding(
                      new ResourcePattern(ResourceType.USER, "*", PatternType.LITERAL),
                      new AccessControlEntry(
                          "User:clerk", "*", AclOperation.ALL, AclPermissionType.ALLOW))))
          .all()
          .get();
      assertThat(admin.describeDelegationToken().delegationTokens().get()).isNotEmpty();
      assertThat(clerk.describeDelegationToken().delegationTokens().get()).isEmpty();
      assertThatThrownBy(() -> access.as("clerk", "secret").joinToken(Duration.ofHours(1)))
          .hasCauseInstanceOf(DelegationTokenAuthorizationException.class);
    }
  }

  private static void assertAuthenticationFails(Map<String, String> settings) {
    try (Admin admin = Admin.create(Map.<String, Object>copyOf(settings))) {
      assertThatThrownBy(() -> admin.listTopics().names().get(30, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(SaslAuthenticationException.class);
    }
  }

  @Test
  @Tag("extended")
  void joinTokenIsSingleUseAndExpires() throws Exception {
    assertJoinRejected(usedToken, "the token has already been used, has expired");
    assertJoinRejected(
        access.joinToken(Duration.ofMillis(1)), "the token has already been used, has expired");
    assertJoinRejected("", "the token (MILENA_TOKEN) is invalid");
    String good = access.joinToken(Duration.ofHours(1));
    assertJoinRejected(good.replaceFirst("\\.[^.]{4}", ".xxxx"), "rejected the join request");
    assertJoinRejected(
        good.replaceFirst("....$", "xxxx"), "does not belong to the cluster that issued the token");
    assertThatThrownBy(() -> node(3, Map.of("milena.cluster.join", first.bootstrap())))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("bin/milena token");

    join(3, good).close();
  }

  private static void assertJoinRejected(String token, String reason) {
    assertThatThrownBy(() -> join(3, token))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void interNodeApisRequireClusterSecret() throws Exception {
    TlsContext trusting = TlsContext.ofClient(access.settings());
    PeerSecurity encrypted = new PeerSecurity(trusting);
    ClusterSecret guessed = new ClusterSecret("guessed", Uuid.randomUuid());
    for (short api :
        List.of(
            PrivateApiKeys.CLUSTER_INFO,
            PrivateApiKeys.REPLICA_FETCH,
            PrivateApiKeys.NODE_ADDRESS)) {
      assertThatThrownBy(() -> ask(PrivateClient.ofNonMember(encrypted, null), api))
          .hasMessageContaining("closed the connection");
      assertThatThrownBy(() -> ask(PrivateClient.ofNode(encrypted, guessed), api))
          .isInstanceOf(IOException.class);
    }

    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress("127.0.0.1", remotingPort()));
      socket.setSoTimeout(30_000);
      // With TLS 1.3, a client learns that a certificate was required only when it reads.
      assertThatThrownBy(() -> trusting.connect(socket, "127.0.0.1", 1).getInputStream().read())
          .isInstanceOf(IOException.class)
          .hasMessageContaining("certificate_required");
    }
  }

  /** Simulates an attacker who obtained the cluster secret before the cluster was secured. */
  @Test
  void clusterSecretIsInsufficientWithoutClusterCertificate() throws Exception {
    ClusterSecret secret;
    try (Admin admin = access.admin()) {
      secret =
          new ClusterSecret(
              Files.readString(directory.resolve("data1/metadata/cluster.secret")).strip(),
              Uuid.fromString(admin.describeCluster().clusterId().get(30, TimeUnit.SECONDS)));
    }
    Path authority = directory.resolve("data2/security/ca.pem");
    Duration day = Duration.ofDays(1);
    CertificateAuthority.Identity forged =
        CertificateAuthority.create(
                PemFile.certificates(Files.readString(authority))
                    .getFirst()
                    .getSubjectX500Principal()
                    .getName()
                    .substring("CN=".length()),
                Instant.now(),
                day)
            .issue("Milena node", List.of("127.0.0.1"), Instant.now(), day);
    Path forgery =
        Files.writeString(
            directory.resolve("forged.pem"), Pem.of(forged.key()) + Pem.of(forged.chain()));

    for (TlsContext tls :
        List.of(
            TlsContext.ofClient(access.settings()),
            TlsContext.ofNodes(forgery, authority, Map.of()))) {
      assertThatThrownBy(() ->
              ask(PrivateClient.ofNode(new PeerSecurity(tls), secret), PrivateApiKeys.CLUSTER_INFO))
          .isInstanceOf(IOException.class);
    }
    assertAuthenticationFails(
        access.as(SecuredDefaults.ADMINISTRATOR, secret.derive("administrator")).settings());
    TlsContext genuine =
        TlsContext.ofNodes(authority.resolveSibling("node.pem"), authority, Map.of());
    ask(PrivateClient.ofNode(new PeerSecurity(genuine), secret), PrivateApiKeys.CLUSTER_INFO);
  }

  private static int remotingPort() {
    return first.node().metadata().service().image().nodes().get(1).clusterAddress().port();
  }

  /**
   * Fuzzes every port. Akka's port requires a client certificate, so only its handshake can be
   * fuzzed.
   */
  @Test
  @Seeded
  void unauthenticatedInputLeaksNothingAndCausesNoHarm() throws Exception {
    String topic = "confidential";
    try (Admin admin = access.admin()) {
      admin
          .createTopics(List.of(new NewTopic(topic, 1, (short) 1)))
          .all()
          .get(30, TimeUnit.SECONDS);
    }
    int kafka = first.node().kafkaAddresses().getFirst().port();
    int http = URI.create(first.http()).getPort();
    byte[] byKafka =
        WireClient.frame(ApiKeys.METADATA, 12, 1, new MetadataRequestData().setTopics(null));
    byte[] byHttp =
        "GET /topics HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic YWRtaW46eA==\r\nConnection: close\r\n\r\n"
            .getBytes(UTF_8);
    long seed = Seeds.single();
    TlsFuzzer fuzzer = new TlsFuzzer(TlsContext.ofClient(access.settings()), seed);

    for (int round = 0; round < Integer.getInteger("milena.fuzz.rounds", 30); round++) {
      for (int port : List.of(kafka, http, remotingPort())) {
        fuzzer.sendCorruptHello(port);
      }
      assertThat(fuzzer.sendCorrupt(kafka, byKafka) + fuzzer.sendCorrupt(http, byHttp))
          .as("seed %d", seed)
          .doesNotContain(topic);
    }

    try (Admin admin = access.admin()) {
      assertThat(admin.listTopics().names().get(30, TimeUnit.SECONDS)).contains(topic);
    }
    httpIsEncryptedAndAuthenticatesTheSameUsers();
    interNodeApisRequireClusterSecret(); // Akka's port still responds.
  }

  private static void ask(PrivateClient client, short api) throws IOException {
    HostPort address = HostPort.parse("the node", first.bootstrap());
    client.call(
        new InetSocketAddress(address.host(), address.port()),
        api,
        ClusterInfoApi.RPC.version(),
        ByteBuffer.allocate(0),
        30_000);
  }

  @Test
  void describeConfigsHidesSecrets() throws Exception {
    ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, "1");
    try (Admin admin = access.admin()) {
      assertThat(admin.describeConfigs(List.of(node)).all().get(30, TimeUnit.SECONDS).toString())
          .contains("User:" + SecuredDefaults.ADMINISTRATOR)
          .doesNotContain(access.password(), "PRIVATE KEY")
          .doesNotContain(
              Files.readString(directory.resolve("data1/metadata/cluster.secret")).strip());
    }
  }
}
