package io.milena.http.port;

import akka.NotUsed;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import akka.stream.javadsl.Source;
import akka.util.ByteString;
import io.milena.broker.monitor.health.NodeHealth;
import io.milena.broker.monitor.health.NodeHealth.StopImpact;
import io.milena.broker.monitor.health.ReadinessCheck;
import io.milena.broker.nodes.NodeDiagnosticsClient;
import io.milena.broker.nodes.UnreachableVotersApi;
import io.milena.common.Durations;
import io.milena.common.StallDetector;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import io.milena.http.console.ConsoleEndpoints;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * The health checks, which need no authentication. {@code GET /health/live} succeeds unless an
 * event loop has {@linkplain StallDetector.State#FAILED failed}. {@code GET /health/ready}, or
 * {@code /health}, succeeds while the Kafka listeners are serving and the node passes the {@link
 * ReadinessCheck}. {@code GET /health/safe-to-stop} succeeds if the other nodes can do without this
 * one. {@code GET /} is the REST Proxy's liveness check, and redirects browsers to the console.
 */
final class HealthEndpoints {

  /** Below the default idle timeout, which also closes a connection that awaits a response. */
  private static final long WAIT_SECONDS_MAX = 60;

  /** Further requests get an immediate response instead of waiting. */
  private static final int WAITERS_MAX = 16;

  /**
   * Kubernetes reads at most 10 KiB of a hook's response, which the blank lines must not exceed.
   */
  private static final long HOLD_SECONDS_MAX = 43_200;

  private static final Duration HOLD_POLL_INTERVAL = Duration.ofSeconds(1);
  private static final int POLLS_PER_BLANK_LINE = 5;

  private static final long POLL_MS = 500;

  /** The timeout of a request to another node does not include the lookup of its name. */
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);

  /** The client is anonymous, so only the log names the request. */
  private static final String STALLED =
      "stalled: an event loop of the Kafka listeners makes no progress; see the node's log";

  private final HttpNode node;
  private final Semaphore waiters = new Semaphore(WAITERS_MAX);
  private final ReadinessCheck readiness;

  /** The result of the query that has been scheduled, but has not begun. */
  private @Nullable CompletableFuture<Map<Integer, List<Integer>>> nextQuery;

  private long queriedNanos;

  private HealthEndpoints(HttpNode node) {
    this.node = node;
    this.readiness = new ReadinessCheck(node.identity().nodeId());
    this.queriedNanos = node.clock().monotonicNanos();
  }

  /**
   * Detects a browser. It cannot check for text/html, which Java's HttpURLConnection also accepts.
   */
  private static boolean isBrowser(Exchange exchange) {
    return exchange.header("Accept").orElse("").contains("application/xhtml+xml");
  }

  static List<Endpoint> of(HttpNode node) {
    HealthEndpoints health = new HealthEndpoints(node);
    return List.of(
        new Endpoint(
            "GET",
            "/",
            exchange ->
                Responses.now(
                    isBrowser(exchange)
                        ? ConsoleEndpoints.redirect()
                        : Responses.json(200, Responses.object()))),
        new Endpoint("GET", "/health/live", _ -> Responses.now(health.liveness())),
        new Endpoint("GET", "/health/ready", _ -> Responses.now(health.readiness())),
        new Endpoint("GET", "/health", _ -> Responses.now(health.readiness())),
        new Endpoint("GET", "/health/safe-to-stop", health::safeToStop));
  }

  private NodeHealth health() {
    return new NodeHealth(node.metadata().image(), node.identity().nodeId());
  }

  private StallDetector.State loopState() {
    return node.broker().sources().server().loopState();
  }

  private HttpResponse liveness() {
    return loopState() == StallDetector.State.FAILED
        ? Responses.text(503, STALLED)
        : Responses.text(200, "live");
  }

  private HttpResponse readiness() {
    if (loopState() != StallDetector.State.RUNNING) {
      return Responses.text(503, STALLED);
    }
    HttpNode.Readiness state = node.readiness().get();
    if (!state.ready()) {
      return Responses.text(
          503,
          "starting: %d of %d partition logs are open"
              .formatted(state.openedLogs(), state.allLogs()));
    }
    return readiness
        .problem(
            node.broker().sources().membership().fencings(),
            node.metadata().image(),
            node.reporter().isIsolated())
        .map(problem -> Responses.text(503, problem))
        .orElseGet(() -> Responses.text(200, "ready"));
  }

  private CompletionStage<HttpResponse> safeToStop(Exchange exchange) {
    long waitSeconds = exchange.queryLong("wait", 0, 0, WAIT_SECONDS_MAX);
    // The client is always anonymous here.
    Predicate<String> isShown =
        topic ->
            !node.isAuthenticationRequired()
                && exchange.client().allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic);
    long nowNanos = node.clock().monotonicNanos();
    long holdSeconds = exchange.queryLong("hold", 0, 0, HOLD_SECONDS_MAX);
    if (holdSeconds > 0) {
      return Responses.now(hold(nowNanos + Durations.ofSeconds(holdSeconds).toNanos(), isShown));
    }
    if (waitSeconds == 0 || !waiters.tryAcquire()) {
      return awaitSafety(nowNanos, isShown).thenApply(HealthEndpoints::describe);
    }
    return awaitSafety(nowNanos + Durations.ofSeconds(waitSeconds).toNanos(), isShown)
        .whenComplete((_, _) -> waiters.release())
        .thenApply(HealthEndpoints::describe);
  }

  /**
   * Returns a response whose body ends when the wait does, for a client that cannot repeat its
   * request, such as a preStop hook. Blank lines keep the connection from becoming idle.
   */
  private HttpResponse hold(long deadlineNanos, Predicate<String> isShown) {
    Source<ByteString, ?> body =
        Source.tick(Duration.ZERO, HOLD_POLL_INTERVAL, NotUsed.getInstance())
            .mapAsync(1, _ -> awaitSafety(node.clock().monotonicNanos(), isShown))
            .map(impact -> endsWait(impact, deadlineNanos) ? text(impact) + "\n" : "")
            .takeWhile(String::isEmpty, /* inclusive= */ true)
            .grouped(POLLS_PER_BLANK_LINE)
            .map(
                polls -> ByteString.fromString(polls.getLast().isEmpty() ? "\n" : polls.getLast()));
    return HttpResponse.create()
        .withEntity(HttpEntities.createChunked(ContentTypes.TEXT_PLAIN_UTF8, body));
  }

  private boolean endsWait(StopImpact impact, long deadlineNanos) {
    return impact.isSafe()
        || node.reporter().lacksQuorum()
        || node.clock().monotonicNanos() - deadlineNanos >= 0;
  }

  /**
   * Returns the impact of a stop as soon as it is safe, or at the deadline. The wait also ends if
   * the node has lost the metadata quorum. It then cannot hand over its partitions, whereas a later
   * stop could interrupt a cluster that has just recovered.
   */
  private CompletionStage<StopImpact> awaitSafety(long deadlineNanos, Predicate<String> isShown) {
    CompletableFuture<StopImpact> result = new CompletableFuture<>();
    poll(deadlineNanos, isShown, result);
    return result;
  }

  private void poll(
      long deadlineNanos, Predicate<String> isShown, CompletableFuture<StopImpact> result) {
    var _ =
        node.quorum()
            .get()
            .handle((quorum, _) -> quorum)
            .thenCompose(quorum ->
                unreachableVoters()
                    .thenApply(unreachable -> health().stopImpact(quorum, unreachable, isShown)))
            .whenComplete((impact, failure) -> {
              if (failure != null) {
                result.completeExceptionally(failure);
              } else if (endsWait(impact, deadlineNanos)) {
                result.complete(impact);
              } else {
                node.clock().delayed(POLL_MS).execute(() -> poll(deadlineNanos, isShown, result));
              }
            });
  }

  /**
   * Queries the nodes for the voters that they cannot reach, which also shows which nodes respond.
   * Requests share the next query, because anyone may send them. An earlier one could vouch for a
   * node that has hung since.
   */
  private synchronized CompletionStage<Map<Integer, List<Integer>>> unreachableVoters() {
    if (node.metadata().image().members().size() <= 1) {
      return CompletableFuture.completedStage(Map.of());
    }
    if (nextQuery == null) {
      long ageMs = Duration.ofNanos(node.clock().monotonicNanos() - queriedNanos).toMillis();
      nextQuery =
          CompletableFuture.supplyAsync(
                  this::query, node.clock().delayed(Math.max(1, POLL_MS - ageMs)))
              .thenCompose(Function.identity());
    }
    return nextQuery.copy();
  }

  private synchronized CompletionStage<Map<Integer, List<Integer>>> query() {
    nextQuery = null;
    queriedNanos = node.clock().monotonicNanos();
    return node.clock()
        .completeOnTimeout(
            NodeDiagnosticsClient.queryMembers(
                node.nodes(),
                node.metadata().image(),
                UnreachableVotersApi.RPC,
                UnreachableVotersApi.Response::voters),
            Map.of(),
            QUERY_TIMEOUT);
  }

  private static HttpResponse describe(StopImpact impact) {
    return Responses.text(impact.isSafe() ? 200 : 503, text(impact));
  }

  private static String text(StopImpact impact) {
    List<String> lines = new ArrayList<>();
    lines.add(impact.isSafe() ? "safe to stop" : "not safe to stop");
    impact.risks().forEach(risk -> lines.add("at risk: " + risk));
    impact.unavoidable().forEach(harm -> lines.add("unavoidable: " + harm));
    return String.join("\n", lines);
  }
}
