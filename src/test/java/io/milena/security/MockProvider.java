package io.milena.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.oauth2.sdk.pkce.CodeChallenge;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.oauth2.sdk.util.URLUtils;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.milena.http.Responses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;

/** An OpenID Connect provider on the loopback interface, which checks the client and PKCE. */
public final class MockProvider implements AutoCloseable {

  public static final String CLIENT = "console";
  public static final String SECRET = "the-clients-secret";
  public static final String AUDIENCE = "milena";

  private record Grant(Map<String, String> request, Map<String, Object> claims) {}

  private final HttpServer server;
  private final Map<String, Grant> codes = new ConcurrentHashMap<>();
  private final Map<String, Map<String, Object>> refreshTokens = new ConcurrentHashMap<>();
  private volatile ECKey key = newKey();
  private volatile boolean isDown;
  private volatile UnaryOperator<String> idTokens = token -> token;

  public MockProvider() throws IOException {
    server =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::serve);
    server.start();
  }

  public String issuer() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Returns the settings of a node that trusts this provider. */
  public Map<String, String> settings() {
    return Map.of(
        "milena.oidc.issuer", issuer(),
        "milena.oidc.client-id", CLIENT,
        "milena.oidc.client-secret", SECRET,
        "sasl.oauthbearer.expected.audience", AUDIENCE);
  }

  /** Makes every request fail, or ends that. */
  public void setDown(boolean isDown) {
    this.isDown = isDown;
  }

  /** Signs with a new key from now on, and withdraws the old one. */
  public void rotateKey() {
    key = newKey();
  }

  /** Changes the ID tokens after they have been signed. */
  public void alterIdTokens(UnaryOperator<String> change) {
    idTokens = change;
  }

  /** Returns the claims of a user. */
  public static Map<String, Object> user(String name, String... groups) {
    return new HashMap<>(Map.of("sub", name, "groups", List.of(groups)));
  }

  /** Plays a user at the login page, and returns the query string of the redirect. */
  public String logIn(String url, Map<String, Object> claims) {
    Map<String, String> request = parameters(URI.create(url).getRawQuery());
    String code = UUID.randomUUID().toString();
    codes.put(code, new Grant(request, claims));
    return "code=%s&state=%s".formatted(code, request.get("state"));
  }

  /** Rejects the renewals of a user. */
  public void disable(String name) {
    refreshTokens.values().removeIf(claims -> claims.get("sub").equals(name));
  }

  /** Returns an access token, which is valid for ten minutes unless the claims have an expiry. */
  public String accessToken(Map<String, Object> claims) {
    return sign(Map.of("aud", AUDIENCE), claims);
  }

  /** Returns the settings with which a Kafka client presents a token. */
  public static Map<String, Object> kafkaLogin(String token) {
    return new HashMap<>(
        Map.of(
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "OAUTHBEARER",
            "sasl.login.callback.handler.class",
            GivenToken.class.getName(),
            "sasl.jaas.config",
            "%s required token=\"%s\";".formatted(OAuthBearerLoginModule.class.getName(), token)));
  }

  /** Presents the token in the JAAS configuration, even after it has expired. */
  public static final class GivenToken implements AuthenticateCallbackHandler {
    private String token;

    @Override
    public void configure(
        Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaas) {
      token = (String) jaas.getFirst().getOptions().get("token");
    }

    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
      if (!(callbacks[0] instanceof OAuthBearerTokenCallback request)) {
        throw new UnsupportedCallbackException(callbacks[0]);
      }
      long lifetimeMs = Instant.now().plusSeconds(3_600).toEpochMilli();
      request.token(new BasicOAuthBearerToken(token, Set.of(), lifetimeMs, "client", null));
    }

    @Override
    public void close() {}
  }

  private String sign(Map<String, Object> defaults, Map<String, Object> claims) {
    long now = Instant.now().getEpochSecond();
    Map<String, Object> all = new HashMap<>(Map.of("iss", issuer(), "iat", now, "exp", now + 600));
    all.putAll(defaults);
    all.putAll(claims);
    ECKey current = key;
    JWSObject token =
        new JWSObject(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(current.getKeyID()).build(),
            new Payload(all));
    try {
      token.sign(new ECDSASigner(current));
    } catch (JOSEException impossible) {
      throw new AssertionError(impossible);
    }
    return token.serialize();
  }

  private static ECKey newKey() {
    try {
      return new ECKeyGenerator(Curve.P_256)
          .keyUse(KeyUse.SIGNATURE)
          .keyIDFromThumbprint(true)
          .generate();
    } catch (JOSEException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private void serve(HttpExchange exchange) throws IOException {
    Map<String, ?> body =
        switch (exchange.getRequestURI().getPath()) {
          case "/.well-known/openid-configuration" ->
              Map.of(
                  "issuer", issuer(),
                  "authorization_endpoint", issuer() + "/authorize",
                  "token_endpoint", issuer() + "/token",
                  "end_session_endpoint", issuer() + "/logout",
                  "jwks_uri", issuer() + "/keys",
                  "subject_types_supported", List.of("public"));
          case "/keys" -> new JWKSet(key).toJSONObject();
          case "/token" -> tokens(exchange);
          default -> Map.of("error", "not_found");
        };
    byte[] json = Responses.JSON.writeValueAsBytes(body);
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    exchange.sendResponseHeaders(isDown ? 503 : body.containsKey("error") ? 400 : 200, json.length);
    try (var out = exchange.getResponseBody()) {
      out.write(json);
    }
  }

  private Map<String, ?> tokens(HttpExchange exchange) throws IOException {
    String basic = exchange.getRequestHeaders().getFirst("Authorization");
    String client = new String(Base64.getDecoder().decode(basic.split(" ")[1]), UTF_8);
    if (!client.equals(CLIENT + ":" + SECRET)) {
      return Map.of("error", "invalid_client", "error_description", "unknown " + client);
    }
    Map<String, String> form =
        parameters(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    if (form.containsKey("refresh_token")) {
      Map<String, Object> claims = refreshTokens.get(form.get("refresh_token"));
      return claims == null ? Map.of("error", "invalid_grant") : issue(Map.of(), claims);
    }
    Grant grant = codes.remove(form.get("code"));
    String challenge =
        CodeChallenge.compute(CodeChallengeMethod.S256, new CodeVerifier(form.get("code_verifier")))
            .getValue();
    return grant != null
            && challenge.equals(grant.request.get("code_challenge"))
            && form.get("redirect_uri").equals(grant.request.get("redirect_uri"))
        ? issue(Map.of("nonce", grant.request.get("nonce")), grant.claims)
        : Map.of("error", "invalid_grant");
  }

  private Map<String, ?> issue(Map<String, Object> nonce, Map<String, Object> claims) {
    Map<String, Object> defaults = new HashMap<>(nonce);
    defaults.put("aud", CLIENT);
    String refreshToken = UUID.randomUUID().toString();
    refreshTokens.put(refreshToken, claims);
    return Map.of(
        "token_type",
        "Bearer",
        "access_token",
        "unused",
        "refresh_token",
        refreshToken,
        "id_token",
        idTokens.apply(sign(defaults, claims)));
  }

  private static Map<String, String> parameters(String query) {
    Map<String, String> single = new HashMap<>();
    URLUtils.parseParameters(query).forEach((name, values) -> single.put(name, values.getFirst()));
    return single;
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
