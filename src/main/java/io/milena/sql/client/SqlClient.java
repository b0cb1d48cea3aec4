package io.milena.sql.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * A client of the SQL server's REST API. It sends its properties and variables with each request.
 */
public final class SqlClient {

  private static final int CONNECT_TIMEOUT_MS = 10_000;

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  /** Reports that the server has rejected a request, or that a query has failed. */
  public static final class RejectedException extends RuntimeException {
    RejectedException(String message) {
      super(message);
    }
  }

  private final String url;
  private final @Nullable String authorization;
  private final Map<String, String> properties = new LinkedHashMap<>();
  private final Map<String, String> variables = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
  private @Nullable SSLSocketFactory tls;
  private String query = "";

  private SqlClient(String url, @Nullable String authorization) {
    this.url = url.replaceFirst("/+$", "");
    this.authorization = authorization;
  }

  /** Creates a client that acts as the operator of a local server. */
  public static SqlClient of(ServerDirectory.Endpoint endpoint) {
    return new SqlClient(endpoint.url(), "Bearer " + endpoint.token());
  }

  /** Creates a client that authenticates as a user of the cluster. */
  public static SqlClient of(String url, String user, String password) {
    return new SqlClient(
        url, "Basic " + Base64.getEncoder().encodeToString(Utils.utf8(user + ":" + password)));
  }

  /** Creates a client that sends no password, for an open cluster or a client certificate. */
  public static SqlClient of(String url) {
    return new SqlClient(url, null);
  }

  /** Replaces the JVM's default trust store and certificate for HTTPS, and returns this client. */
  public SqlClient useTls(@Nullable SSLSocketFactory tls) {
    this.tls = tls;
    return this;
  }

  /** Selects the server that a node relays to by its {@code ksql.service.id}. */
  public void useService(String service) {
    query = "?service=" + URLEncoder.encode(service, UTF_8);
  }

  /** Returns the properties of the session, which the caller may change. */
  public Map<String, String> properties() {
    return properties;
  }

  /** Returns the variables of the session, which the caller may change. */
  public Map<String, String> variables() {
    return variables;
  }

  /** Returns the server's version and service ID. */
  public JsonNode info() throws IOException {
    return read(send("/info", null)).path("KsqlServerInfo");
  }

  /** Executes statements that return no rows, and returns an array of their results. */
  public JsonNode execute(String script) throws IOException {
    return read(send("/ksql", body(script)));
  }

  /** Creates what a script defines and what does not exist yet, or only validates that. */
  public JsonNode apply(String script, boolean isDryRun) throws IOException {
    return read(send("/ksql", body(script).put(isDryRun ? "dryRun" : "apply", true)));
  }

  /** Starts a SELECT or PRINT. */
  public Result query(String statement) throws IOException {
    return new Result(send("/query", body(statement)));
  }

  private ObjectNode body(String sql) {
    return JSON.valueToTree(
        Map.of("ksql", sql, "streamsProperties", properties, "sessionVariables", variables));
  }

  private HttpURLConnection send(String path, @Nullable JsonNode body) throws IOException {
    HttpURLConnection http =
        (HttpURLConnection) URI.create(url + path + query).toURL().openConnection(Proxy.NO_PROXY);
    http.setConnectTimeout(CONNECT_TIMEOUT_MS);
    http.setInstanceFollowRedirects(false);
    if (tls != null && http instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(tls);
    }
    if (authorization != null) {
      http.setRequestProperty("Authorization", authorization);
    }
    if (body != null) {
      byte[] json = JSON.writeValueAsBytes(body);
      http.setDoOutput(true);
      http.setRequestProperty("Content-Type", "application/json");
      // Otherwise a request whose connection breaks is sent again, which would repeat an INSERT.
      http.setFixedLengthStreamingMode(json.length);
      try (OutputStream out = http.getOutputStream()) {
        out.write(json);
      }
    }
    if (http.getResponseCode() == HttpURLConnection.HTTP_UNAUTHORIZED) {
      throw new RejectedException(
          url + " does not accept these credentials. Specify a SCRAM user with --command-config.");
    }
    if (http.getResponseCode() != HttpURLConnection.HTTP_OK) {
      try (InputStream error =
          Objects.requireNonNullElseGet(http.getErrorStream(), InputStream::nullInputStream)) {
        throw new RejectedException(
            JSON.readTree(error).path("message").asText("HTTP status " + http.getResponseCode()));
      }
    }
    return http;
  }

  private static JsonNode read(HttpURLConnection http) throws IOException {
    try (InputStream in = http.getInputStream()) {
      return JSON.readTree(in);
    }
  }

  /** The messages of a running query. Closing the result stops the query. */
  public static final class Result implements AutoCloseable {
    private final HttpURLConnection http;
    private final BufferedReader lines;
    private final JsonNode header;
    private boolean isComplete;

    private Result(HttpURLConnection http) throws IOException {
      this.http = http;
      this.lines = new BufferedReader(new InputStreamReader(http.getInputStream(), UTF_8));
      this.header = requireNonNull(next()).path("header");
    }

    public List<String> columnNames() {
      return header.path("columnNames").valueStream().map(JsonNode::asText).toList();
    }

    /** Returns whether the query runs until it is stopped or reaches its limit. */
    public boolean isUnbounded() {
      return header.path("unbounded").asBoolean();
    }

    /**
     * Waits for the next message, which is an object with the field {@code row} or {@code warning}.
     * While the query is idle, a message without these fields arrives several times per second.
     *
     * @return null at the end of the result
     * @throws RejectedException if the query has failed
     */
    public @Nullable JsonNode next() throws IOException {
      String line = isComplete ? null : lines.readLine();
      if (line == null && !isComplete) {
        throw new EOFException(
            "the SQL server closed the connection before the result was complete");
      }
      if (line == null) {
        return null;
      }
      // The response is a JSON array with one element per line.
      isComplete = line.endsWith("]");
      JsonNode message =
          JSON.readTree(
              line.isEmpty() ? "{}" : line.substring(line.indexOf('{'), line.length() - 1));
      if (message.has("errorMessage")) {
        throw new RejectedException(message.at("/errorMessage/message").asText());
      }
      return isComplete ? null : message;
    }

    @Override
    public void close() throws IOException {
      if (isComplete) {
        lines.close();
      } else {
        http.disconnect();
      }
    }
  }
}
