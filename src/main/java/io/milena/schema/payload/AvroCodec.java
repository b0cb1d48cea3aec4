package io.milena.schema.payload;

import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.io.Writer;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.apache.avro.Schema;

/**
 * Payloads in Avro's binary encoding.
 *
 * @param isReadable whether the JSON is that of {@link #readable()} or Avro's JSON encoding
 */
record AvroCodec(Schema schema, boolean isReadable) implements Codec {

  @Override
  public String name() {
    return schema.getFullName();
  }

  @Override
  public String toJson(byte[] payload) {
    BoundedText json = new BoundedText();
    AvroToJson.convert(schema, payload, json, isReadable);
    return json.toString();
  }

  @Override
  public byte[] fromJson(String json) {
    return JsonToAvro.convert(
        schema, JsonPayload.tree(json), new Budget(json.length()), isReadable);
  }

  @Override
  public void validate(byte[] payload) {
    AvroToJson.convert(schema, payload, Writer.nullWriter(), false);
  }

  @Override
  public Codec readable() {
    return new AvroCodec(schema, true);
  }

  /** Checks whether the JSON type of a readable value identifies its branch of a union. */
  static boolean isUnambiguous(Schema union) {
    List<Schema> branches =
        union.getTypes().stream().filter(each -> each.getType() != Schema.Type.NULL).toList();
    Set<JsonNodeType> seen = EnumSet.noneOf(JsonNodeType.class);
    return branches.size() == 1
        || branches.stream().flatMap(each -> jsonTypes(each).stream()).allMatch(seen::add);
  }

  private static List<JsonNodeType> jsonTypes(Schema schema) {
    if (AvroLogicalType.of(schema) != null) {
      return List.of(JsonNodeType.NUMBER, JsonNodeType.STRING, JsonNodeType.OBJECT);
    }
    return switch (schema.getType()) {
      case NULL, UNION -> List.of();
      case BOOLEAN -> List.of(JsonNodeType.BOOLEAN);
      case INT, LONG -> List.of(JsonNodeType.NUMBER);
      case FLOAT, DOUBLE -> List.of(JsonNodeType.NUMBER, JsonNodeType.STRING); // "NaN"
      case STRING, BYTES, FIXED, ENUM -> List.of(JsonNodeType.STRING);
      case RECORD, MAP -> List.of(JsonNodeType.OBJECT);
      case ARRAY -> List.of(JsonNodeType.ARRAY);
    };
  }
}
