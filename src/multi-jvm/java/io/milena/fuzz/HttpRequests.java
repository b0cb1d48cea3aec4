package io.milena.fuzz;

import static io.milena.fuzz.FuzzCluster.TENANT_TOPIC;
import static io.milena.fuzz.Mutations.pick;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.fuzz.FuzzRequest.Response;
import io.milena.fuzz.Mutations.Kind;
import io.milena.fuzz.Mutations.LongList;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import java.util.function.Function;

/** Generates HTTP requests from the OpenAPI document. See {@link KafkaRequests}. */
final class HttpRequests {

  /** A method at a path, with its parameters and the schemas of its body by content type. */
  record Operation(String method, String path, List<JsonNode> parameters, JsonNode bodies) {}

  private static final List<String> METHODS = List.of("POST", "PUT", "PATCH", "GET", "DELETE");
  private static final int DEPTH_MAX = 6;

  /** Longer values in a URI or a header are rejected before an endpoint sees them. */
  private static final int PARAMETER_BYTES_USUAL = 1_500;

  private static final String AVRO =
      "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"a\",\"type\":\"int\"}]}";

  private final JsonNode document;
  private final Random random;
  private final String clusterId;
  private Mutations mutations;
  private boolean isPlain;
  private String endpoint = "";
  private LongList unkeyed;
  private int entryIndex;

  HttpRequests(Random random, String clusterId) throws IOException {
    this.random = random;
    this.clusterId = clusterId;
    try (InputStream in = getClass().getResourceAsStream("/io/milena/http/openapi.json")) {
      document = new ObjectMapper().readTree(in);
    }
  }

  List<Operation> operations() {
    List<Operation> operations = new ArrayList<>();
    for (var path : document.get("paths").properties()) {
      for (var method : path.getValue().properties()) {
        List<JsonNode> parameters = new ArrayList<>();
        method.getValue().path("parameters").forEach(each -> parameters.add(resolve(each)));
        operations.add(
            new Operation(
                method.getKey().toUpperCase(Locale.ROOT),
                path.getKey(),
                parameters,
                method.getValue().at("/requestBody/content")));
      }
    }
    // Resources are created before they are read, and deleted last.
    operations.sort(Comparator.comparing(each -> METHODS.indexOf(each.method())));
    return operations;
  }

  private JsonNode resolve(JsonNode node) {
    return node.has("$ref") ? resolve(document.at(node.get("$ref").asText().substring(1))) : node;
  }

  /**
   * Returns a request.
   *
   * @param builder returns a request builder with the user's credentials for a path and query
   * @param isPlain whether to send a valid request, which creates the state that others need
   */
  FuzzRequest next(
      Operation operation,
      HttpClient client,
      Function<String, HttpRequest.Builder> builder,
      boolean isPlain) {
    List<String> types = new ArrayList<>();
    operation.bodies().fieldNames().forEachRemaining(types::add);
    String type = types.isEmpty() ? null : pick(types, random);
    JsonNode schema = type == null ? null : operation.bodies().get(type).path("schema");
    Map<Kind, List<String>> fields = new EnumMap<>(Kind.class);
    for (JsonNode parameter : operation.parameters()) {
      collect(parameter.get("name").asText(), parameter.path("schema"), fields);
    }
    if (schema != null) {
      collect("", schema, fields);
    }
    // Every request of the REST Proxy's version 3 has this ID, and checks it first.
    fields
        .values()
        .forEach(paths -> paths.removeIf(p -> p.equals("cluster_id") && random.nextInt(20) > 0));
    fields.values().removeIf(List::isEmpty);
    mutations = new Mutations(isPlain ? Map.of() : fields, random);
    this.isPlain = isPlain;
    endpoint = operation.path();

    String path = operation.path();
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    List<String> headers = new ArrayList<>();
    for (JsonNode parameter : operation.parameters()) {
      String name = parameter.get("name").asText();
      String value = parameterValue(name, parameter.path("schema"));
      // Streams and searches end only if they have a limit.
      boolean isSent =
          parameter.path("required").asBoolean()
              || mutations.isMutated(name)
              || name.matches("follow|timeout|topics?")
              || isUnusual();
      switch (parameter.get("in").asText()) {
        case "path" -> path = path.replace("{" + name + "}", value);
        case "query" -> query = isSent ? query.add(name + "=" + value) : query;
        default -> headers.addAll(isSent ? List.of(name, value) : List.of());
      }
    }
    StringBuilder json = new StringBuilder();
    if (schema != null) {
      write("", "", schema, json);
      headers.addAll(List.of("Content-Type", type));
    }
    byte[] body = json.toString().getBytes(ISO_8859_1);
    HttpRequest.Builder request =
        builder
            .apply(path + query)
            .method(operation.method(), HttpRequest.BodyPublishers.ofByteArray(body));
    for (int i = 0; i < headers.size(); i += 2) {
      request.header(headers.get(i), headers.get(i + 1));
    }
    return new FuzzRequest(
        operation.method() + " " + operation.path(),
        mutations.toString(),
        path.length() + query.length() + headers.toString().length() + body.length,
        () -> send(client, request.build()));
  }

  private static Response send(HttpClient client, HttpRequest request) {
    HttpResponse<byte[]> response;
    try {
      response = client.send(request, HttpResponse.BodyHandlers.ofByteArray());
    } catch (IOException | InterruptedException closed) {
      // A node closes the connection after a rejection, possibly while the client is still sending.
      return Response.NONE;
    }
    List<String> problems = new ArrayList<>();
    if (response.statusCode() == 500) {
      problems.add("responds with 500");
    } else if (response.statusCode() >= 400
        && Mutations.quotesLongText(withoutStatement(response.body()))) {
      problems.add("quotes a long input in a message");
    }
    String error =
        response.statusCode() < 400
            ? ""
            : "%d %.200s".formatted(response.statusCode(), new String(response.body(), ISO_8859_1));
    return new Response(response.body().length, error, problems);
  }

  /** As in ksqlDB, an error of the SQL server returns the whole statement beside its message. */
  private static byte[] withoutStatement(byte[] body) {
    return new String(body, ISO_8859_1)
        .replaceAll("\"statementText\":\"(?:[^\"\\\\]++|\\\\.)*+\"", "")
        .getBytes(ISO_8859_1);
  }

  private String parameterValue(String name, JsonNode schema) {
    StringBuilder json = new StringBuilder();
    write(name, name, schema, json);
    String text = mutations.text(name, json.toString().replaceAll("[\\[\\]\"]", ""));
    String encoded = URLEncoder.encode(text, ISO_8859_1).replace("+", "%20");
    if (encoded.length() <= PARAMETER_BYTES_USUAL || random.nextInt(8) == 0) {
      return encoded;
    }
    return encoded.substring(0, PARAMETER_BYTES_USUAL).replaceFirst("%.?$", "");
  }

  private void collect(String path, JsonNode reference, Map<Kind, List<String>> fields) {
    JsonNode schema = resolve(reference);
    if (path.split("/").length > DEPTH_MAX) {
      return;
    }
    schema.path("anyOf").forEach(choice -> collect(path, choice, fields));
    schema
        .path("properties")
        .properties()
        .forEach(field -> collect(path + "/" + field.getKey(), field.getValue(), fields));
    Kind kind =
        switch (typeOf(schema)) {
          case "array", "map" -> Kind.LIST;
          case "integer", "number" -> Kind.NUMBER;
          case "string" -> Kind.TEXT;
          default -> null;
        };
    if (kind != null) {
      fields.computeIfAbsent(kind, _ -> new ArrayList<>()).add(path);
    }
    if (kind == Kind.LIST) {
      collect(path + "[]", schema.path("items"), fields);
    }
  }

  private static String typeOf(JsonNode schema) {
    JsonNode type = schema.path("type");
    String name = (type.isArray() ? type.get(0) : type).asText("");
    if (schema.has("properties")) {
      return "object";
    }
    return name.equals("object") ? "map" : name.isEmpty() ? "string" : name;
  }

  private void write(String path, String name, JsonNode reference, StringBuilder json) {
    JsonNode schema = resolve(reference);
    if (schema.has("anyOf") && !schema.has("properties")) {
      write(path, name, schema.get("anyOf").get(random.nextInt(schema.get("anyOf").size())), json);
      return;
    }
    switch (path.split("/").length > DEPTH_MAX ? "null" : typeOf(schema)) {
      case "object" -> writeObject(path, schema, json);
      case "array" -> writeList(path, name, schema, json);
      case "map" -> writeList(path, name, schema, json);
      case "boolean" ->
          json.append(
              name.equals("validate_only") || (!name.equals("follow") && random.nextInt(4) == 0));
      case "integer", "number" -> {
        long plausible = name.matches("partition(_id)?|offset|from") ? 0 : 1;
        long number = mutations.number(path, plausible, random.nextBoolean() ? 32 : 64);
        json.append(unkeyed == null ? number : takeKey().key((int) number, entryIndex));
      }
      case "string" -> {
        String text = mutations.text(path, plausibleText(name, schema));
        quote(unkeyed == null ? text : takeKey().key(text, entryIndex), json);
      }
      default -> json.append("null");
    }
  }

  private void writeObject(String path, JsonNode schema, StringBuilder json) {
    String separator = "";
    json.append('{');
    for (var field : schema.get("properties").properties()) {
      String child = path + "/" + field.getKey();
      Map<Kind, List<String>> below = new EnumMap<>(Kind.class);
      collect(child, field.getValue(), below);
      if (schema.path("required").toString().contains('"' + field.getKey() + '"')
          || field.getKey().matches("name|value|schema|ksql|sql|topics?|records")
          || below.values().stream().flatMap(List::stream).anyMatch(mutations::isMutated)
          || isUnusual()) {
        json.append(separator).append('"').append(field.getKey()).append("\":");
        write(child, field.getKey(), field.getValue(), json);
        separator = ",";
      }
    }
    json.append('}');
  }

  /** Writes an array, or an object with arbitrary keys. */
  private void writeList(String path, String name, JsonNode schema, StringBuilder json) {
    boolean isMap = typeOf(schema).equals("map");
    LongList list = mutations.list(path);
    int size = list == null ? 1 : list.size();
    long seed = random.nextLong();
    json.append(isMap ? '{' : '[');
    for (int i = 0; i < size && (i == 0 || json.length() < FuzzRequest.BYTES_MAX); i++) {
      json.append(i == 0 ? "" : ",");
      if (list != null) {
        random.setSeed(seed);
        unkeyed = list;
        entryIndex = i;
      }
      if (isMap) {
        quote(list == null ? "key" : takeKey().key("key", i), json);
        json.append(':');
      }
      write(path + "[]", name, schema.path("items"), json);
    }
    if (list != null) {
      unkeyed = null;
    }
    json.append(isMap ? '}' : ']');
  }

  /** Returns whether an optional field that is not mutated is sent. */
  private boolean isUnusual() {
    return !isPlain && random.nextInt(16) == 0;
  }

  private LongList takeKey() {
    LongList list = unkeyed;
    unkeyed = null;
    return list;
  }

  /** Writes a JSON string, and leaves invalid UTF-8 as it is. */
  private static void quote(String text, StringBuilder json) {
    json.append('"');
    for (char c : text.toCharArray()) {
      json.append(c < ' ' || c == '"' || c == '\\' ? "\\u%04x".formatted((int) c) : c);
    }
    json.append('"');
  }

  private String plausibleText(String name, JsonNode schema) {
    JsonNode choices = schema.has("enum") ? schema.get("enum") : schema.path("examples");
    if (!choices.isEmpty()) {
      return choices.get(random.nextInt(choices.size())).asText();
    }
    return switch (name) {
      case "cluster_id" -> clusterId;
      case "schema", "key_schema", "value_schema" -> AVRO;
      case "ksql", "sql" ->
          endpoint.startsWith("/query")
              ? "SELECT * FROM mine;"
              : pick(List.of("SHOW STREAMS;", "DESCRIBE mine;", "SHOW TOPICS;"), random);
      // A group has one type, so the jobs get a group that other requests do not create.
      case "group" -> endpoint.startsWith("/jobs") ? TENANT_TOPIC + "Jobs" : TENANT_TOPIC;
      case "mode" -> "READWRITE";
      case "version" -> "latest";
      case "subject" -> TENANT_TOPIC + "-value";
      case "name" -> "retention.ms";
      case "instance" -> plausibleText("name", schema);
      case "partition", "partition_id" -> "0";
      case "value", "data" -> "86400000";
      case "from", "to" -> "earliest";
      case "service" -> "default";
      case "timeout", "limit" -> "10";
      default -> TENANT_TOPIC;
    };
  }
}
