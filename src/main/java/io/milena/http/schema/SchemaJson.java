package io.milena.http.schema;

import akka.http.javadsl.model.ContentType;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Exchange;
import io.milena.http.Responses;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaGuid;
import io.milena.schema.SchemaReference;
import io.milena.schema.SchemaVersion;
import io.milena.schema.Subjects;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletionStage;

/**
 * Builds the JSON for schemas. Clients before version 7.7 fail on unknown fields, so newer fields
 * are sent only to clients that declare that they accept them.
 */
final class SchemaJson {

  private static final ContentType TYPE =
      ContentTypes.parse("application/vnd.schemaregistry.v1+json");

  private final boolean isNewClient;
  private final boolean qualifiesReferences;

  SchemaJson(Exchange exchange) {
    this.qualifiesReferences =
        exchange.query("referenceFormat").filter("qualified"::equals).isPresent();
    this.isNewClient =
        exchange
            .request()
            .getHeader("Confluent-Accept-Unknown-Properties")
            .map(header -> header.value().equalsIgnoreCase("true"))
            .orElse(false);
  }

  boolean isNewClient() {
    return isNewClient;
  }

  /** Returns the JSON for a version of a subject. */
  ObjectNode version(SchemaVersion version) {
    return version(version, version.content().text());
  }

  /**
   * Returns the JSON for a version, with the schema text in the format that the client requested.
   */
  ObjectNode version(SchemaVersion version, String text) {
    ObjectNode json =
        Responses.object()
            .put("subject", version.subject())
            .put("version", version.version())
            .put("id", version.id());
    describe(version.content(), text, json);
    if (isNewClient) {
      json.put("ts", version.timestampMs());
      if (version.isDeleted()) {
        json.put("deleted", true);
      }
    }
    return json;
  }

  /** Returns the JSON for a registration. Older clients receive only the ID. */
  ObjectNode registered(SchemaVersion version, String text) {
    ObjectNode json = Responses.object().put("id", version.id());
    if (isNewClient) {
      json.put("version", version.version());
      describe(version.content(), text, json);
    }
    return json;
  }

  /**
   * Returns the JSON for a schema that was looked up by ID.
   *
   * @param text the schema in the format that the client requested
   */
  ObjectNode schema(SchemaContent content, String text) {
    ObjectNode json = Responses.object();
    describe(content, text, json);
    return json;
  }

  private void describe(SchemaContent content, String text, ObjectNode json) {
    if (isNewClient) {
      json.put("guid", SchemaGuid.of(content).toString());
    }
    if (isNewClient || !content.type().equals(SchemaContent.AVRO)) {
      json.put("schemaType", content.type());
    }
    if (!content.references().isEmpty()) {
      for (SchemaReference each : content.references()) {
        json.withArray("references")
            .addObject()
            .put("name", each.name())
            .put(
                "subject",
                qualifiesReferences
                    ? ":" + Subjects.context(each.subject()) + ":" + Subjects.plain(each.subject())
                    : each.subject())
            .put("version", each.version());
      }
    }
    if (content.metadata() != null) {
      json.set("metadata", content.metadata());
    }
    if (content.ruleSet() != null) {
      json.set("ruleSet", content.ruleSet());
    }
    json.put("schema", text);
  }

  /** Returns a completed stage with a JSON response. */
  static CompletionStage<HttpResponse> json(Object value) {
    return Responses.now(response(value));
  }

  /** Returns a response with a JSON node, or with a value converted to JSON. */
  static HttpResponse response(Object value) {
    JsonNode body = value instanceof JsonNode json ? json : Responses.JSON.valueToTree(value);
    return Responses.json(200, TYPE, body);
  }

  /** Returns a response with the raw schema text. */
  static HttpResponse text(String schema) {
    return HttpResponse.create()
        .withEntity(HttpEntities.create(TYPE, schema.getBytes(StandardCharsets.UTF_8)));
  }
}
