package io.milena.sql.http;

import akka.NotUsed;
import akka.http.javadsl.model.ContentType;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import akka.japi.Pair;
import akka.stream.javadsl.Source;
import akka.util.ByteString;
import io.milena.common.Durations;
import io.milena.common.budget.SharedBudget;
import io.milena.http.Bodies;
import io.milena.http.Client;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.StreamingResponse;
import io.milena.sql.http.RelayMessage.Chunk;
import io.milena.sql.http.RelayMessage.Request;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Serves ksqlDB's REST API. A SQL server executes each request with the client's permissions. */
public final class SqlEndpoints {

  /** The {@code error_code} that reports that no server is connected. */
  public static final int NO_SERVER = 50302;

  /** The maximum size of a request body. */
  public static final int BODY_BYTES_MAX = 4 << 20;

  /** The media type of a body that has one JSON value per line. */
  public static final String DELIMITED = "application/vnd.ksqlapi.delimited.v1";

  static final String DEFAULT_SERVICE = "default";
  private static final int CALLS_MAX = 128;

  /** The time until a response must begin. It is shorter than the default idle timeout. */
  private static final int RESPONSE_TIMEOUT_SECONDS = 70;

  /** All nodes prefer the same server, so that it also gets the request to close a query. */
  private static final Comparator<ConnectedServer> OLDEST_FIRST =
      Comparator.<ConnectedServer>comparingLong(server -> server.registration().startMs())
          .thenComparing(server -> server.registration().server());

  private final HttpNode node;
  private final SqlRelayApi relay;
  private final Bodies bodies;
  private final SharedBudget capacity = new SharedBudget(CALLS_MAX, "SQL requests in progress");

  public SqlEndpoints(HttpNode node, SqlRelayApi relay, Bodies bodies) {
    this.relay = relay;
    this.node = node;
    this.bodies = bodies;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", "/info", this::relay),
        new Endpoint("GET", "/healthcheck", this::relay),
        new Endpoint("POST", "/ksql", this::relay),
        new Endpoint("POST", "/query", this::relay).streaming(),
        new Endpoint("POST", "/query-stream", this::relay).streaming(),
        new Endpoint("POST", "/inserts-stream", this::relay),
        new Endpoint("POST", "/close-query", this::relay));
  }

  private CompletionStage<HttpResponse> relay(Exchange exchange) {
    if (!exchange.request().entity().getContentType().mediaType().toString().equals(DELIMITED)) {
      Bodies.requireJson(exchange);
    }
    ConnectedServer server = select(exchange);
    return bodies
        .read(exchange, BODY_BYTES_MAX)
        .thenCompose(body -> call(exchange, server, body.bytes()));
  }

  private ConnectedServer select(Exchange exchange) {
    Client client = exchange.client();
    List<ConnectedServer> connected = relay.servers();
    List<ConnectedServer> eligible =
        connected.stream().filter(server -> server.mayActAs(client.principal())).toList();
    String service = exchange.query("service").orElseGet(() -> defaultService(eligible));
    ConnectedServer server =
        eligible.stream()
            .filter(candidate -> service(candidate).equals(service))
            .min(OLDEST_FIRST)
            .orElseThrow(() ->
                connected.stream().map(SqlEndpoints::service).anyMatch(service::equals)
                    ? denied(
                        "the SQL server may not act as %s: grant the user that it runs as the permission CreateTokens on %<s"
                            .formatted(client.principal()))
                    : noServer(service));
    if (client
        .authorizer()
        .mayAllowMore(client.principal(), server.address(), client.clientAddress().getAddress())) {
      throw denied(
          "the ACLs of %s allow more from the SQL server's address than from %s, and statements run at the server's address"
              .formatted(client.principal(), client.clientAddress().getHostString()));
    }
    return server;
  }

  /** A service with another name is the default if it is the only one that the cluster has. */
  private String defaultService(List<ConnectedServer> eligible) {
    List<String> services = eligible.stream().map(SqlEndpoints::service).distinct().toList();
    return services.size() == 1
            && node.metadata().image().topic(SqlRelayApi.topic(DEFAULT_SERVICE)) == null
        ? services.getFirst()
        : DEFAULT_SERVICE;
  }

  private static String service(ConnectedServer server) {
    return server.registration().service();
  }

  private static HttpFailure denied(String reason) {
    return new HttpFailure(403, HttpFailure.NOT_AUTHORIZED, reason);
  }

  private static HttpFailure noServer(String service) {
    if (!SqlRelayApi.isServiceId(service)) {
      return HttpFailure.badRequest("service must have 1 to 100 letters, digits, '.', '_' or '-'");
    }
    return new HttpFailure(
        503,
        NO_SERVER,
        "no SQL server is connected to this node: start one on any machine with 'bin/milena sql start --daemon --bootstrap HOST:PORT%s', or wait for its standby to take over"
            .formatted(service.equals(DEFAULT_SERVICE) ? "" : " -o ksql.service.id=" + service));
  }

  private CompletionStage<HttpResponse> call(
      Exchange exchange, ConnectedServer server, byte[] body) {
    Request request =
        new Request(
            UUID.randomUUID(),
            exchange.client().principal(),
            server.principal().equals(exchange.client().principal()),
            exchange.endpoint().method() + " " + exchange.endpoint().pattern(),
            exchange.header("Accept").orElse(""),
            body);
    CompletableFuture<Void> disconnected = exchange.socket().disconnected();
    String tenant = exchange.client().tenant();
    capacity.acquire(tenant, 1, HttpFailure::overBudget);
    RelayedCall call = server.submit(request);
    var _ = call.ended().thenRun(() -> capacity.release(tenant, 1));
    var _ = disconnected.thenRun(() -> cancel(call));
    CompletableFuture<Chunk> first = call.next();
    var _ =
        node.clock()
            .orTimeout(first.copy(), Durations.ofSeconds(RESPONSE_TIMEOUT_SECONDS))
            .whenComplete((_, failure) -> {
              if (failure != null) {
                call.abort(timedOut());
              }
            });
    return first.thenApply(chunk -> response(chunk, call));
  }

  private static void cancel(RelayedCall call) {
    call.abort(HttpFailure.badRequest("the client closed the connection before the response"));
  }

  private static HttpFailure timedOut() {
    return new HttpFailure(
        504,
        50400,
        "the SQL server did not respond within %d s, but may still execute the request"
            .formatted(RESPONSE_TIMEOUT_SECONDS));
  }

  /** A response that fits in one chunk keeps the connection open, which suits pull queries. */
  private static HttpResponse response(Chunk first, RelayedCall call) {
    ContentType type =
        first.isDelimited() ? ContentTypes.parse(DELIMITED) : ContentTypes.APPLICATION_JSON;
    HttpResponse response =
        first.isLast()
            ? HttpResponse.create().withEntity(HttpEntities.create(type, first.data()))
            : StreamingResponse.response(type, stream(first, call));
    return response.withStatus(first.status());
  }

  private static Source<ByteString, NotUsed> stream(Chunk first, RelayedCall call) {
    return Source.<Boolean, Chunk>unfoldAsync(
            false,
            isComplete ->
                isComplete
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : call.next()
                        .thenApply(chunk -> Optional.of(Pair.create(chunk.isLast(), chunk))))
        .prepend(Source.single(first))
        .map(chunk -> ByteString.fromArrayUnsafe(chunk.data()))
        .filter(ByteString::nonEmpty) // An empty chunk would end the response.
        .watchTermination((unused, terminated) -> {
          var _ = terminated.whenComplete((_, _) -> cancel(call));
          return unused;
        });
  }
}
