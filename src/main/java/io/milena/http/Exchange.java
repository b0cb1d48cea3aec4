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

/** One request that has found its endpoint. */
public final class Exchange {

  private final HttpRequest request;
  private final HttpSocket socket;
  private final KafkaApis apis;
  private final Endpoint endpoint;
  private final Map<String, String> path;
  private final Materializer materializer;
  private final CompletableFuture<Void> answered = new CompletableFuture<>();
  private @Nullable Map<String, List<String>> query;

  /** For the router, once it knows who asks for what. */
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

  /** The connection it came by. */
  public HttpSocket socket() {
    return socket;
  }

  /** Who asks: their rights are to be checked before anything is done or told. */
  public Client client() {
    return apis.client();
  }

  /** The Kafka APIs as the client calls them. */
  public KafkaApis apis() {
    return apis;
  }

  /** Runs streams within the connection; for a handler, until it returns. */
  Materializer materializer() {
    return materializer;
  }

  /** Completes when the request has its answer, or has failed: what was kept for it can go. */
  public CompletableFuture<Void> answered() {
    return answered;
  }

  /** The one that the request has found. */
  public Endpoint endpoint() {
    return endpoint;
  }

  /** What the path has in place of {@code {name}}, decoded; {@code name} is in the pattern. */
  public String path(String name) {
    String value = path.get(name);
    if (value == null) {
      throw new IllegalStateException(endpoint.pattern() + " has no {" + name + "}");
    }
    return value;
  }

  /** Whether the path has {@code {name}}. */
  public boolean hasPath(String name) {
    return path.containsKey(name);
  }

  /** A number in the path that names something: what is no such number names nothing. */
  public int pathInt(String name) {
    try {
      return Integer.parseInt(path(name));
    } catch (NumberFormatException _) {
      throw new HttpFailure(404, 404, "there is no " + name + " '" + path(name) + "'");
    }
  }

  /** The last of the query's parameters of this name. */
  public Optional<String> query(String name) {
    List<String> all = queryAll(name);
    return all.isEmpty() ? Optional.empty() : Optional.of(all.getLast());
  }

  /** All of the query's parameters of this name, in their order. */
  public List<String> queryAll(String name) {
    return parsedQuery().getOrDefault(name, List.of());
  }

  /** Names of all of the query's parameters. */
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

  /** A whole number in the query. */
  public long queryLong(String name, long otherwise, long least, long most) {
    return query(name).map(value -> number(name, value, least, most)).orElse(otherwise);
  }

  /** {@code true} or {@code false} in the query. */
  public boolean queryFlag(String name, boolean otherwise) {
    return query(name)
        .map(value ->
            switch (value) {
              case "true", "" -> true;
              case "false" -> false;
              default ->
                  throw HttpFailure.badRequest(name + " is '" + value + "': say true or false");
            })
        .orElse(otherwise);
  }

  /** The value of a parameter as a whole number; refused with 400 outside of these bounds. */
  public static long number(String name, String value, long least, long most) {
    try {
      long number = Long.parseLong(value);
      if (number >= least && number <= most) {
        return number;
      }
    } catch (NumberFormatException _) {
      // Said below.
    }
    String range = least == Long.MIN_VALUE ? "" : " from " + least + " to " + most;
    throw HttpFailure.badRequest(name + " is '" + value + "': it must be a whole number" + range);
  }

  /** Scheme and host of the links to this port, as this client reaches it. */
  public String origin() {
    return ClientOrigin.of(request, socket.scheme());
  }

  /** The value of a request header. */
  public Optional<String> header(String name) {
    return request.getHeader(name).map(HttpHeader::value);
  }
}
