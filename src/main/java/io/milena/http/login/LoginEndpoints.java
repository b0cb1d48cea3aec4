package io.milena.http.login;

import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.AuditLog;
import io.milena.common.Principals;
import io.milena.common.budget.SharedBudget;
import io.milena.common.notation.Excerpts;
import io.milena.http.Bodies;
import io.milena.http.Client;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.http.login.ConsoleSessions.Session;
import io.milena.security.UserWithGroups;
import io.milena.security.oidc.OidcException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /login}, through which the console obtains and ends {@link ConsoleSessions}. No
 * response redirects: the console navigates to the provider, which accepts only the return
 * addresses that are registered there.
 */
public final class LoginEndpoints {

  /** The requests that may wait for the provider. Anyone who reaches the port can send them. */
  private static final int REQUESTS_MAX = 64;

  private static final int REDIRECT_CHARACTERS_MAX = 2_000;

  @FunctionalInterface
  private interface Step {
    ObjectNode run(ConsoleSessions sessions, Exchange exchange, JsonNode body);
  }

  private final @Nullable ConsoleSessions sessions;
  private final Bodies bodies;
  private final SharedBudget requests = new SharedBudget(REQUESTS_MAX, "logins in progress");

  /**
   * @param sessions null if no provider is configured
   */
  public LoginEndpoints(@Nullable ConsoleSessions sessions, Bodies bodies) {
    this.sessions = sessions;
    this.bodies = bodies;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint(
            "GET",
            "/login",
            _ ->
                Responses.now(
                    Responses.json(
                        200, Responses.object().put("single_sign_on", sessions != null)))),
        new Endpoint("POST", "/login/begin", exchange -> serve(exchange, LoginEndpoints::begin)),
        new Endpoint(
            "POST", "/login/complete", exchange -> serve(exchange, LoginEndpoints::complete)),
        new Endpoint("POST", "/login/renew", exchange -> serve(exchange, LoginEndpoints::renew)),
        new Endpoint("POST", "/login/end", exchange -> serve(exchange, LoginEndpoints::end)));
  }

  private static ObjectNode begin(ConsoleSessions sessions, Exchange exchange, JsonNode body) {
    ConsoleSessions.Login login = sessions.begin(redirect(body));
    return Responses.object().put("url", login.url().toString()).put("pending", login.pending());
  }

  private static ObjectNode complete(ConsoleSessions sessions, Exchange exchange, JsonNode body) {
    Session session = sessions.complete(body.path("pending").asText(), body.path("query").asText());
    List<String> groups = UserWithGroups.groupsOf(session.user());
    audit(
        exchange,
        session.user(),
        "logged in to the console, "
            + (groups.isEmpty() ? "without groups" : "in the groups: " + Excerpts.list(groups)));
    return json(session);
  }

  private static ObjectNode renew(ConsoleSessions sessions, Exchange exchange, JsonNode body) {
    return json(sessions.renew(body.path("renewal").asText()));
  }

  private static ObjectNode end(ConsoleSessions sessions, Exchange exchange, JsonNode body) {
    var logout = sessions.end(body.path("session").asText(), redirect(body));
    logout.ifPresent(
        ended -> audit(exchange, Principals.user(ended.user()), "logged out of the console"));
    return Responses.object()
        .put("url", logout.flatMap(ConsoleSessions.Logout::url).map(URI::toString).orElse(null));
  }

  private CompletionStage<HttpResponse> serve(Exchange exchange, Step step) {
    ConsoleSessions enabled = sessions;
    if (enabled == null) {
      throw new HttpFailure(
          404, 404, "single sign-on is not configured on this node: set milena.oidc.issuer");
    }
    String tenant = exchange.client().tenant();
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          requests.acquire(tenant, 1, HttpFailure::overBudget);
          return CompletableFuture.supplyAsync(
              () -> {
                try {
                  return Responses.json(200, step.run(enabled, exchange, body))
                      .addHeader(RawHeader.create("Cache-Control", "no-store"));
                } catch (OidcException failure) {
                  int status = failure.isOutage() ? 503 : 403;
                  throw new HttpFailure(status, status, String.valueOf(failure.getMessage()));
                } finally {
                  requests.release(tenant, 1);
                }
              },
              enabled.threads());
        });
  }

  private static ObjectNode json(Session session) {
    return Responses.object()
        .put("session", session.credential())
        .put("renewal", session.renewal().isEmpty() ? null : session.renewal())
        .put("valid_ms", session.validMs());
  }

  /** Only the browser knows the console's address behind a proxy. */
  private static URI redirect(JsonNode body) {
    String text = body.path("redirect_uri").asText();
    try {
      if (text.length() <= REDIRECT_CHARACTERS_MAX && text.matches("https?://[^?#]+")) {
        return new URI(text);
      }
    } catch (URISyntaxException _) {
      // Reported below.
    }
    throw HttpFailure.badRequest(
        "redirect_uri must be the address of the console, such as https://milena.example/console/");
  }

  private static void audit(Exchange exchange, KafkaPrincipal user, String action) {
    Client anonymous = exchange.client();
    AuditLog.changed(new Client(user, anonymous.clientAddress(), anonymous.authorizer()), action);
  }
}
