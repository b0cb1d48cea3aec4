package io.milena.http;

import static io.milena.http.SignOnClient.authorization;
import static io.milena.security.MockProvider.user;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.fasterxml.jackson.databind.JsonNode;
import io.milena.LogCapture;
import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.security.MockProvider;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.UnsupportedByAuthenticationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Tests logins and group ACLs in a cluster of two nodes, whose topics are on the second. */
@Timeout(120)
class SingleSignOnTest {

  private static final String ROOT =
      "Basic " + Base64.getEncoder().encodeToString("root:secret".getBytes(UTF_8));
  private static final String ROOT_JAAS =
      ScramLoginModule.class.getName() + " required username=\"root\" password=\"secret\";";
  private static final List<TestNode> NODES = new ArrayList<>();

  @TempDir static Path directory;
  private static MockProvider provider;
  private static SignOnClient first;
  private static SignOnClient second;
  private static Map<String, Object> rootLogin;

  @BeforeAll
  static void startDuringAnOutage() throws Exception {
    provider = new MockProvider();
    provider.setDown(true);
    Map<String, String> settings = new HashMap<>(provider.settings());
    settings.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0");
    settings.put("security.inter.broker.protocol", "SASL_PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "SCRAM-SHA-512,OAUTHBEARER");
    settings.put("listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config", ROOT_JAAS);
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:root;Group:operators");
    settings.put("delegation.token.secret.key", "of the nodes");
    settings.put("connection.failed.authentication.delay.ms", "0");
    settings.put(
        "milena.users.file",
        Files.writeString(directory.resolve("users"), "root=secret").toString());
    settings.put("milena.http", "127.0.0.1:0");
    NODES.add(TestNode.start(directory.resolve("first"), settings));
    settings.put("milena.cluster.join", NODES.getFirst().bootstrap());
    NODES.add(TestNode.start(directory.resolve("second"), settings));
    first = new SignOnClient(new HttpClients(NODES.getFirst().http()), provider);
    second = new SignOnClient(new HttpClients(NODES.getLast().http()), provider);
    provider.setDown(false);
    String bearer = "Bearer " + provider.accessToken(user("ana"));
    Await.until(() -> get(first, "/session", bearer).statusCode() == 200, "tokens are accepted");

    rootLogin =
        Map.of(
            "security.protocol", "SASL_PLAINTEXT",
            "sasl.mechanism", "SCRAM-SHA-512",
            "sasl.jaas.config", ROOT_JAAS);
    try (Admin root = admin(rootLogin)) {
      TestNode.createTopics(
          root,
          NODES,
          Stream.of("orders", "salaries")
              .map(name -> new NewTopic(name, Map.of(0, List.of(2))))
              .toList());
    }
    run(rootLogin, "acls add --principal Group:analysts --operation Read --topic *");
    run(rootLogin, "acls add --principal Group:interns --operation All --topic salaries --deny");
    TestNode.awaitSameMetadata(NODES);
  }

  @AfterEach
  void repairProvider() {
    provider.setDown(false);
    provider.alterIdTokens(token -> token);
  }

  @AfterAll
  static void stop() {
    first.http().close();
    second.http().close();
    TestNode.closeAll(NODES);
    provider.close();
  }

  @Test
  void aLoginBeginsAtOneNodeAndEndsAtAnother() throws Exception {
    JsonNode begun = first.begin();
    String url = begun.get("url").asText();
    assertThat(url)
        .startsWith(provider.issuer() + "/authorize?")
        .contains("code_challenge_method=S256", URLEncoder.encode(SignOnClient.CONSOLE, UTF_8));

    Logger audit = (Logger) LoggerFactory.getLogger("milena.audit");
    audit.setLevel(Level.INFO);
    try (LogCapture log = LogCapture.ofAll()) {
      JsonNode session = second.complete(200, begun, provider.logIn(url, user("ana", "b", "a")));

      assertThat(get(first, "/session", authorization(session)).body())
          .contains("\"user\":\"oidc:ana\"", "\"groups\":[\"a\",\"b\"]");
      assertThat(log.messages())
          .contains("User:oidc:ana at 127.0.0.1 logged in to the console, in the groups: a, b");
    } finally {
      audit.setLevel(null);
    }
  }

  @Test
  void aUserOfTheProviderIsNotTheLocalUserOfThatName() throws Exception {
    assertThat(get(first, "/users", ROOT).statusCode()).isEqualTo(200);
    for (String authorization : credentialsOf(user("root"))) {
      assertThat(get(first, "/users", authorization).statusCode()).isEqualTo(403);
    }
    assertThat(run(kafkaLogin(user("root")), "users whoami")).contains("User:oidc:root");
  }

  /** The first node forwards each read to the second. */
  @ParameterizedTest
  @CsvSource({
    "analysts, orders, true",
    "analysts, salaries, true",
    "analysts interns, orders, true",
    "analysts interns, salaries, false",
    "Analysts, orders, false",
    "operators interns, salaries, true"
  })
  void groupAclsApplyToSessionsAndTokens(String groups, String topic, boolean isAllowed)
      throws Exception {
    Map<String, Object> claims = user("ana", groups.split(" "));
    for (String authorization : credentialsOf(claims)) {
      HttpResponse<String> response = get(first, "/records?topic=" + topic, authorization);
      assertThat(response.statusCode()).as(response.body()).isEqualTo(isAllowed ? 200 : 403);
      assertThat(response.body().contains("\"unavailable_partitions\":[]")).isEqualTo(isAllowed);
    }
    try (Admin admin = admin(kafkaLogin(claims))) {
      assertThat(admin.listTopics().names().get().contains(topic)).isEqualTo(isAllowed);
    }
    String query = "&member_of=" + groups.replace(" ", "&member_of=");
    assertThat(explain("oidc:ana" + query, topic)).isEqualTo(isAllowed);
  }

  @Test
  void aPermissionCanBeCheckedForAPrincipalInAnyForm() throws Exception {
    assertThat(List.of("root", "User:root", "Group:analysts"))
        .allMatch(principal -> explain(principal, "orders"));
    assertThat(explain("User:Group:analysts", "orders")).isFalse();
    assertThat(
            run(
                rootLogin,
                "acls explain -u oidc:ana --member-of interns --operation Read --topic salaries"))
        .contains("denied", "acls remove --principal Group:interns");
  }

  @Test
  void theCommandLineShowsTheGroups() throws Exception {
    assertThat(run(kafkaLogin(user("ana", "interns", "analysts")), "users whoami"))
        .containsPattern("User:oidc:ana +analysts,interns");
  }

  @Test
  void aUserOfTheProviderOwnsNoDelegationToken() {
    try (Admin own = admin(kafkaLogin(user("ana", "interns")));
        Admin root = admin(rootLogin)) {
      var forAna = new CreateDelegationTokenOptions().owner(new KafkaPrincipal("User", "oidc:ana"));
      for (var refused : List.of(own.createDelegationToken(), root.createDelegationToken(forAna))) {
        assertThatThrownBy(refused.delegationToken()::get)
            .hasCauseInstanceOf(UnsupportedByAuthenticationException.class);
      }
    }
  }

  @Test
  void aDelegationTokenOfAnOwnerWithoutAPasswordEscapesNoDeny() throws Exception {
    run(rootLogin, "acls add --user carl --operation Read --topic *");
    Map<String, Object> login = new HashMap<>(rootLogin);
    try (Admin root = admin(rootLogin)) {
      var forCarl = new CreateDelegationTokenOptions().owner(new KafkaPrincipal("User", "carl"));
      var token = root.createDelegationToken(forCarl).delegationToken().get();
      login.put(
          "sasl.jaas.config",
          "%s required username=\"%s\" password=\"%s\" tokenauth=true;"
              .formatted(
                  ScramLoginModule.class.getName(),
                  token.tokenInfo().tokenId(),
                  token.hmacAsBase64String()));
    }
    TestNode.awaitSameMetadata(NODES);

    try (Admin carl = admin(login)) {
      assertThat(carl.listTopics().names().get()).containsExactly("orders");
    }
  }

  @Test
  void aUserOfTheProviderHasItsOwnQuota() throws Exception {
    try (Admin root = admin(rootLogin)) {
      root.alterClientQuotas(
              Stream.of("oidc:dora", "emil")
                  .map(name ->
                      new ClientQuotaAlteration(
                          new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, name)),
                          List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 1.0))))
                  .toList())
          .all()
          .get();
    }
    TestNode.awaitSameMetadata(NODES);

    for (String name : List.of("dora", "emil")) {
      assertThat(credentialsOf(user(name, "analysts")))
          .map(authorization -> get(first, "/records?topic=orders", authorization).statusCode())
          .containsExactly(200, name.equals("dora") ? 429 : 200);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "iss, https://other.example, issuer",
    "aud, other, audience",
    "nonce, other, nonce",
    "sub, ' ', no claim 'sub'"
  })
  void anIdTokenWithAWrongClaimIsRejected(String claim, String value, String reason)
      throws Exception {
    Map<String, Object> claims = user("ana");
    claims.put(claim, value);
    assertThat(message(first.logIn(403, claims))).contains(reason);
  }

  @Test
  void anIdTokenMustBeSignedAndCurrent() throws Exception {
    Map<String, Object> expired = user("ana");
    expired.put("exp", Instant.now().getEpochSecond() - 1);
    assertThat(message(first.logIn(403, expired))).contains("expired", "clock");

    String other = provider.accessToken(user("ana"));
    provider.alterIdTokens(token ->
        token.substring(0, token.lastIndexOf('.')) + other.substring(other.lastIndexOf('.')));
    assertThat(message(first.logIn(403, user("ana")))).contains("Invalid signature");

    String none =
        Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString("{\"alg\":\"none\"}".getBytes(UTF_8));
    provider.alterIdTokens(token -> none + "." + token.split("\\.")[1] + ".");
    assertThat(message(first.logIn(403, user("ana")))).contains("Signed ID token expected");
  }

  @Test
  void aResponseCompletesOnlyItsOwnLoginAndOnlyOnce() throws Exception {
    JsonNode own = first.begin();
    JsonNode other = first.begin();
    String query = provider.logIn(own.get("url").asText(), user("ana"));
    String stolenCode = provider.logIn(other.get("url").asText(), user("eve")).split("&")[0];

    assertThat(message(first.complete(403, other, query))).contains("does not belong");
    assertThat(message(first.complete(403, own, query + "&iss=https://other.example")))
        .contains("does not belong");
    assertThat(message(first.complete(403, own, stolenCode + "&" + query.split("&")[1])))
        .contains("invalid_grant");
    first.complete(200, own, query);
    assertThat(message(first.complete(403, own, query))).contains("invalid_grant", "log in again");
  }

  @Test
  void theProvidersRefusalIsShownWithARemedy() throws Exception {
    JsonNode begun = first.begin();
    String state = provider.logIn(begun.get("url").asText(), user("ana")).split("&")[1];

    assertThat(
            message(
                first.complete(
                    403, begun, "error=access_denied&error_description=Not+assigned&" + state)))
        .contains("access_denied: Not assigned", "request access");
  }

  @Test
  void malformedInputIsRejected() throws Exception {
    JsonNode begun = first.begin();
    JsonNode session = first.logIn(200, user("ana"));
    for (String text : List.of("", "%", "a.b.c.d.e", "bnVsbA....", "javascript:alert(1)")) {
      first.step(400, "begin", Map.of("redirect_uri", text));
      first.step(403, "complete", Map.of("pending", text, "query", text));
      first.step(403, "renew", Map.of("renewal", text));
      first.complete(403, begun, text);
      assertThat(get(first, "/session", "Session " + text).statusCode()).isEqualTo(401);
    }
    for (JsonNode ofOtherPurpose : List.of(begun.get("pending"), session.get("renewal"))) {
      assertThat(get(first, "/session", "Session " + ofOtherPurpose.asText()).statusCode())
          .isEqualTo(401);
    }
  }

  @Test
  void aTokenFitsIntoAHeaderOrIsRejectedAtTheLogin() throws Exception {
    JsonNode session = first.logIn(200, user("ana", randomGroups(150)));
    assertThat(get(first, "/session", authorization(session)).statusCode()).isEqualTo(200);

    assertThat(message(first.logIn(403, user("ana", randomGroups(400))))).contains("too large");
  }

  @Test
  void aRenewalBringsTheCurrentGroupsUntilTheProviderRefuses() throws Exception {
    Map<String, Object> claims = user("bob", "analysts");
    JsonNode session = first.logIn(200, claims);
    claims.put("groups", List.of("interns"));

    JsonNode renewed = second.renew(200, session);

    assertThat(get(first, "/session", authorization(renewed)).body()).contains("[\"interns\"]");
    provider.disable("bob");
    assertThat(message(second.renew(403, renewed))).contains("invalid_grant");
  }

  @Test
  void aSignOutEndsEveryCopyOfItsSessionOnly() throws Exception {
    JsonNode session = first.logIn(200, user("ana"));
    JsonNode renewed = first.renew(200, session);
    JsonNode other = first.logIn(200, user("ana"));

    String url = first.logOut(session).get("url").asText();
    TestNode.awaitSameMetadata(NODES);

    assertThat(url).startsWith(provider.issuer() + "/logout?");
    assertThat(get(second, "/session", authorization(renewed)).statusCode()).isEqualTo(401);
    assertThat(message(second.renew(403, renewed))).contains("the session has ended");
    assertThat(get(second, "/session", authorization(other)).statusCode()).isEqualTo(200);
    String idToken = url.replaceAll(".*id_token_hint=([^&]+).*", "$1");
    assertThat(get(second, "/session", "Bearer " + idToken).statusCode()).isEqualTo(401);
    try (Admin root = admin(rootLogin)) {
      assertThat(root.describeDelegationToken().delegationTokens().get())
          .noneMatch(token -> token.tokenInfo().owner().getName().equals("oidc:ana"));
    }
  }

  @Test
  void anOutageStopsOnlyNewLoginsAtTheProvider() throws Exception {
    JsonNode session = first.logIn(200, user("ana"));
    String bearer = "Bearer " + provider.accessToken(user("ana"));
    assertThat(get(first, "/session", bearer).statusCode()).isEqualTo(200);

    provider.setDown(true);

    assertThat(message(first.step(503, "begin", Map.of("redirect_uri", SignOnClient.CONSOLE))))
        .contains(provider.issuer(), "503", "use a password");
    first.renew(503, session);
    for (String authorization : List.of(ROOT, authorization(session), bearer)) {
      assertThat(get(first, "/session", authorization).statusCode()).isEqualTo(200);
    }
    assertThat(first.logOut(session).get("url").isNull()).isTrue();
    assertThat(get(first, "/session", authorization(session)).statusCode()).isEqualTo(401);
  }

  private static String[] randomGroups(int count) {
    return Stream.generate(UUID::randomUUID)
        .limit(count)
        .map(UUID::toString)
        .toArray(String[]::new);
  }

  private static List<String> credentialsOf(Map<String, Object> claims) throws Exception {
    return List.of(
        authorization(first.logIn(200, claims)), "Bearer " + provider.accessToken(claims));
  }

  private static boolean explain(String user, String topic) {
    String path =
        "/acls/explain?operation=Read&resource=topic&name=%s&user=%s".formatted(topic, user);
    return get(first, path, ROOT).body().contains("\"allowed\":true");
  }

  private static String message(JsonNode failure) {
    return failure.get("message").asText();
  }

  private static HttpResponse<String> get(SignOnClient at, String path, String authorization) {
    return at.http()
        .client()
        .sendAsync(
            at.http().request(path).header("Authorization", authorization).build(),
            HttpResponse.BodyHandlers.ofString())
        .join();
  }

  private static Map<String, Object> kafkaLogin(Map<String, Object> claims) {
    return MockProvider.kafkaLogin(provider.accessToken(claims));
  }

  private static Admin admin(Map<String, Object> login) {
    Map<String, Object> settings = new HashMap<>(login);
    settings.put("bootstrap.servers", NODES.getFirst().bootstrap());
    return Admin.create(settings);
  }

  private static String run(Map<String, Object> login, String command) throws Exception {
    Path file =
        Files.write(
            Files.createTempFile(directory, "client", ".properties"),
            login.entrySet().stream().map(Object::toString).toList());
    return Commands.run(
        0,
        "%s --bootstrap %s --command-config %s"
            .formatted(command, NODES.getFirst().bootstrap(), file)
            .split(" "));
  }
}
