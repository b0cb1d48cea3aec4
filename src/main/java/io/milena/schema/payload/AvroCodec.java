package io.milena.schema.payload;

import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import io.milena.schema.data.DataType;
import io.milena.schema.mapping.AvroLogicalTypes;
import java.io.Writer;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Payloads in Avro's binary encoding.
 *
 * @param fieldNames the names of the schema's fields, if it is a record
 * @param isReadable whether the JSON is that of {@link #readable()} or Avro's JSON encoding
 */
record AvroCodec(
    Schema schema,
    List<SerializedString> fieldNames,
    AvroLogicalTypes logicalTypes,
    boolean isReadable)
    implements Codec {

  static AvroCodec of(Schema schema) {
    List<Schema.Field> fields =
        schema.getType() == Schema.Type.RECORD ? schema.getFields() : List.of();
    return new AvroCodec(
        schema,
        fields.stream().map(field -> new SerializedString(field.name())).toList(),
        AvroLogicalTypes.in(schema),
        false);
  }

  @Override
  public String name() {
    return schema.getFullName();
  }

  @Override
  public String toJson(byte[] payload) {
    BoundedText json = new BoundedText();
    AvroToJson.convert(this, payload, json);
    return json.toString();
  }

  @Override
  public byte[] fromJson(String json) {
    return JsonPayload.read(json, in -> JsonToAvro.convert(this, in, new Budget(json.length())));
  }

  @Override
  public void validate(byte[] payload) {
    AvroToJson.convert(standard(), payload, Writer.nullWriter());
  }

  @Override
  public Codec readable() {
    return new AvroCodec(schema, fieldNames, logicalTypes, true);
  }

  AvroCodec standard() {
    return new AvroCodec(schema, fieldNames, logicalTypes, false);
  }

  /** Returns the type of a part of the schema if this codec shows it in its readable form. */
  @Nullable DataType logicalType(Schema part) {
    return isReadable ? logicalTypes.of(part) : null;
  }

  /** Checks whether the JSON type of a readable value identifies its branch of a union. */
  boolean isUnambiguous(Schema union) {
    List<Schema> branches =
        union.getTypes().stream().filter(each -> each.getType() != Schema.Type.NULL).toList();
    Set<JsonNodeType> seen = EnumSet.noneOf(JsonNodeType.class);
    return branches.size() == 1
        || branches.stream().flatMap(each -> jsonTypes(each).stream()).allMatch(seen::add);
  }

  private List<JsonNodeType> jsonTypes(Schema schema) {
    if (logicalTypes.of(schema) != null) {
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
