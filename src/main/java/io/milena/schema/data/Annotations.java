package io.milena.schema.data;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The facts that a schema states about a type apart from its values. These are the attributes of a
 * Kafka Connect schema, which each format stores in its own way.
 *
 * @param name the name of the Connect schema, such as {@code io.debezium.time.MicroTime}
 * @param parameters the parameters of the Connect schema, in their order
 */
public record Annotations(
    @Nullable String name,
    @Nullable String doc,
    @Nullable Integer version,
    Map<String, String> parameters) {
  public static final Annotations NONE = new Annotations(null, null, null, Map.of());

  /** Reads annotations from the JSON values of a schema, any of which may be missing. */
  public static Annotations of(JsonNode name, JsonNode doc, JsonNode version, JsonNode parameters) {
    Map<String, String> all = new LinkedHashMap<>();
    parameters.forEachEntry((key, value) -> all.put(key, value.asText()));
    return new Annotations(
        name.textValue(), doc.textValue(), version.isInt() ? version.asInt() : null, all);
  }
}
