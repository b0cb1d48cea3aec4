package io.milena.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.nodes.ClusterInfoApi;
import io.milena.http.HttpClients;
import io.milena.network.TestCertificates;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.sasl.SaslConfig;
import io.milena.security.ServerPlugins;
import io.milena.security.TokenProvider;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedByAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.security.oauthbearer.FileJwtRetriever;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests SASL authentication of standard Java clients and of other nodes against complete nodes. */
@Timeout(120)
class SaslTest {

  private static final String LISTENER = "listener.name.sasl_plaintext.";
  private static final String PLAIN_USERS =
      PlainLoginModule.class.getName()
          + " required username=\"node\" password=\"of-nodes\""
          + " user_node=\"of-nodes\" user_ana=\"secret\";";

  @TempDir Path directory;

  private static final Map<String, String> UNSIGNED_TOKENS =
      Map.of(
          LISTENER + "oauthbearer.sasl.server.callback.handler.class",
          OAuthBearerUnsecuredValidatorCallbackHandler.class.getName());

  private final List<TestNode> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes);
  }

  private TestNode start(String mechanisms, Map<String, String> more) {
    Map<String, String> settings = new HashMap<>(more);
    settings.put("sasl.enabled.mechanisms", mechanisms);
    TestNode node = start(directory.resolve("node-" + nodes.size()), settings);
    nodes.add(node);
    return node;
  }

  private static TestNode start(Path data, Map<String, String> more) {
    Map<String, String> settings = new HashMap<>();
    settings.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0");
    settings.put("security.inter.broker.protocol", "SASL_PLAINTEXT");
    settings.put(LISTENER + "plain.sasl.jaas.config", PLAIN_USERS);
    settings.putAll(more);
    return TestNode.start(data, settings);
  }

  private static Admin admin(TestNode node, String mechanism, String jaas, String... more) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", node.bootstrap());
    settings.put("security.protocol", "SASL_PLAINTEXT");
    settings.put("sasl.mechanism", mechanism);
    settings.put("sasl.jaas.config", jaas);
    for (int i = 0; i < more.length; i += 2) {
      settings.put(more[i], more[i + 1]);
    }
    return Admin.create(settings);
  }

  private static String plain(String user, String password) {
    return "%s required username=\"%s\" password=\"%s\";"
        .formatted(PlainLoginModule.class.getName(), user, password);
  }

  private static void isServed(Admin admin) throws Exception {
    assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS)).isNotEmpty();
  }

  private static <T extends Exception> void assertRejected(
      Admin admin, Class<T> as, String message) {
    assertThatThrownBy(() -> isServed(admin))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOf(as)
        .hasMessageContaining(message);
  }

  @Test
  void plainRequiresConfiguredPassword() throws Exception {
    TestNode node = start("PLAIN", Map.of());
    try (Admin admin = admin(node, "PLAIN", plain("ana", "secret"))) {
      isServed(admin);
    }
    try (Admin admin = admin(node, "PLAIN", plain("ana", "wrong"))) {
      assertRejected(
          admin,
          SaslAuthenticationException.class,
          "Authentication failed: Invalid username or password");
    }
    try (Admin admin =
        admin(
            node,
            "OAUTHBEARER",
            OAuthBearerLoginModule.class.getName()
                + " required unsecuredLoginStringClaim_sub=\"x\";")) {
      assertRejected(
          admin, UnsupportedSaslMechanismException.class, "enabled mechanisms are [PLAIN]");
    }
  }

  @Test
  void plainWithJaasUsersRejectsScramUsers() throws Exception {
    TestNode node = start("PLAIN", Map.of("milena.http", "127.0.0.1:0"));
    node.setPassword("bob", "of-scram");
    try (Admin admin = admin(node, "PLAIN", plain("bob", "of-scram"));
        HttpClients http = new HttpClients(node.http())) {
      assertRejected(admin, SaslAuthenticationException.class, "Invalid username or password");
      assertThat(
              http.bytes(HttpClients.as("bob", "of-scram", http.request("/topics"))).statusCode())
          .isEqualTo(401);
      assertThat(http.bytes(HttpClients.as("ana", "secret", http.request("/topics"))).statusCode())
          .isEqualTo(200);
    }
  }

  @Test
  void httpRejectsTheUsersOfADisabledMechanism() throws Exception {
    TestNode node = start("SCRAM-SHA-512", Map.of("milena.http", "127.0.0.1:0"));
    node.setPassword("bob", "of-scram");
    try (HttpClients http = new HttpClients(node.http())) {
      assertThat(http.bytes(HttpClients.as("ana", "secret", http.request("/topics"))).statusCode())
          .isEqualTo(401);
      assertThat(
              http.bytes(HttpClients.as("bob", "of-scram", http.request("/topics"))).statusCode())
          .isEqualTo(200);
    }
  }

  @Test
  void aNodeJoinsWithTheTokenOfItsLoginHandler() throws Exception {
    Map<String, String> settings = new HashMap<>(UNSIGNED_TOKENS);
    settings.put("sasl.mechanism.inter.broker.protocol", "OAUTHBEARER");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:node");
    String jaas =
        OAuthBearerLoginModule.class.getName()
            + " required unsecuredLoginStringClaim_sub=\"node\";";
    settings.put(LISTENER + "oauthbearer.sasl.jaas.config", jaas);
    settings.put("milena.cluster.join", start("OAUTHBEARER", settings).bootstrap());
    try (Admin admin = admin(start("OAUTHBEARER", settings), "OAUTHBEARER", jaas)) {
      Await.until(() -> admin.describeCluster().nodes().get().size() == 2, "both nodes are there");
    }
  }

  /** Tests mutual TLS on SASL_SSL listeners (KIP-684). */
  @Test
  void saslSslRequiresCertificatesOnlyWithTheListenerPrefix() throws Exception {
    TestCertificates authority = new TestCertificates(directory, "authority");
    Map<String, String> settings = new HashMap<>(authority.of("localhost"));
    settings.putAll(authority.trusting());
    settings.put("listeners", "OPEN://127.0.0.1:0,STRICT://127.0.0.1:0");
    settings.put("listener.security.protocol.map", "OPEN:SASL_SSL,STRICT:SASL_SSL");
    settings.put("inter.broker.listener.name", "STRICT");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("ssl.client.auth", "required");
    settings.put("listener.name.strict.ssl.client.auth", "required");
    settings.put("listener.name.open.plain.sasl.jaas.config", PLAIN_USERS);
    settings.put("listener.name.strict.plain.sasl.jaas.config", PLAIN_USERS);
    TestNode node = TestNode.start(directory.resolve("node"), settings);
    nodes.add(node);
    Map<String, Object> client = new HashMap<>(authority.trusting());
    client.put("security.protocol", "SASL_SSL");
    client.put("ssl.endpoint.identification.algorithm", "");
    client.put("sasl.mechanism", "PLAIN");
    client.put("sasl.jaas.config", plain("ana", "secret"));
    client.put("bootstrap.servers", node.bootstrap());
    try (Admin admin = Admin.create(client)) {
      isServed(admin);
    }
    client.put("bootstrap.servers", node.node().kafkaAddresses().getLast().toString());
    try (Admin admin = Admin.create(client)) {
      assertRejected(admin, SslAuthenticationException.class, "");
    }
  }

  @Test
  void aCallbackHandlerWithoutAMechanismPrefixIsRejected() {
    Map<String, String> settings =
        Map.of("sasl.server.callback.handler.class", TestPlugins.SuffixPasswords.class.getName());
    assertThatThrownBy(() -> start("PLAIN", settings))
        .hasMessageContaining(
            "rename it to " + LISTENER + "plain.sasl.server.callback.handler.class");
  }

  @Test
  void scramRequiresCurrentPassword() throws Exception {
    TestNode node = start("SCRAM-SHA-512", Map.of());
    node.setPassword("ana", "secret");
    try (Admin admin = admin(node, "SCRAM-SHA-512", scram("ana", "secret"))) {
      isServed(admin);
    }
    try (Admin admin = admin(node, "SCRAM-SHA-512", scram("ana", "wrong"))) {
      assertRejected(
          admin,
          SaslAuthenticationException.class,
          "Authentication failed during authentication due to invalid credentials with SASL"
              + " mechanism SCRAM-SHA-512");
    }
    node.setPassword("ana", "newer");
    try (Admin admin = admin(node, "SCRAM-SHA-512", scram("ana", "newer"))) {
      isServed(admin);
    }
  }

  private static String scram(String user, String password) {
    return "%s required username=\"%s\" password=\"%s\";"
        .formatted(ScramLoginModule.class.getName(), user, password);
  }

  /** Tests delegation tokens (KIP-48). */
  @Test
  void authenticatesWithDelegationToken() throws Exception {
    TestNode node = start("SCRAM-SHA-256", Map.of("delegation.token.secret.key", "of the nodes"));
    node.setPassword("ana", "secret");
    DelegationToken token;
    try (Admin admin = admin(node, "SCRAM-SHA-256", scram("ana", "secret"))) {
      token = admin.createDelegationToken().delegationToken().get(30, TimeUnit.SECONDS);
    }
    String id = token.tokenInfo().tokenId();
    assertThat(token.tokenInfo().ownerAsString()).isEqualTo("User:ana");
    try (Admin admin =
        admin(node, "SCRAM-SHA-256", byToken(scram(id, token.hmacAsBase64String())))) {
      isServed(admin);
      assertThatThrownBy(() -> admin.createDelegationToken().delegationToken().get())
          .as("a token cannot be used to create tokens")
          .hasCauseInstanceOf(UnsupportedByAuthenticationException.class);
    }
    try (Admin admin = admin(node, "SCRAM-SHA-256", byToken(scram(id, "a guess")))) {
      assertRejected(admin, SaslAuthenticationException.class, "invalid credentials");
    }
  }

  private static String byToken(String jaas) {
    return jaas.replace(";", " tokenauth=\"true\";");
  }

  /** The client re-authenticates transparently, without a failed request (KIP-368). */
  @Test
  void clientsRenewTheirSessions() throws Exception {
    Duration session = Duration.ofSeconds(3);
    TestNode node =
        start("PLAIN", Map.of("connections.max.reauth.ms", Long.toString(session.toMillis())));
    try (Admin admin = admin(node, "PLAIN", plain("ana", "secret"), "retries", "0")) {
      isServed(admin);
      // A request that is sent shortly before the end of the session can arrive after it.
      Await.await("a re-authentication")
          .pollInterval(session)
          .until(() -> {
            isServed(admin);
            return reauthentications(admin) > 0;
          });
    }
  }

  private static double reauthentications(Admin admin) {
    return admin.metrics().entrySet().stream()
        .filter(each -> each.getKey().name().equals("successful-reauthentication-total"))
        .mapToDouble(each -> (Double) each.getValue().metricValue())
        .sum();
  }

  @Test
  void acceptsUnsignedTokensOnlyOnRequest() throws Exception {
    assertThatThrownBy(() -> start("OAUTHBEARER", Map.of()))
        .hasMessageContaining("cannot verify tokens: set sasl.oauthbearer.jwks.endpoint.url");
    TestNode node = start("OAUTHBEARER", UNSIGNED_TOKENS);
    String jaas =
        OAuthBearerLoginModule.class.getName() + " required unsecuredLoginStringClaim_sub=\"ana\";";
    try (Admin admin = admin(node, "OAUTHBEARER", jaas)) {
      isServed(admin);
    }
  }

  @Test
  void tokensMustBeSignedByTheProvider() throws Exception {
    TokenProvider provider = new TokenProvider();
    TestNode node =
        start(
            "OAUTHBEARER",
            Map.of(
                LISTENER + "oauthbearer.sasl.oauthbearer.jwks.endpoint.url",
                provider.publish(directory),
                LISTENER + "oauthbearer.sasl.oauthbearer.expected.audience",
                "milena",
                "sasl.oauthbearer.expected.issuer",
                TokenProvider.ISSUER));
    TokenProvider foreign = new TokenProvider();
    try (Admin admin = bearer(node, provider.token("milena", 10))) {
      isServed(admin);
    }
    try (Admin admin = bearer(node, foreign.token("milena", 10))) {
      assertRejected(admin, SaslAuthenticationException.class, "{\"status\":\"invalid_token\"}");
    }
    try (Admin admin = bearer(node, provider.token("others", 10))) {
      assertRejected(admin, SaslAuthenticationException.class, "{\"status\":\"invalid_token\"}");
    }
  }

  private Admin bearer(TestNode node, String token) throws Exception {
    Path file = Files.createTempFile(directory, "token", ".jwt");
    Files.write(file, token.getBytes(UTF_8));
    String url = file.toUri().toString();
    // The nodes of concurrent tests have added their own URLs.
    System.getProperties()
        .merge("org.apache.kafka.sasl.oauthbearer.allowed.urls", url, (old, _) -> old + "," + url);
    return admin(
        node,
        "OAUTHBEARER",
        OAuthBearerLoginModule.class.getName() + " required;",
        "sasl.oauthbearer.token.endpoint.url",
        url,
        "sasl.oauthbearer.jwt.retriever.class",
        FileJwtRetriever.class.getName(),
        "sasl.login.callback.handler.class",
        OAuthBearerLoginCallbackHandler.class.getName());
  }

  /** All inter-node traffic is authenticated, starting with cluster discovery. */
  @Test
  void nodesAuthenticateToEachOther() throws Exception {
    TestNode first = start("PLAIN", Map.of());
    TestNode second = start("PLAIN", Map.of("milena.cluster.join", first.bootstrap()));
    try (Admin admin = admin(second, "PLAIN", plain("ana", "secret"))) {
      Await.until(() -> admin.describeCluster().nodes().get().size() == 2, "both nodes are there");
      TestNode.createTopics(
          admin, List.of(first, second), List.of(new NewTopic("t", 3, (short) 2)));
      Await.until(
          () ->
              admin
                  .describeTopics(List.of("t"))
                  .allTopicNames()
                  .get()
                  .get("t")
                  .partitions()
                  .stream()
                  .allMatch(partition -> partition.isr().size() == 2),
          "both replicas are in sync");
    }
  }

  /** A joining node receives the cluster secret, which lets its holder authenticate as a node. */
  @Test
  void joiningRequiresClusterActionPermission() throws Exception {
    TestNode node =
        start(
            "PLAIN",
            Map.of(
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:node"));
    assertThat(clusterInfo(node, "username=\"node\" password=\"of-nodes\"").hasRemaining())
        .isTrue();
    assertThatThrownBy(() -> clusterInfo(node, "username=\"ana\" password=\"secret\""))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("closed the connection");
  }

  private static ByteBuffer clusterInfo(TestNode node, String user) throws IOException {
    Map<String, String> settings =
        Map.of(
            "sasl.enabled.mechanisms",
            "PLAIN",
            "plain.sasl.jaas.config",
            PlainLoginModule.class.getName() + " required " + user + ";");
    URI address = URI.create("kafka://" + node.bootstrap());
    return PrivateClient.ofNonMember(
            PeerSecurity.NONE,
            SaslConfig.ofJoiningNode("SASL_PLAINTEXT", settings, ServerPlugins.on("")))
        .call(
            new InetSocketAddress(address.getHost(), address.getPort()),
            PrivateApiKeys.CLUSTER_INFO,
            ClusterInfoApi.RPC.version(),
            ByteBuffer.allocate(0),
            20_000);
  }

  @Test
  void bootstrappingNodesAuthenticateToEachOther() throws Exception {
    List<String> addresses =
        List.of("127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next());
    List<CompletableFuture<TestNode>> starting = new ArrayList<>();
    for (String address : addresses) {
      Map<String, String> settings =
          Map.of(
              "listeners",
              "SASL_PLAINTEXT://" + address,
              "sasl.enabled.mechanisms",
              "PLAIN",
              "milena.cluster.join",
              String.join(",", addresses));
      Path data = directory.resolve("node-" + starting.size());
      starting.add(
          CompletableFuture.supplyAsync(
              () -> start(data, settings), task -> Thread.ofPlatform().daemon().start(task)));
    }
    starting.forEach(node -> nodes.add(node.join()));
    try (Admin admin = admin(nodes.getFirst(), "PLAIN", plain("ana", "secret"))) {
      Await.until(() -> admin.describeCluster().nodes().get().size() == 2, "both are in it");
    }
  }
}
