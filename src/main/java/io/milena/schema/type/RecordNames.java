package io.milena.schema.type;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Set;

/** Finds the names that {@code RecordNameStrategy} can derive from a schema. */
public final class RecordNames {

  private RecordNames() {}

  /**
   * Returns the full name of an Avro record, the title of a JSON Schema, or the full names of the
   * messages of a Protobuf file. The references of the schema are not needed.
   *
   * @return no names if the text cannot be parsed
   */
  public static Set<String> of(String type, String text) {
    try {
      if (type.equals("PROTOBUF")) {
        return Set.copyOf(
            ((ProtobufSchema) ParsedSchema.of(type, text, List.of(), false)).messages().keySet());
      }
      JsonNode schema = ExactJson.read(text);
      String name = schema.path(type.equals("JSON") ? "title" : "name").asText();
      String namespace =
          type.equals("JSON") || name.contains(".") ? "" : schema.path("namespace").asText("");
      return name.isEmpty()
          ? Set.of()
          : Set.of(namespace.isEmpty() ? name : namespace + "." + name);
    } catch (InvalidSchemaException | JsonProcessingException _) {
      return Set.of();
    }
  }
}
