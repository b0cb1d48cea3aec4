package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Validates the requests and responses of tests against the OpenAPI document. The status, the media
 * type and every field must be documented.
 */
final class ApiDocument {

  private static final SchemaRegistry SCHEMAS =
      SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);

  private final JsonNode document;
  private final Map<JsonNode, Schema> known = new ConcurrentHashMap<>();

  private ApiDocument(JsonNode document) {
    this.document = document;
  }

  static ApiDocument read() {
    try (InputStream in = OpenApi.class.getResourceAsStream("openapi.json")) {
      JsonNode document = Responses.JSON.readTree(in);
      rejectOtherFields(document.path("components").path("schemas"));
      rejectOtherFields(document.path("paths"));
      return new ApiDocument(document);
    } catch (IOException failure) {
      throw new IllegalStateException(failure);
    }
  }

  private static void rejectOtherFields(JsonNode node) {
    if (node.path("properties").isObject() && node.path("type").asText().equals("object")) {
      ((ObjectNode) node).put("additionalProperties", false);
    }
    node.forEach(ApiDocument::rejectOtherFields);
  }

  /**
   * Validates one request and its response. Paths that are not served are not documented.
   *
   * @param sent the request body, which is validated unless the response is an error; null if there
   *     is none
   */
  void check(String method, @Nullable String sent, HttpResponse<String> result) throws IOException {
    JsonNode operation = operation(method, result.uri().getRawPath());
    if (operation == null) {
      assertThat(result.statusCode()).isIn(404, 405);
      return;
    }
    String description = method + " " + result.uri() + ": " + result.statusCode() + " ";
    int status = result.statusCode();
    JsonNode response = operation.path("responses").path(Integer.toString(status));
    if (response.isMissingNode()) {
      response = operation.path("responses").path(status / 100 + "XX");
    }
    assertThat(response.isMissingNode()).as(description + "is not documented").isFalse();
    JsonNode content = resolved(response).path("content");
    String type = result.headers().firstValue("Content-Type").orElse("").split(";")[0].trim();
    if (result.body().isEmpty()) {
      // A stream may have no records.
      assertThat(content.isMissingNode() || content.has("text/event-stream"))
          .as(description + "is empty")
          .isTrue();
    } else {
      assertThat(content.has(type)).as(description + type + " is not documented").isTrue();
      validate(content.path(type).path("schema"), type, result.body(), description);
    }
    if (sent != null && isJson(sent) && status < 300) {
      JsonNode bodies = operation.path("requestBody").path("content");
      assertThat(bodies.isEmpty())
          .as(description + "takes a body that is not documented")
          .isFalse();
      validate(bodies.iterator().next().path("schema"), "json", sent, description + "sent ");
    }
  }

  /**
   * Returns whether the body is JSON. A malformed record stream is rejected after the response has
   * started.
   */
  private static boolean isJson(String sent) {
    return sent.startsWith("{");
  }

  /** Returns the first matching operation, preferring paths without variables. */
  private @Nullable JsonNode operation(String method, String path) {
    List<JsonNode> fitting = new ArrayList<>();
    document
        .path("paths")
        .properties()
        .forEach(each -> {
          String pattern = each.getKey().replaceAll("\\{\\w+}", "[^/]+");
          JsonNode operation = each.getValue().path(method.toLowerCase(java.util.Locale.ROOT));
          if (path.matches(pattern) && !operation.isMissingNode()) {
            fitting.add(each.getKey().contains("/-/") ? 0 : fitting.size(), operation);
          }
        });
    return fitting.isEmpty() ? null : fitting.getFirst();
  }

  private JsonNode resolved(JsonNode node) {
    return node.has("$ref") ? document.at(node.path("$ref").asText().substring(1)) : node;
  }

  /** Validates every value in a body, which may be a stream of values. */
  private void validate(JsonNode schema, String type, String body, String description)
      throws IOException {
    if (!type.contains("json")) {
      return;
    }
    Schema compiled = known.computeIfAbsent(schema, this::compiled);
    try (JsonParser values = Responses.JSON.createParser(body)) {
      while (values.nextToken() != null) {
        JsonNode value = values.readValueAsTree();
        assertThat(compiled.validate(value)).as(description + value).isEmpty();
      }
    }
  }

  private Schema compiled(JsonNode schema) {
    ObjectNode whole = schema.deepCopy();
    whole.set("components", document.path("components"));
    return SCHEMAS.getSchema(whole);
  }
}
