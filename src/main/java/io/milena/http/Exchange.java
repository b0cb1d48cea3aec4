package io.milena.http;

import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpRequest;
import akka.stream.Materializer;
import io.milena.http.transport.HttpSocket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A request that has been routed to an endpoint. */
public final class Exchange {

  private static final byte[] NO_BODY = {};

  private final HttpRequest request;
  private final HttpSocket socket;
  private final KafkaApis apis;
  private final Endpoint endpoint;
  private final Map<String, String> path;
  private final Materializer materializer;
  private final CompletableFuture<Void> responded = new CompletableFuture<>();
  private @Nullable Map<String, List<String>> query;
  private volatile byte[] body = NO_BODY;

  /** Creates an exchange. The router calls this after authentication and routing. */
  public Exchange(
      HttpRequest request,
      HttpSocket socket,
      KafkaApis apis,
      Endpoint endpoint,
      Map<String, String> path,
      Materializer materializer) {
    this.request = request;
    this.socket = socket;
    this.apis = apis;
    this.endpoint = endpoint;
    this.path = Map.copyOf(path);
    this.materializer = materializer;
  }

  public HttpRequest request() {
    return request;
  }

  /** Returns the request's connection. */
  public HttpSocket socket() {
    return socket;
  }

  /** Returns the client. Check its permissions before performing or revealing anything. */
  public Client client() {
    return apis.client();
  }

  /** Returns the Kafka APIs, called as the client's principal. */
  public KafkaApis apis() {
    return apis;
  }

  /** Returns a materializer for streams inside the connection, valid until the handler returns. */
  Materializer materializer() {
    return materializer;
  }

  /**
   * Returns a future that completes with the request, after which its resources can be released.
   */
  public CompletableFuture<Void> responded() {
    return responded;
  }

  /** Returns the matched endpoint. */
  public Endpoint endpoint() {
    return endpoint;
  }

  /** Returns the decoded value of the path variable {@code name}, which must be in the pattern. */
  public String path(String name) {
    String value = path.get(name);
    if (value == null) {
      throw new IllegalStateException(endpoint.pattern() + " has no {" + name + "}");
    }
    return value;
  }

  Map<String, String> pathVariables() {
    return path;
  }

  /** Returns the body from the time at which it has been read until the response. */
  public byte[] body() {
    return body;
  }

  void onBodyRead(byte[] bytes) {
    body = bytes;
    var _ = responded.thenRun(() -> body = NO_BODY);
  }

  /** Returns whether the pattern has the path variable {@code name}. */
  public boolean hasPath(String name) {
    return path.containsKey(name);
  }

  /** Returns a numeric path variable, or fails with 404 if it is not an integer. */
  public int pathInt(String name) {
    try {
      return Integer.parseInt(path(name));
    } catch (NumberFormatException _) {
      throw new HttpFailure(404, 404, "there is no " + name + " '" + path(name) + "'");
    }
  }

  /** Returns the last value of a query parameter. */
  public Optional<String> query(String name) {
    List<String> all = queryAll(name);
    return all.isEmpty() ? Optional.empty() : Optional.of(all.getLast());
  }

  /**
   * Returns whether a query parameter with two possible values has the one that is not its default.
   *
   * @throws HttpFailure 400 if it has a third value
   */
  public boolean selects(String name, String value, String preset) {
    String given = query(name).orElse(preset);
    if (!given.equals(value) && !given.equals(preset)) {
      throw HttpFailure.badRequest("%s must be %s or %s".formatted(name, preset, value));
    }
    return given.equals(value);
  }

  /** Returns all values of a query parameter, in order. */
  public List<String> queryAll(String name) {
    return parsedQuery().getOrDefault(name, List.of());
  }

  /** Returns the names of all query parameters. */
  public Set<String> queryNames() {
    return parsedQuery().keySet();
  }

  private Map<String, List<String>> parsedQuery() {
    Map<String, List<String>> parsed = query;
    if (parsed == null) {
      try {
        parsed = request.getUri().query().toMultiMap();
      } catch (RuntimeException wrong) {
        throw HttpFailure.badRequest("the query of the URL cannot be read: " + wrong.getMessage());
      }
      query = parsed;
    }
    return parsed;
  }

  /** Returns an integer query parameter, or fails with 400 if it is out of range. */
  public long queryLong(String name, long otherwise, long least, long most) {
    return query(name).map(value -> number(name, value, least, most)).orElse(otherwise);
  }

  /** Returns a boolean query parameter. An empty value means true. */
  public boolean queryFlag(String name, boolean otherwise) {
    return query(name)
        .map(value ->
            switch (value) {
              case "true", "" -> true;
              case "false" -> false;
              default ->
                  throw HttpFailure.badRequest(name + " is '" + value + "': specify true or false");
            })
        .orElse(otherwise);
  }

  /** Parses an integer parameter, or fails with 400 if it is outside the inclusive bounds. */
  public static long number(String name, String value, long least, long most) {
    try {
      long number = Long.parseLong(value);
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException _) {
      // Reported below.
    }
    String range = least == Long.MIN_VALUE ? "" : " from " + least + " to " + most;
    throw HttpFailure.badRequest(name + " is '" + value + "': it must be a whole number" + range);
  }

  /** Returns the scheme and host for links to this port, as seen by the client. */
  public String origin() {
    return ClientOrigin.of(request, socket.scheme());
  }

  /** Returns the value of a request header. */
  public Optional<String> header(String name) {
    return request.getHeader(name).map(HttpHeader::value);
  }
}
