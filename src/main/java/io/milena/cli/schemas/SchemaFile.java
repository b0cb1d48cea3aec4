package io.milena.cli.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.CliException;
import io.milena.cli.Failures;
import io.milena.common.files.TextFile;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.payload.JsonPayload;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Reads a schema from a file, whose extension determines its type. */
public final class SchemaFile {

  /** The type of schema for each file extension. */
  public static final Map<String, String> TYPES =
      Map.of("avsc", "AVRO", "proto", "PROTOBUF", "json", "JSON");

  /** The types of Avro that JSON Schema does not have. */
  private static final Set<String> AVRO_TYPES =
      Set.of("record", "enum", "fixed", "map", "int", "long", "float", "double", "bytes");

  private SchemaFile() {}

  /**
   * Returns the schema in a file, which is not validated yet.
   *
   * @throws CliException if it cannot be read, or evidently is not a schema of its type
   */
  public static SchemaContent read(Path file, List<SchemaReference> referred) {
    String name = file.toString();
    String type = TYPES.get(name.substring(name.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT));
    if (type == null) {
      throw CliException.usage(name + " is not a schema: specify a .avsc, .proto or .json file");
    }
    try {
      String text = TextFile.read(file);
      // The registry would take an empty schema for a request to reuse the latest one.
      if (text.isBlank()) {
        throw CliException.usage(name + " is empty");
      }
      if (!type.equals("PROTOBUF")) {
        requireSchema(name, type, text);
      }
      return new SchemaContent(type, text, referred, null, null);
    } catch (IOException failure) {
      throw Failures.failed("read the schema " + file, failure);
    }
  }

  /** Any object is a JSON Schema, so the registry would accept the wrong file. */
  private static void requireSchema(String name, String type, String text) {
    JsonNode json;
    try {
      json = JsonPayload.tree(text);
    } catch (InvalidPayloadException _) {
      return; // Avro allows comments, and the registry reports syntax errors.
    }
    if (json.path("schema").isTextual() && !json.has("type") && !json.has("$schema")) {
      throw CliException.usage(
          "%s is a request or response of the registry, not a schema: extract the schema, as in jq -r .schema %s > schema.%s"
              .formatted(name, name, extension(json.path("schemaType").asText("AVRO"))));
    }
    if (type.equals("JSON")
        && (json.isArray() || AVRO_TYPES.contains(json.path("type").asText()))) {
      throw CliException.usage(
          name + " looks like an Avro schema, but .json means JSON Schema: rename it to .avsc");
    }
    if (type.equals("AVRO")
        && (json.has("$schema") || json.path("type").asText().equals("object"))) {
      throw CliException.usage(
          name + " looks like a JSON Schema, but .avsc means Avro: rename it to .json");
    }
  }

  private static String extension(String type) {
    return TYPES.entrySet().stream()
        .filter(each -> each.getValue().equals(type))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse("avsc");
  }
}
