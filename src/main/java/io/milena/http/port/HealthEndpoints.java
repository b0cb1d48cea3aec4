package io.milena.http.port;

import akka.http.javadsl.model.HttpResponse;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import io.milena.http.console.ConsoleEndpoints;
import java.util.List;

/**
 * The liveness and readiness probes. {@code GET /health/live} succeeds when the process serves
 * HTTP. {@code GET /health/ready}, or {@code /health}, succeeds when the Kafka listeners are
 * serving; until then it returns 503 with the number of opened partition logs. {@code GET /} is the
 * REST Proxy's liveness check, and redirects browsers to the console.
 */
final class HealthEndpoints {

  private HealthEndpoints() {}

  /**
   * Detects a browser. It cannot check for text/html, which Java's HttpURLConnection also accepts.
   */
  private static boolean isBrowser(Exchange exchange) {
    return exchange.header("Accept").orElse("").contains("application/xhtml+xml");
  }

  static List<Endpoint> of(HttpNode node) {
    return List.of(
        new Endpoint(
            "GET",
            "/",
            exchange ->
                Responses.now(
                    isBrowser(exchange)
                        ? ConsoleEndpoints.redirect()
                        : Responses.json(200, Responses.object()))),
        new Endpoint("GET", "/health/live", _ -> Responses.now(Responses.text(200, "live"))),
        new Endpoint("GET", "/health/ready", _ -> Responses.now(readiness(node))),
        new Endpoint("GET", "/health", _ -> Responses.now(readiness(node))));
  }

  private static HttpResponse readiness(HttpNode node) {
    HttpNode.Readiness state = node.readiness().get();
    return state.ready()
        ? Responses.text(200, "ready")
        : Responses.text(
            503,
            "starting: %d of %d partition logs are open"
                .formatted(state.openedLogs(), state.allLogs()));
  }
}
