package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.LogCapture;
import io.milena.common.Clock;
import io.milena.network.sasl.Credentials;
import io.milena.network.sasl.SaslConfig;
import io.milena.node.TestNode;
import io.milena.security.ServerPlugins;
import io.milena.security.TokenProvider;
import io.milena.security.oidc.OidcSettings;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP port of a node whose Kafka listener requires authentication. */
@Timeout(120)
class HttpAuthenticationTest {

  private static final String BROKERS = "/brokers";
  private static final String NAMED = "https://console.example";

  @TempDir static Path directory;
  private static TestNode node;
  private static HttpClients http;
  private static TokenProvider provider;

  @BeforeAll
  static void start() throws Exception {
    provider = new TokenProvider();
    node =
        TestNode.start(
            directory.resolve("node"),
            Map.of(
                "listeners",
                "SASL_PLAINTEXT://127.0.0.1:0",
                "security.inter.broker.protocol",
                "SASL_PLAINTEXT",
                "sasl.enabled.mechanisms",
                "SCRAM-SHA-512,OAUTHBEARER",
                "sasl.oauthbearer.jwks.endpoint.url",
                provider.publish(directory),
                "sasl.oauthbearer.expected.audience",
                "milena",
                "sasl.oauthbearer.expected.issuer",
                TokenProvider.ISSUER,
                "connections.max.reauth.ms",
                "2000",
                "milena.http-port.cors-origins",
                NAMED + ",*",
                "milena.http",
                "127.0.0.1:0"));
    http = new HttpClients(node.http());
    node.setPassword("ana", "sécret");
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.client().send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static HttpResponse<String> send(String authorization) throws Exception {
    return send(http.request(BROKERS).header("Authorization", authorization));
  }

  @Test
  void servesOnlyHealthLoginAndConsoleFilesWithoutAuthentication() throws Exception {
    List<String> open =
        List.of(
            "GET /",
            "GET /login",
            "GET /health",
            "GET /health/live",
            "GET /health/ready",
            "GET /health/safe-to-stop",
            "GET /openapi.json");
    for (String each : node.node().httpEndpoints()) {
      String[] parts = each.split(" ");
      HttpResponse<String> response =
          send(
              http.request(parts[1].replaceAll("[{}]", ""))
                  .method(parts[0], HttpRequest.BodyPublishers.noBody()));
      if (each.startsWith("GET /console") || each.startsWith("POST /login/")) {
        assertThat(response.statusCode()).as(each).isIn(302, 404);
      } else {
        assertThat(response.statusCode()).as(each).isEqualTo(open.contains(each) ? 200 : 401);
      }
    }
    HttpResponse<String> rejected = send(http.request(BROKERS));
    assertThat(rejected.headers().allValues("WWW-Authenticate"))
        .containsExactly("Basic realm=\"milena\", charset=\"UTF-8\"", "Bearer realm=\"milena\"");
    assertThat(rejected.body()).contains("\"error_code\":40101", "authenticate");
  }

  @Test
  void usesSamePasswordsAsKafkaListeners() throws Exception {
    assertThat(send(HttpClients.as("ana", "sécret", http.request(BROKERS))).statusCode())
        .isEqualTo(200);
    assertThat(send(HttpClients.as("ana", "secret", http.request(BROKERS))).statusCode())
        .isEqualTo(401);
    assertThat(send(HttpClients.as("bob", "sécret", http.request(BROKERS))).statusCode())
        .isEqualTo(401);
    // Reuse a connection that has just sent a correct password.
    assertThat(send(HttpClients.as("ana", "sécret", http.request(BROKERS))).statusCode())
        .isEqualTo(200);
    assertThat(send(http.request(BROKERS)).statusCode()).isEqualTo(401);
    for (String odd : List.of("Basic", "Basic ?", "Basic YW5h", "Negotiate abc", "x", "Bearer")) {
      assertThat(send(odd).statusCode()).as(odd).isEqualTo(401);
    }
  }

  @Test
  void aTokenHasToBeSignedForThisCluster() throws Exception {
    TokenProvider foreign = new TokenProvider();
    assertThat(send("Bearer " + provider.token("milena", 10)).statusCode()).isEqualTo(200);
    assertThat(send("Bearer " + provider.token("others", 10)).statusCode()).isEqualTo(401);
    assertThat(send("Bearer " + provider.token("milena", -10)).statusCode()).isEqualTo(401);
    assertThat(send("Bearer " + foreign.token("milena", 10)).statusCode()).isEqualTo(401);
  }

  @Test
  void logsRejectedUserButNoSecret() throws Exception {
    try (LogCapture lines = LogCapture.ofListeners()) {
      String token = provider.token("others", 10);
      String password = Base64.getEncoder().encodeToString("ana:hunter2".getBytes());
      String responses = send("Bearer " + token).body() + send("Basic " + password).body();
      String logged = lines.messages().toString();
      assertThat(logged)
          .contains("127.0.0.1", "'ana' failed to authenticate", "the password is wrong");
      assertThat(logged + responses).doesNotContain(token, password, "hunter2");
    }
  }

  @Test
  void metricsCountFailedAuthentications() throws Exception {
    double before = failedAuthentications();

    assertThat(send(HttpClients.as("ana", "wrong", http.request(BROKERS))).statusCode())
        .isEqualTo(401);

    assertThat(failedAuthentications()).isGreaterThan(before);
  }

  private static double failedAuthentications() throws Exception {
    String series = "milena_failed_authentications_total{listener=\"HTTP\"} ";
    return send(HttpClients.as("ana", "sécret", http.request("/metrics")))
        .body()
        .lines()
        .filter(line -> line.startsWith(series))
        .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
        .sum();
  }

  @Test
  void aStreamEndsWithItsSession() throws Exception {
    // On a connection of its own, whose session has only just begun.
    try (HttpClients own = new HttpClients(node.http())) {
      HttpResponse<InputStream> stream =
          own.open(HttpClients.as("ana", "sécret", http.request("/stream?topics=any*")));

      assertThat(stream.statusCode()).isEqualTo(200);
      assertThatThrownBy(stream.body()::readAllBytes).isInstanceOf(IOException.class);
    }
  }

  @Test
  void cookieDoesNotAuthenticate() throws Exception {
    HttpResponse<String> response = send(HttpClients.as("ana", "sécret", http.request(BROKERS)));
    assertThat(response.headers().firstValue("Set-Cookie")).isEmpty();
    String credentials = Base64.getEncoder().encodeToString("ana:sécret".getBytes());
    HttpRequest.Builder request = http.request(BROKERS);
    request.header("Cookie", "Authorization=Basic " + credentials + "; session=ana");
    assertThat(send(request).statusCode()).isEqualTo(401);
  }

  /** A browser adds cached credentials to the requests of any page. */
  @Test
  void onlyConfiguredOriginsMayUseCredentials() throws Exception {
    HttpResponse<String> named = from(NAMED);
    assertThat(named.statusCode()).isEqualTo(200);
    assertThat(named.headers().firstValue("Access-Control-Allow-Origin")).contains(NAMED);
    assertThat(named.headers().firstValue("Access-Control-Allow-Credentials")).contains("true");
    HttpResponse<String> any = from("https://other.example");
    assertThat(any.statusCode()).isEqualTo(403);
    assertThat(any.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
    HttpRequest.Builder image = HttpClients.as("ana", "sécret", http.request(BROKERS));
    image.header("Sec-Fetch-Site", "cross-site").header("Sec-Fetch-Dest", "image");
    assertThat(send(image).statusCode()).isEqualTo(403);

    assertThat(preflight(NAMED).headers().firstValue("Access-Control-Allow-Headers").orElseThrow())
        .contains("Authorization");
    HttpResponse<String> wildcard = preflight("https://other.example");
    assertThat(wildcard.headers().firstValue("Access-Control-Allow-Origin")).contains("*");
    assertThat(wildcard.headers().firstValue("Access-Control-Allow-Credentials")).isEmpty();
    assertThat(wildcard.headers().firstValue("Access-Control-Allow-Headers").orElseThrow())
        .doesNotContain("Authorization");
  }

  private static HttpResponse<String> from(String origin) throws Exception {
    return send(HttpClients.as("ana", "sécret", http.request(BROKERS)).header("Origin", origin));
  }

  private static HttpResponse<String> preflight(String origin) throws Exception {
    return send(
        http.request(BROKERS)
            .method("OPTIONS", HttpRequest.BodyPublishers.noBody())
            .header("Origin", origin)
            .header("Access-Control-Request-Method", "GET")
            .header("Access-Control-Request-Headers", "authorization"));
  }

  @Test
  void unauthenticatedListenerDoesNotEnableUnsignedTokens() {
    Map<String, String> settings = Map.of("sasl.enabled.mechanisms", "OAUTHBEARER");
    assertThat(
            SaslConfig.ofRequests(
                    "MTLS",
                    false,
                    settings,
                    OidcSettings.NONE,
                    Credentials.NONE,
                    ServerPlugins.on(""),
                    null,
                    Clock.system())
                .takesTokens())
        .isFalse();
  }
}
