package io.milena.http.port;

import akka.http.javadsl.model.ContentType;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import akka.stream.Materializer;
import io.milena.broker.operations.OperationException;
import io.milena.common.notation.InputException;
import io.milena.http.Client;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.KafkaApis;
import io.milena.http.RequestMeter;
import io.milena.http.RequestTexts;
import io.milena.http.Responses;
import io.milena.http.StreamFailures;
import io.milena.http.login.HostNames;
import io.milena.http.login.HttpAuthenticator;
import io.milena.http.schema.SchemaRequest;
import io.milena.http.transport.HttpSocket;
import io.milena.security.Authorizer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes each request to its endpoint and converts failures to error responses. The endpoints form
 * a table so that the OpenAPI document can be checked against them.
 */
final class Router {

  private static final Logger LOG = LoggerFactory.getLogger(Router.class);
  private static final String UNMATCHED = "none";
  private static final int SWITCHING_PROTOCOLS = 101;
  private static final int UNAUTHORIZED = 401;
  private static final int METHOD_NOT_ALLOWED = 405;

  /** The paths that need no authentication, because they reveal no names or data. */
  private static final Set<String> OPEN =
      Set.of(
          "/", "/health", "/health/live", "/health/ready", "/health/safe-to-stop", "/openapi.json");

  private static final ContentType V2 = ContentTypes.parse("application/vnd.kafka.v2+json");

  private final Map<Integer, List<Route>> bySegmentCount = new HashMap<>();
  private final List<Endpoint> endpoints;
  private final RequestMeter meter;
  private final HostNames hosts;
  private final Cors cors;
  private final HttpAuthenticator authenticator;
  private final Authorizer authorizer;
  private final KafkaApis apis;
  private final Materializer materializer;

  private record Route(Endpoint endpoint, List<String> segments) {
    @Nullable Map<String, String> match(List<String> path) {
      Map<String, String> variables = HashMap.newHashMap(4);
      for (int i = 0; i < segments.size(); i++) {
        String expected = segments.get(i);
        if (expected.startsWith("{")) {
          variables.put(expected.substring(1, expected.length() - 1), path.get(i));
        } else if (!expected.equals(path.get(i))) {
          return null;
        }
      }
      return variables;
    }
  }

  /**
   * Creates a router.
   *
   * @param authorizer authorizes the operations of clients
   * @param apis the Kafka APIs, which are called as each client's principal
   */
  Router(
      List<Endpoint> endpoints,
      RequestMeter meter,
      HostNames hosts,
      Cors cors,
      HttpAuthenticator authenticator,
      Authorizer authorizer,
      KafkaApis apis,
      Materializer materializer) {
    this.endpoints = List.copyOf(endpoints);
    this.meter = meter;
    this.hosts = hosts;
    this.cors = cors;
    this.authenticator = authenticator;
    this.authorizer = authorizer;
    this.apis = apis;
    this.materializer = materializer;
    for (Endpoint endpoint : endpoints) {
      List<String> segments = endpoint.segments();
      bySegmentCount
          .computeIfAbsent(segments.size(), _ -> new ArrayList<>())
          .add(new Route(endpoint, segments));
    }
  }

  List<Endpoint> endpoints() {
    return endpoints;
  }

  /** Returns whether a request is served without authentication. */
  static boolean isOpen(HttpRequest request) {
    List<String> path = segments(request);
    return request.method().value().equals("OPTIONS")
        || OPEN.contains("/" + String.join("/", path))
        || path.getFirst().equals("console")
        || path.getFirst().equals("login");
  }

  /**
   * Handles a request. The returned stage never fails; failures become error responses.
   *
   * @param principal the authenticated principal, or the authentication failure
   * @param connection runs streams inside the connection; valid only until this call returns
   */
  CompletionStage<HttpResponse> handle(
      HttpRequest request,
      HttpSocket socket,
      CompletableFuture<KafkaPrincipal> principal,
      Materializer connection) {
    socket.headComplete();
    Optional<HttpFailure> invalid = framingFailure(socket);
    if (invalid.isPresent()) {
      return Responses.now(Responses.error(invalid.get()));
    }
    long start = apis.clock().monotonicNanos();
    String method = request.method().value();
    HttpResponse preflight = cors.preflight(request);
    if (preflight != null) {
      return Responses.now(preflight);
    }
    boolean hasLogin = authenticator.isUsed(request, socket);
    @Nullable Exchange exchange = null;
    CompletionStage<HttpResponse> result;
    try {
      checkConnection(request, socket);
      hosts.check(request);
      cors.check(request, hasLogin);
      checkEncoding(request);
      if (method.equals("OPTIONS")) {
        result = Responses.now(options(request));
      } else {
        Client client = new Client(principal.join(), socket.peer(), authorizer);
        exchange = find(request, method, socket, apis.as(client), connection);
        cors.checkReader(exchange, hasLogin);
        RequestTexts.checkNames(exchange);
        result = exchange.endpoint().handler().handle(exchange);
      }
    } catch (Exception failure) {
      result = Responses.now(failed(request, exchange, principal, failure));
    }
    Exchange found = exchange;
    String pattern = found == null ? UNMATCHED : found.endpoint().pattern();
    return result
        .exceptionally(failure ->
            failed(
                request,
                found,
                principal,
                framingFailure(socket).map(Throwable.class::cast).orElse(failure)))
        .thenApply(
            response -> found == null ? response : StreamFailures.abortOnFailure(found, response))
        .thenApply(response -> socket.isLastResponse() ? Responses.closing(response) : response)
        .thenApply(response -> {
          if (found != null) {
            found.responded().complete(null);
          }
          meter.recordResponse(
              exchangeMethod(method),
              pattern,
              response.status().intValue(),
              apis.clock().monotonicNanos() - start);
          if (response.status().intValue() == SWITCHING_PROTOCOLS) {
            socket.upgraded();
          }
          return cors.allow(
              request, method.equals("HEAD") ? HeadResponse.of(response) : response, hasLogin);
        });
  }

  private static Optional<HttpFailure> framingFailure(HttpSocket socket) {
    return socket
        .framingFailure()
        .map(cause ->
            new HttpFailure(cause.status(), cause.status(), String.valueOf(cause.getMessage())));
  }

  /** Maps unknown methods to one label, so that clients cannot create unlimited metrics. */
  private static String exchangeMethod(String method) {
    return switch (method) {
      case "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS" -> method;
      default -> "other";
    };
  }

  /**
   * Enforces the connection rate quota. Open paths are exempt, so that a client that reconnects in
   * a loop cannot fail the health probes from the same address.
   */
  private static void checkConnection(HttpRequest request, HttpSocket socket) {
    if (socket.isBeyondQuota() && !isOpen(request)) {
      throw HttpFailure.of(
          Errors.THROTTLING_QUOTA_EXCEEDED,
          "this address has exceeded its connection_creation_rate quota: reuse a connection, or"
              + " wait");
    }
  }

  private static void checkEncoding(HttpRequest request) {
    String encoding = request.getHeader("Content-Encoding").map(HttpHeader::value).orElse("");
    if (!encoding.isEmpty() && !encoding.equalsIgnoreCase("identity")) {
      throw new HttpFailure(
          415, 415, "Content-Encoding is %s: send the body uncompressed".formatted(encoding));
    }
  }

  private static List<String> segments(HttpRequest request) {
    List<String> path = new ArrayList<>();
    request.getUri().pathSegments().forEach(path::add);
    if (path.size() > 1 && path.getLast().isEmpty()) {
      path.removeLast();
    }
    return SchemaRequest.withoutContext(path);
  }

  /** Returns the allowed methods. Load balancers send OPTIONS without a path as a health check. */
  private HttpResponse options(HttpRequest request) {
    List<String> path = segments(request);
    Set<String> methods = methods(path);
    if (methods.isEmpty() && !path.isEmpty()) {
      throw notFound(request);
    }
    return HttpResponse.create().withStatus(204).addHeader(allow(methods));
  }

  /** Returns the methods served at a path, or an empty set if the path is unknown. */
  private Set<String> methods(List<String> path) {
    Set<String> methods = new TreeSet<>();
    for (Route route : bySegmentCount.getOrDefault(path.size(), List.of())) {
      if (route.match(path) != null) {
        methods.add(route.endpoint().method());
      }
    }
    if (methods.contains("GET")) {
      methods.add("HEAD");
    }
    return methods;
  }

  private static HttpHeader allow(Set<String> methods) {
    return RawHeader.create(
        "Allow", String.join(", ", methods) + (methods.isEmpty() ? "" : ", ") + "OPTIONS");
  }

  private static HttpFailure notFound(HttpRequest request) {
    return new HttpFailure(
        404, 404, "there is no endpoint at " + request.getUri().path() + "; see GET /openapi.json");
  }

  private Exchange find(
      HttpRequest request,
      String method,
      HttpSocket socket,
      KafkaApis asClient,
      Materializer connection) {
    List<String> path = segments(request);
    for (Route route : bySegmentCount.getOrDefault(path.size(), List.of())) {
      Map<String, String> variables = route.match(path);
      if (variables != null) {
        String served = route.endpoint().method();
        if (served.equals(method) || (method.equals("HEAD") && served.equals("GET"))) {
          return new Exchange(request, socket, asClient, route.endpoint(), variables, connection);
        }
      }
    }
    Set<String> methods = methods(path);
    if (methods.isEmpty()) {
      throw notFound(request);
    }
    throw new HttpFailure(
        METHOD_NOT_ALLOWED,
        METHOD_NOT_ALLOWED,
        request.getUri().path()
            + " does not support "
            + method
            + ", only "
            + String.join(", ", methods));
  }

  /** Turns an anonymous client's authorization failure into 401, since authenticating may help. */
  private HttpFailure challengeIfAnonymous(
      HttpFailure failure, CompletableFuture<KafkaPrincipal> principal) {
    return failure.code() == HttpFailure.NOT_AUTHORIZED
            && authenticator.isEnabled()
            && principal.join().equals(KafkaPrincipal.ANONYMOUS)
        ? authenticator.unauthorized(String.valueOf(failure.getMessage()))
        : failure;
  }

  private HttpResponse failed(
      HttpRequest request,
      @Nullable Exchange exchange,
      CompletableFuture<KafkaPrincipal> principal,
      Throwable thrown) {
    Throwable failure = unwrapped(thrown);
    HttpFailure cause =
        switch (failure) {
          case HttpFailure known -> known;
          case InputException rejected -> HttpFailure.of(rejected);
          case OperationException rejected ->
              HttpFailure.of(rejected.error(), String.valueOf(rejected.getMessage()));
          case ApiException kafka ->
              HttpFailure.of(Errors.forException(kafka), String.valueOf(kafka.getMessage()));
          case akka.http.scaladsl.model.EntityStreamException broken ->
              HttpFailure.badRequest("the body could not be read: " + broken.getMessage());
          default -> {
            LOG.error("{} {} failed", request.method().value(), request.getUri().path(), failure);
            yield new HttpFailure(
                500, 500, "internal server error: see the node's log (" + failure + ")");
          }
        };
    HttpFailure result =
        challengeIfAnonymous(
            RequestTexts.shorten(cause, request, exchange == null ? new byte[0] : exchange.body()),
            principal);
    HttpResponse response = Responses.error(result, errorType(request));
    // A page with its own login form sets this header to suppress the browser's login dialog.
    if (result.status() == UNAUTHORIZED && request.getHeader("X-Requested-With").isEmpty()) {
      for (String challenge : authenticator.challenges().reversed()) {
        response = response.addHeader(RawHeader.create("WWW-Authenticate", challenge));
      }
    }
    if (result.status() == METHOD_NOT_ALLOWED) {
      response = response.addHeader(allow(methods(segments(request))));
    }
    if (!request.entity().isStrict()) {
      // Discard the rest of the body and close the connection after the response.
      request.entity().getDataBytes().runWith(akka.stream.javadsl.Sink.cancelled(), materializer);
      response = Responses.closing(response);
    }
    return response;
  }

  /** Returns the content type for errors, which is the REST v2 type if the client accepts it. */
  private static ContentType errorType(HttpRequest request) {
    return request.getHeader("Accept").stream()
            .anyMatch(accept -> accept.value().contains(V2.mediaType().toString()))
        ? V2
        : ContentTypes.APPLICATION_JSON;
  }

  private static Throwable unwrapped(Throwable thrown) {
    return thrown instanceof CompletionException && thrown.getCause() != null
        ? unwrapped(thrown.getCause())
        : thrown;
  }
}
