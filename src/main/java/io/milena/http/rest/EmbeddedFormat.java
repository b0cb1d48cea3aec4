package io.milena.http.rest;

import akka.http.javadsl.model.MediaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.JsonDocument;
import java.util.Base64;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** How keys and values stand in the JSON of version 2, and of version 1 before it. */
enum EmbeddedFormat {
  /** Base64. */
  BINARY("application/vnd.kafka.binary.v2+json", null),
  /** As JSON, which is what is written, too. */
  JSON("application/vnd.kafka.json.v2+json", null),
  /** In Avro's JSON encoding; written as Confluent's serializers do, like the next two. */
  AVRO("application/vnd.kafka.avro.v2+json", "AVRO"),
  JSONSCHEMA("application/vnd.kafka.jsonschema.v2+json", "JSON"),
  PROTOBUF("application/vnd.kafka.protobuf.v2+json", "PROTOBUF");

  /** What clients of version 1 send, too: it is the binary format. */
  private static final String FIRST_DEFAULT = "application/vnd.kafka.v1+json";

  private final String mediaType;

  private final @Nullable String schemaType;

  EmbeddedFormat(String mediaType, @Nullable String schemaType) {
    this.mediaType = mediaType;
    this.schemaType = schemaType;
  }

  /** What the registry calls its schemas; null where it has none. */
  @Nullable String schemaType() {
    return schemaType;
  }

  /** The one for schemas of a type. */
  static EmbeddedFormat ofSchemas(String type) {
    return Stream.of(values())
        .filter(each -> type.equals(each.schemaType))
        .findFirst()
        .orElse(BINARY);
  }

  String mediaType() {
    return mediaType;
  }

  /** What clients of version 1 call it. */
  String firstMediaType() {
    return mediaType.replace("v2", "v1");
  }

  /** The format that a consumer asks for by name, {@code binary} without one. */
  static EmbeddedFormat named(String name) {
    return switch (name) {
      case "binary", "" -> BINARY;
      case "json" -> JSON;
      case "avro" -> AVRO;
      case "jsonschema" -> JSONSCHEMA;
      case "protobuf" -> PROTOBUF;
      default ->
          throw new HttpFailure(
              422,
              42204,
              "Invalid consumer configuration: format is binary, json, avro, jsonschema or"
                  + " protobuf, not "
                  + name);
    };
  }

  /** The format of a body that is being sent: nothing else tells text from Base64. */
  static EmbeddedFormat ofBody(Exchange exchange) {
    MediaType type = exchange.request().entity().getContentType().mediaType();
    String name = type.mainType() + "/" + type.subType();
    for (EmbeddedFormat each : values()) {
      if (name.equals(each.mediaType) || name.equals(each.firstMediaType())) {
        return each;
      }
    }
    if (name.equals(FIRST_DEFAULT)) {
      return BINARY;
    }
    throw new HttpFailure(
        415,
        415,
        "Content-Type is %s: send %s, or %s with Base64, or the like for avro, jsonschema or protobuf"
            .formatted(name, JSON.mediaType, BINARY.mediaType));
  }

  /** A key or value as it is read; null for what the format cannot show: what is no JSON. */
  @Nullable JsonNode encode(byte @Nullable [] bytes) {
    if (this == BINARY && bytes != null) {
      return TextNode.valueOf(Base64.getEncoder().encodeToString(bytes));
    }
    return bytes == null || bytes.length == 0 ? NullNode.instance : JsonDocument.parse(bytes);
  }
}
