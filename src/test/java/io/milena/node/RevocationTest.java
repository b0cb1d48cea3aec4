package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.http.HttpClients;
import io.milena.http.SignOnClient;
import io.milena.security.MockProvider;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Revokes each kind of credential at one node, while it has each kind of connection to another. */
@Timeout(120)
@Tag("ci")
class RevocationTest {

  private static final String SCRAM = "SCRAM-SHA-512";
  private static final String PASSWORD = "secret";
  private static final int TOKEN_SECONDS = 8;
  private static final TopicPartition PARTITION = new TopicPartition("events", 0);
  private static final AtomicInteger USERS = new AtomicInteger();
  private static final List<TestNode> NODES = new ArrayList<>();

  @TempDir static Path directory;

  private static Admin root;
  private static Path rootLogin;
  private static MockProvider provider;

  /** A connection that is in use. */
  private interface Session {
    void awaitEnd() throws Exception;
  }

  enum Change {
    NEW_PASSWORD,
    DELETED_BY_COMMAND,
    DELETED_OVER_HTTP,
    EXPIRED_TOKEN
  }

  /** The ways in which a credential from the identity provider ends. */
  enum Ending {
    SIGN_OUT,
    EXPIRY
  }

  @BeforeAll
  static void start() throws Exception {
    Path users = Files.writeString(directory.resolve("users"), "root=" + PASSWORD);
    provider = new MockProvider();
    Map<String, String> settings = new HashMap<>(provider.settings());
    settings.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0");
    settings.put("security.inter.broker.protocol", "SASL_PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", SCRAM + ",PLAIN,OAUTHBEARER");
    settings.put(
        "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config",
        login(SCRAM, "root", PASSWORD, "").get("sasl.jaas.config").toString());
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:root;Group:operators");
    settings.put("delegation.token.secret.key", "of the nodes");
    settings.put("milena.users.file", users.toString());
    settings.put("milena.http", "127.0.0.1:0");
    NODES.add(TestNode.start(directory.resolve("first"), settings));
    settings.put("milena.cluster.join", NODES.getFirst().bootstrap());
    NODES.add(TestNode.start(directory.resolve("second"), settings));
    root = admin("root");
    TestNode.createTopics(root, NODES, List.of(new NewTopic("events", Map.of(0, List.of(2)))));
    rootLogin = loginFile("root");
  }

  @AfterAll
  static void stop() {
    root.close();
    TestNode.closeAll(NODES);
    provider.close();
  }

  @ParameterizedTest
  @EnumSource
  void everyConnectionEndsWithItsCredential(Change change) throws Exception {
    String user = createUser(ResourceType.TOPIC, "events");
    try (Admin own = admin(user);
        HttpClient http = HttpClient.newHttpClient()) {
      DelegationToken token = own.createDelegationToken().delegationToken().get();
      TestNode.awaitSameMetadata(NODES);
      List<Session> revoked = new ArrayList<>();
      revoked.add(
          consumer(
              login(
                  SCRAM,
                  token.tokenInfo().tokenId(),
                  token.hmacAsBase64String(),
                  "tokenauth=true")));
      if (change != Change.EXPIRED_TOKEN) {
        revoked.add(consumer(login(SCRAM, user, PASSWORD, "")));
        revoked.add(consumer(login("PLAIN", user, PASSWORD, "")));
        byte[] basic = Utils.utf8(user + ":" + PASSWORD);
        revoked.addAll(httpConnections(http, "Basic " + Base64.getEncoder().encodeToString(basic)));
      }

      switch (change) {
        case NEW_PASSWORD -> NODES.getFirst().setPassword(user, "another");
        case DELETED_BY_COMMAND -> delete(0, user, rootLogin);
        case DELETED_OVER_HTTP -> assertThat(status("root", "DELETE", user)).isEqualTo(204);
        case EXPIRED_TOKEN ->
            own.expireDelegationToken(
                    token.hmac(), new ExpireDelegationTokenOptions().expiryTimePeriodMs(-1))
                .expiryTimestamp()
                .get();
      }

      for (Session session : revoked) {
        session.awaitEnd();
      }
      boolean isDeleted = change == Change.DELETED_BY_COMMAND || change == Change.DELETED_OVER_HTTP;
      assertThat(permissionsOf(user))
          .isEqualTo(
              isDeleted
                  ? List.of(AclPermissionType.DENY)
                  : List.of(AclPermissionType.DENY, AclPermissionType.ALLOW));
    }
  }

  @ParameterizedTest
  @EnumSource
  void everyConnectionEndsWithItsLoginAtTheProvider(Ending ending) throws Exception {
    try (HttpClients first = new HttpClients(NODES.getFirst().http());
        HttpClient http = HttpClient.newHttpClient()) {
      SignOnClient console = new SignOnClient(first, provider);
      Map<String, Object> claims = MockProvider.user("ana", "operators");
      List<Session> revoked = new ArrayList<>();
      if (ending == Ending.EXPIRY) {
        // This loads the classes and the keys, which would use up the time of a short token.
        console.logIn(200, claims);
        claims.put("exp", Instant.now().getEpochSecond() + TOKEN_SECONDS);
        String token = provider.accessToken(claims);
        revoked.addAll(httpConnections(http, "Bearer " + token));
        revoked.add(consumer(MockProvider.kafkaLogin(token)));
      }
      JsonNode session = console.logIn(200, claims);
      revoked.addAll(httpConnections(http, SignOnClient.authorization(session)));

      if (ending == Ending.SIGN_OUT) {
        console.logOut(session);
      }

      for (Session each : revoked) {
        each.awaitEnd();
      }
    }
  }

  @Test
  void aDeletedAdministratorCannotUseItsOpenConnections() throws Exception {
    String user = createUser(ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    try (Admin own = admin(user);
        HttpClients http = new HttpClients(NODES.getLast().http())) {
      HttpRequest.Builder recreate = userRequest(http, user, "PUT", user + "-again");
      assertThat(http.bytes(recreate).statusCode()).isEqualTo(204);
      own.describeAcls(AclBindingFilter.ANY).values().get();

      // The user keeps its ACLs, so only the credential can reject it.
      NODES.getFirst().setPassword(user, "another");
      TestNode.awaitSameMetadata(NODES);

      assertThat(http.bytes(recreate).statusCode()).isEqualTo(401);
      assertThatThrownBy(() -> own.describeAcls(AclBindingFilter.ANY).values().get())
          .hasCauseInstanceOf(SaslAuthenticationException.class);
    }
  }

  @Test
  void anAdministratorCannotDeleteItself() throws Exception {
    String user = createUser(ResourceType.CLUSTER, Resource.CLUSTER_NAME);

    assertThat(delete(ExitCode.FAILURE, user, loginFile(user)))
        .contains("cannot delete themselves");
    assertThat(status(user, "DELETE", user)).isBetween(400, 499);

    assertThat(root.describeUserScramCredentials().users().get()).contains(user);
    assertThat(permissionsOf(user)).contains(AclPermissionType.ALLOW);
  }

  @Test
  void creatingAUserOverHttpNeverReplacesAPassword() throws Exception {
    String user = createUser(ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    try (HttpClients http = new HttpClients(NODES.getFirst().http())) {
      assertThat(
              http.bytes(userRequest(http, "root", "PUT", user).header("If-None-Match", "*"))
                  .statusCode())
          .isEqualTo(412);
      assertThat(
              http.bytes(userRequest(http, user, "PUT", "new").header("If-None-Match", "*"))
                  .statusCode())
          .isEqualTo(204);
    }
  }

  /** Creates a user who may do everything with one resource, and has an unrelated DENY rule. */
  private static String createUser(ResourceType type, String name) throws Exception {
    String user = "user-" + USERS.incrementAndGet();
    NODES.getFirst().setPassword(user, PASSWORD);
    root.createAcls(
            List.of(
                acl(user, type, name, AclPermissionType.ALLOW),
                acl(user, ResourceType.TOPIC, "salaries", AclPermissionType.DENY)))
        .all()
        .get();
    TestNode.awaitSameMetadata(NODES);
    return user;
  }

  private static AclBinding acl(
      String user, ResourceType type, String name, AclPermissionType permission) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", AclOperation.ALL, permission));
  }

  private static List<AclPermissionType> permissionsOf(String user) throws Exception {
    TestNode.awaitSameMetadata(NODES);
    return root.describeAcls(AclBindingFilter.ANY).values().get().stream()
        .map(AclBinding::entry)
        .filter(entry -> entry.principal().equals("User:" + user))
        .map(AccessControlEntry::permissionType)
        .sorted()
        .toList();
  }

  /** Returns a consumer that is connected to the second node. */
  private static Session consumer(Map<String, Object> login) {
    login.put("bootstrap.servers", NODES.getLast().bootstrap());
    var consumer =
        new KafkaConsumer<>(login, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.assign(List.of(PARTITION));
    assertThat(consumer.position(PARTITION)).isZero();
    return () -> {
      // The client authenticates again only after the node has closed its connection.
      Await.until(
          () ->
              catchThrowable(() -> consumer.poll(Duration.ofMillis(500)))
                  instanceof SaslAuthenticationException,
          "the consumer is disconnected");
      Utils.closeQuietly(consumer, "a consumer without a credential");
    };
  }

  /** Returns each kind of lasting HTTP connection to the second node. */
  private static List<Session> httpConnections(HttpClient http, String authorization)
      throws Exception {
    return List.of(
        stream(http, authorization, "/stream?topics=events"),
        stream(http, authorization, "/live/topics"),
        producerSocket(http, authorization));
  }

  private static Session producerSocket(HttpClient http, String authorization) throws Exception {
    WebSocket socket =
        http.newWebSocketBuilder()
            .header("Authorization", authorization)
            .buildAsync(
                URI.create(NODES.getLast().http().replace("http", "ws") + "/produce?topic=events"),
                new WebSocket.Listener() {})
            .get();
    assertThat(socket.isInputClosed()).isFalse();
    return () -> Await.until(socket::isInputClosed, "the WebSocket is closed");
  }

  private static Session stream(HttpClient http, String authorization, String path)
      throws Exception {
    HttpResponse<InputStream> response =
        http.send(
            HttpRequest.newBuilder(URI.create(NODES.getLast().http() + path))
                .header("Authorization", authorization)
                .build(),
            HttpResponse.BodyHandlers.ofInputStream());
    assertThat(response.statusCode()).isEqualTo(200);
    CompletableFuture<Void> ended = new CompletableFuture<>();
    Thread.startVirtualThread(() -> {
      try (InputStream body = response.body()) {
        body.transferTo(OutputStream.nullOutputStream());
      } catch (IOException _) {
        // The node closes the connection in the middle of the response.
      }
      ended.complete(null);
    });
    assertThat(ended).isNotDone();
    return () -> Await.until(ended::isDone, path + " ends");
  }

  private static String delete(int exitCode, String user, Path login) {
    return Commands.run(
        exitCode,
        "users delete %s --yes --bootstrap %s --command-config %s"
            .formatted(user, NODES.getFirst().bootstrap(), login)
            .split(" "));
  }

  private static int status(String caller, String method, String user) throws Exception {
    try (HttpClients http = new HttpClients(NODES.getFirst().http())) {
      return http.bytes(userRequest(http, caller, method, user)).statusCode();
    }
  }

  private static HttpRequest.Builder userRequest(
      HttpClients http, String caller, String method, String user) {
    return HttpClients.as(caller, PASSWORD, http.request("/users/" + user))
        .header("Content-Type", "application/json")
        .method(method, HttpRequest.BodyPublishers.ofString("{\"password\": \"chosen\"}"));
  }

  private static Admin admin(String user) {
    Map<String, Object> settings = login(SCRAM, user, PASSWORD, "");
    settings.put("bootstrap.servers", NODES.getFirst().bootstrap());
    return Admin.create(settings);
  }

  private static Path loginFile(String user) throws IOException {
    return Files.write(
        directory.resolve(user + ".properties"),
        login(SCRAM, user, PASSWORD, "").entrySet().stream().map(Object::toString).toList());
  }

  private static Map<String, Object> login(
      String mechanism, String user, String password, String options) {
    Class<?> module = mechanism.equals(SCRAM) ? ScramLoginModule.class : PlainLoginModule.class;
    return new HashMap<>(
        Map.of(
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            mechanism,
            "sasl.jaas.config",
            "%s required username=\"%s\" password=\"%s\" %s;"
                .formatted(module.getName(), user, password, options)));
  }
}
