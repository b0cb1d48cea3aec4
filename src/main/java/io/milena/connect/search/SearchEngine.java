package io.milena.connect.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.milena.common.files.PemFile;
import io.milena.connect.pipeline.Causes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;

/**
 * An HTTP client for Elasticsearch and OpenSearch. Transient failures are thrown as {@link
 * RetriableException}, and all others as {@link ConnectException}.
 */
final class SearchEngine implements AutoCloseable {

  /** Preserves decimals exactly, because stored values are written back. */
  static final ObjectMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration BULK_TIMEOUT = Duration.ofSeconds(90);
  private static final int RESPONSE_BYTES_MAX = 16 << 20;

  /**
   * Errors that the engine reports with status 400 for every document, regardless of its content.
   */
  private static final Pattern ENGINE_ERRORS =
      Pattern.compile(
          "^(Validation Failed: .*this action would add|no write index is defined|pipeline with id"
              + " \\[|only write ops with)");

  private static final Pattern CURRENT_VERSION =
      Pattern.compile("current version \\[(\\d{1,19})] is higher");

  /** The result of one action. */
  sealed interface Outcome {

    /** The index reflects the action. */
    record Applied() implements Outcome {}

    /**
     * The action was not applied, because the stored document has this version, which is not lower.
     */
    record Conflict(long version) implements Outcome {}

    /** The engine will never accept this document. */
    record Rejected(String reason) implements Outcome {}
  }

  private final SearchSettings settings;
  private final String url;
  private final HttpClient client;

  /** The size at which a bulk request is split. A response with status 413 lowers it. */
  private int requestBytesMax = 4 << 20;

  SearchEngine(SearchSettings settings) {
    this.settings = settings;
    url = settings.getString(SearchSettings.URL).replaceFirst("/+$", "");
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(CONNECT_TIMEOUT);
    String authority = settings.getString(SearchSettings.CA_FILE);
    client = (authority.isEmpty() ? builder : builder.sslContext(trusting(authority))).build();
  }

  /**
   * Checks that the engine is reachable and accepts the credentials. The user does not need
   * permission for the request that is used.
   */
  void checkConnection() {
    HttpResponse<String> response = send(request("/").timeout(CONNECT_TIMEOUT));
    // Elasticsearch sends this header to authenticated clients, even if it serves nothing at its
    // root.
    boolean isKnown =
        response.statusCode() != 401
            && response.headers().firstValue("X-Elastic-Product").isPresent();
    if (!isKnown && response.statusCode() != 403 && !read(response).path("version").has("number")) {
      throw unexpectedServer();
    }
  }

  /**
   * Sends actions, and returns their outcomes in the same order. They take several requests if they
   * are large, or if the engine or a proxy has rejected a request for its size.
   */
  List<Outcome> bulk(List<BulkAction> actions) {
    List<byte[]> encoded = actions.stream().map(BulkAction::encode).toList();
    List<Outcome> outcomes = new ArrayList<>();
    while (outcomes.size() < encoded.size()) {
      ByteArrayOutputStream body = new ByteArrayOutputStream();
      int end = outcomes.size();
      do {
        body.writeBytes(encoded.get(end++));
      } while (end < encoded.size() && body.size() + encoded.get(end).length <= requestBytesMax);
      int count = end - outcomes.size();
      HttpResponse<String> response =
          send(
              request("/_bulk?filter_path=items.*.status,items.*.error")
                  .timeout(BULK_TIMEOUT)
                  .header("Content-Type", "application/x-ndjson")
                  .POST(HttpRequest.BodyPublishers.ofByteArray(body.toByteArray())));
      if (response.statusCode() != 413) {
        outcomes.addAll(outcomes(response, count));
      } else if (count > 1) {
        requestBytesMax = body.size() / 2;
      } else {
        outcomes.add(
            new Outcome.Rejected(
                "%s rejects the document as too large (%d bytes): raise http.max_content_length, or the limit of the proxy before the engine"
                    .formatted(url, body.size())));
      }
    }
    return outcomes;
  }

  private List<Outcome> outcomes(HttpResponse<String> response, int count) {
    JsonNode items = read(response).path("items");
    if (items.size() != count) {
      throw unexpectedServer();
    }
    return items.valueStream().map(this::outcome).toList();
  }

  private Outcome outcome(JsonNode result) {
    JsonNode item = result.valueStream().findFirst().orElseThrow(this::unexpectedServer);
    int status = item.path("status").asInt();
    if (status / 100 == 2 || (result.has("delete") && status == 404)) {
      return new Outcome.Applied();
    }
    String type = item.at("/error/type").asText();
    String reason = item.at("/error/reason").asText(type);
    Matcher current = CURRENT_VERSION.matcher(reason);
    if (status == 409 && current.find()) {
      return new Outcome.Conflict(Long.parseLong(current.group(1)));
    }
    if (status != 400 || type.contains("index_") || ENGINE_ERRORS.matcher(reason).find()) {
      // The index is busy, closed or read-only, so every document would become a dead letter.
      throw new RetriableException(
          "%s is not accepting documents (%d %s): %s".formatted(url, status, type, reason));
    }
    return new Outcome.Rejected(reason);
  }

  /** Returns a stored document, or a missing node if it does not exist or may not be read. */
  JsonNode source(BulkAction.Document document) {
    HttpResponse<String> response =
        send(
            request("/%s/_doc/%s".formatted(encoded(document.index()), encoded(document.id())))
                .timeout(BULK_TIMEOUT));
    return response.statusCode() == 404 || response.statusCode() == 403
        ? MissingNode.getInstance()
        : read(response).path("_source");
  }

  /**
   * Returns the mapping of each index with this name or alias. The list is empty if there is none,
   * or if the user may not see it.
   */
  List<JsonNode> mappings(String index) {
    HttpResponse<String> response =
        send(request("/%s/_mapping".formatted(encoded(index))).timeout(BULK_TIMEOUT));
    return Set.of(400, 403, 404).contains(response.statusCode())
        ? List.of()
        : read(response).valueStream().map(each -> each.path("mappings")).toList();
  }

  /**
   * Creates an index, unless it exists, the user lacks the permission, or the engine rejects the
   * mapping.
   */
  void createIfPossible(String index, JsonNode mapping) {
    putIfPossible("/" + encoded(index), JSON.createObjectNode().set("mappings", mapping));
  }

  /**
   * Replaces parts of a mapping, unless the user lacks the permission or the engine rejects them.
   */
  void updateMappingIfPossible(String index, JsonNode parts) {
    putIfPossible("/%s/_mapping".formatted(encoded(index)), parts);
  }

  private void putIfPossible(String path, JsonNode body) {
    HttpResponse<String> response =
        send(
            request(path)
                .timeout(BULK_TIMEOUT)
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(body.toString())));
    if (response.statusCode() != 400 && response.statusCode() != 403) {
      var _ = read(response);
    }
  }

  /**
   * Returns whether a name is a data stream or would become one, as far as the user may see that.
   */
  boolean isDataStream(String name) {
    JsonNode found = lookUp("/_resolve/index/" + encoded(name));
    if (found.valueStream().anyMatch(each -> !each.isEmpty())) {
      return !found.path("data_streams").isEmpty();
    }
    return lookUp("/_index_template")
        .path("index_templates")
        .valueStream()
        .map(each -> each.path("index_template"))
        .filter(template ->
            template
                .path("index_patterns")
                .valueStream()
                .anyMatch(pattern ->
                    name.matches(Pattern.quote(pattern.asText()).replace("*", "\\E.*\\Q"))))
        .max(Comparator.comparingLong(template -> template.path("priority").asLong()))
        .filter(template -> template.has("data_stream"))
        .isPresent();
  }

  private JsonNode lookUp(String path) {
    HttpResponse<String> response = send(request(path).timeout(CONNECT_TIMEOUT));
    return response.statusCode() == 200 ? read(response) : MissingNode.getInstance();
  }

  private static String encoded(String segment) {
    return URLEncoder.encode(segment, UTF_8).replace("+", "%20");
  }

  private HttpRequest.Builder request(String path) {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + path));
    String key = settings.getPassword(SearchSettings.API_KEY).value();
    String user = settings.getString(SearchSettings.USER);
    if (!key.isEmpty()) {
      request.header("Authorization", "ApiKey " + key);
    } else if (!user.isEmpty()) {
      String credentials = user + ":" + settings.getPassword(SearchSettings.PASSWORD).value();
      request.header(
          "Authorization",
          "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8)));
    }
    return request;
  }

  private HttpResponse<String> send(HttpRequest.Builder request) {
    try {
      return client.send(
          request.build(),
          HttpResponse.BodyHandlers.limiting(
              HttpResponse.BodyHandlers.ofString(), RESPONSE_BYTES_MAX));
    } catch (IOException failure) {
      throw new RetriableException(
          "unable to connect to %s: %s"
              .formatted(url, Objects.toString(failure.getMessage(), "no response")));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new ConnectException(interrupted);
    }
  }

  private JsonNode read(HttpResponse<String> response) {
    int status = response.statusCode();
    if (status == 401) {
      throw new RetriableException("authentication failed at " + url);
    }
    if (status != 200) {
      String message =
          "%s responded with status %d: %s"
              .formatted(url, status, Causes.shortened(response.body(), 300));
      throw status == 400 || status == 413
          ? new ConnectException(message)
          : new RetriableException(message);
    }
    try {
      return JSON.readTree(response.body());
    } catch (JsonProcessingException _) {
      throw unexpectedServer();
    }
  }

  private RetriableException unexpectedServer() {
    return new RetriableException(
        "unable to connect to %s: the server is neither Elasticsearch nor OpenSearch"
            .formatted(url));
  }

  private static SSLContext trusting(String file) {
    try {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      for (Certificate each : PemFile.certificates(Path.of(file))) {
        trusted.setCertificateEntry("authority-" + trusted.size(), each);
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException failure) {
      throw new ConnectException(
          "%s: %s is not a readable PEM certificate file".formatted(SearchSettings.CA_FILE, file),
          failure);
    }
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
