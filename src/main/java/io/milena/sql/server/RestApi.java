package io.milena.sql.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import io.milena.common.BuildInfo;
import io.milena.sql.engine.Engine;
import io.milena.sql.engine.Session;
import io.milena.sql.engine.User;
import io.milena.sql.http.QueryHealth;
import io.milena.sql.http.RelayMessage;
import io.milena.sql.http.SqlEndpoints;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Script;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves ksqlDB's REST API. Every request must be authenticated. */
final class RestApi implements HttpHandler {

  private static final Logger LOG = LoggerFactory.getLogger(RestApi.class);
  private static final int BODY_BYTES_MAX = SqlEndpoints.BODY_BYTES_MAX;
  private static final JsonMapper JSON =
      JsonMapper.builder().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS).build();

  /** The error codes of ksqlDB, which begin with the HTTP status. */
  private static final int BAD_REQUEST = 40_000;

  private static final int BAD_STATEMENT = 40_001;
  private static final int UNAUTHORIZED = 40_100;
  private static final int FORBIDDEN = 40_300;
  private static final int NOT_FOUND = 40_400;
  private static final int SERVER_ERROR = 50_000;
  private static final int UNAVAILABLE = 50_300;

  private static final class RequestException extends RuntimeException {
    final int code;

    RequestException(int code, String message) {
      super(message);
      this.code = code;
    }
  }

  private final Engine engine;
  private final Users users;
  private final ServerSettings settings;

  RestApi(Engine engine, Users users, ServerSettings settings) {
    this.engine = engine;
    this.users = users;
    this.settings = settings;
  }

  /** Serves a request to the server's own port. */
  @Override
  public void handle(HttpExchange http) throws IOException {
    try (http) {
      serve(new DirectExchange(http), () -> authenticate(http));
    }
  }

  /** Rejects a request to the port of a server that is not active. */
  static void rejectAsStandby(HttpExchange http) throws IOException {
    try (http) {
      fail(
          new DirectExchange(http),
          error(
              UNAVAILABLE,
              "This SQL server is a standby. Send the request to the HTTP port of a node."));
    }
  }

  /** Serves a request that a node has relayed. */
  void handle(RelayedExchange exchange) throws IOException {
    serve(exchange, () -> attested(exchange.request()));
  }

  private void serve(Exchange exchange, Supplier<User> user) throws IOException {
    try {
      route(exchange, user.get());
    } catch (RuntimeException | StackOverflowError | AssertionError | LinkageError failure) {
      fail(exchange, error(failure));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private User authenticate(HttpExchange http) {
    return users
        .authenticate(http.getRequestHeaders().getFirst("Authorization"))
        .orElseThrow(() -> {
          http.getResponseHeaders().set("WWW-Authenticate", "Basic realm=\"Milena SQL\"");
          return new RequestException(
              UNAUTHORIZED,
              "Send the token in the server's file server.ready, or the password of a user of a"
                  + " secured cluster.");
        });
  }

  private User attested(RelayMessage.Request request) {
    if (request.isOperator()) {
      return users.operator();
    }
    return users
        .attested(request.principal())
        .orElseThrow(() ->
            new RequestException(
                FORBIDDEN,
                "The SQL server cannot act as %s. It must connect to the cluster with SASL, and the user must exist in 'bin/milena users list'."
                    .formatted(request.principal())));
  }

  private void route(Exchange exchange, User user) throws IOException, InterruptedException {
    switch (exchange.resource()) {
      case "GET /info" -> send(exchange, HttpURLConnection.HTTP_OK, info(user));
      case "GET /healthcheck" -> checkHealth(exchange, user);
      case QueryHealth.RESOURCE -> {
        if (!user.name().equals(User.OPERATOR)) {
          throw new RequestException(FORBIDDEN, "Only the operator can see all queries.");
        }
        send(exchange, HttpURLConnection.HTTP_OK, JSON.valueToTree(engine.health()));
      }
      case "POST /ksql" -> execute(exchange, user, body(exchange));
      case "POST /query" -> query(exchange, user, ResultWriter.Protocol.MESSAGES);
      case "POST /query-stream" ->
          query(
              exchange,
              user,
              exchange.accept().startsWith("application/json")
                  ? ResultWriter.Protocol.ARRAY
                  : ResultWriter.Protocol.DELIMITED);
      case "POST /inserts-stream" -> insert(exchange, user);
      case "POST /close-query" -> {
        if (!engine.closeQuery(user, body(exchange).path("queryId").asText())) {
          throw new RequestException(BAD_REQUEST, "You have no running query with this queryId.");
        }
        send(exchange, HttpURLConnection.HTTP_OK, JSON.createObjectNode());
      }
      default ->
          throw new RequestException(
              NOT_FOUND,
              "The server supports GET /info and /healthcheck, and POST /ksql, /query,"
                  + " /query-stream, /inserts-stream and /close-query.");
    }
  }

  private JsonNode info(User user) {
    ObjectNode info = JSON.createObjectNode();
    info.putObject("KsqlServerInfo")
        .put("version", BuildInfo.current().version().orElse("unknown"))
        .put("kafkaClusterId", user.cluster().id())
        .put("ksqlServiceId", settings.serviceId())
        .put("serverStatus", "RUNNING");
    return info;
  }

  private static void checkHealth(Exchange exchange, User user) throws IOException {
    ObjectNode health = JSON.createObjectNode().put("isHealthy", true);
    ObjectNode kafka = health.putObject("details").putObject("kafka").put("isHealthy", true);
    try {
      var _ = user.cluster().topicNames();
      send(exchange, HttpURLConnection.HTTP_OK, health);
    } catch (StatementException failure) {
      kafka.put("isHealthy", false).put("message", failure.getMessage());
      send(exchange, HttpURLConnection.HTTP_UNAVAILABLE, health.put("isHealthy", false));
    }
  }

  /**
   * Executes statements until one fails. The error then contains the results of those before it.
   */
  private void execute(Exchange exchange, User user, JsonNode body)
      throws IOException, InterruptedException {
    Session session = session(user, body);
    ArrayNode results = JSON.createArrayNode();
    List<Script.Entry> script = statements(body);
    session.begin(script);
    for (Script.Entry entry : script) {
      try {
        engine.execute(session, entry).ifPresent(results::add);
      } catch (RuntimeException | StackOverflowError | AssertionError | LinkageError failure) {
        fail(
            exchange,
            error(failure).put("statementText", entry.text() + ";").set("entities", results));
        return;
      }
    }
    send(exchange, HttpURLConnection.HTTP_OK, results);
  }

  private void query(Exchange exchange, User user, ResultWriter.Protocol protocol)
      throws IOException, InterruptedException {
    JsonNode body = body(exchange);
    List<Script.Entry> statements = statements(body);
    if (statements.size() != 1) {
      throw new RequestException(
          BAD_STATEMENT, "Send exactly one SELECT or PRINT, and its settings as properties.");
    }
    ResultWriter result = new ResultWriter(exchange, protocol);
    try {
      engine.query(session(user, body), statements.getFirst(), result);
      result.finish(null);
    } catch (RuntimeException | StackOverflowError | AssertionError | LinkageError failure) {
      if (!result.hasStarted()) {
        throw failure;
      }
      result.finish(error(failure));
    }
  }

  private void insert(Exchange exchange, User user) throws IOException, InterruptedException {
    List<JsonNode> values = values(exchange);
    if (values.isEmpty() || !values.getFirst().path("target").isTextual()) {
      throw new RequestException(
          BAD_REQUEST, "Send {\"target\": \"NAME\"}, and then a JSON object for each row.");
    }
    JsonNode arguments = values.getFirst();
    List<JsonNode> rows = values.subList(1, values.size());
    engine.insert(session(user, arguments), arguments.path("target").asText(), rows);
    try (Writer out =
        new OutputStreamWriter(exchange.respond(HttpURLConnection.HTTP_OK, true), UTF_8)) {
      for (int sequence = 0; sequence < rows.size(); sequence++) {
        out.write(JSON.createObjectNode().put("status", "ok").put("seq", sequence) + "\n");
      }
    }
  }

  private static List<Script.Entry> statements(JsonNode body) {
    JsonNode sql = body.has("ksql") ? body.path("ksql") : body.path("sql");
    if (!sql.isTextual()) {
      throw new RequestException(
          BAD_REQUEST, "The request needs the statements in the field \"ksql\" or \"sql\".");
    }
    return Script.split(sql.asText());
  }

  private Session session(User user, JsonNode body) {
    Session.Purpose purpose =
        body.path("dryRun").asBoolean()
            ? Session.Purpose.DRY_RUN
            : body.path("apply").asBoolean() ? Session.Purpose.APPLY : Session.Purpose.EXECUTE;
    return new Session(
        user,
        purpose,
        settings.sessionDefaults(),
        strings(body.path(body.has("properties") ? "properties" : "streamsProperties")),
        strings(body.path("sessionVariables")));
  }

  private static Map<String, String> strings(JsonNode object) {
    return object
        .propertyStream()
        .collect(Collectors.toMap(Map.Entry::getKey, property -> property.getValue().asText()));
  }

  private static JsonNode body(Exchange exchange) throws IOException {
    List<JsonNode> values = values(exchange);
    if (values.size() != 1) {
      throw new RequestException(BAD_REQUEST, "The body must be one JSON object.");
    }
    return values.getFirst();
  }

  /** Parses a body that is a sequence of JSON values. */
  private static List<JsonNode> values(Exchange exchange) throws IOException {
    byte[] body = exchange.body().readNBytes(BODY_BYTES_MAX + 1);
    if (body.length > BODY_BYTES_MAX) {
      throw new RequestException(
          BAD_REQUEST,
          "The request exceeds the limit of "
              + BODY_BYTES_MAX
              + " bytes. Send fewer statements at a time.");
    }
    try (JsonParser parser = JSON.createParser(body)) {
      List<JsonNode> values = new ArrayList<>();
      while (parser.nextToken() != null) {
        values.add(parser.readValueAsTree());
      }
      return values;
    } catch (JsonProcessingException malformed) {
      throw new RequestException(
          BAD_REQUEST, "The request is not valid JSON: " + malformed.getOriginalMessage());
    }
  }

  private static ObjectNode error(Throwable failure) {
    return switch (failure) {
      case RequestException rejected -> error(rejected.code, rejected.getMessage());
      case SqlException invalid -> {
        ObjectNode error = error(BAD_STATEMENT, invalid.getMessage());
        yield error.set("position", JSON.valueToTree(invalid.position()));
      }
      case StatementException _ -> {
        LOG.debug("A statement has failed", failure);
        yield error(BAD_STATEMENT, failure.getMessage());
      }
      case KafkaException _ -> error(BAD_STATEMENT, StatementException.describe(failure));
      case StackOverflowError _ ->
          error(BAD_STATEMENT, "The statement is too complex. Split it into several.");
      default -> {
        LOG.error("A request has failed unexpectedly", failure);
        yield error(
            SERVER_ERROR,
            "Unexpected failure: %s. The server's log has the details."
                .formatted(StatementException.describe(failure)));
      }
    };
  }

  private static ObjectNode error(int code, @Nullable String message) {
    return JSON.createObjectNode()
        .put("@type", code == BAD_STATEMENT ? "statement_error" : "generic_error")
        .put("error_code", code)
        .put("message", message);
  }

  private static void fail(Exchange exchange, ObjectNode error) throws IOException {
    send(exchange, error.path("error_code").asInt() / 100, error);
  }

  private static void send(Exchange exchange, int status, JsonNode body) throws IOException {
    byte[] json = JSON.writeValueAsBytes(body);
    try (OutputStream out = exchange.respond(status, false)) {
      out.write(json);
    }
  }
}
