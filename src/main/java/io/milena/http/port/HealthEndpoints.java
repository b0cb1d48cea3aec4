package io.milena.http.port;

import akka.http.javadsl.model.HttpResponse;
import io.milena.http.Answers;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpNode;
import io.milena.http.console.ConsoleEndpoints;
import java.util.List;

/**
 * The two questions of an orchestrator: {@code GET /health/live} (the process serves HTTP) and
 * {@code GET /health/ready}, or just {@code /health} (the Kafka listeners serve; 503 until then,
 * with how many partition logs have been opened). {@code GET /} is the first of them as the REST
 * Proxy has it; browsers are sent to the console.
 */
final class HealthEndpoints {

  private HealthEndpoints() {}

  /** Not by text/html, which Java's HttpURLConnection asks for, too. */
  private static boolean isBrowser(Exchange exchange) {
    return exchange.header("Accept").orElse("").contains("application/xhtml+xml");
  }

  static List<Endpoint> of(HttpNode node) {
    return List.of(
        new Endpoint(
            "GET",
            "/",
            exchange ->
                Answers.now(
                    isBrowser(exchange)
                        ? ConsoleEndpoints.redirect()
                        : Answers.json(200, Answers.object()))),
        new Endpoint("GET", "/health/live", _ -> Answers.now(Answers.text(200, "live"))),
        new Endpoint("GET", "/health/ready", _ -> Answers.now(readiness(node))),
        new Endpoint("GET", "/health", _ -> Answers.now(readiness(node))));
  }

  private static HttpResponse readiness(HttpNode node) {
    HttpNode.Readiness state = node.readiness().get();
    return state.ready()
        ? Answers.text(200, "ready")
        : Answers.text(
            503,
            "starting: %d of %d partition logs are open"
                .formatted(state.openedLogs(), state.allLogs()));
  }
}
