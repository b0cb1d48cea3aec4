package io.milena.broker;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/**
 * Builds requests for any API and version from the protocol schema. Unless a field is given a
 * value, each list has one entry, each string is the same name, numbers are 0 and flags are false.
 */
public final class FilledRequest {

  private final String name;
  private final Map<String, Object> values;

  private FilledRequest(String name, Map<String, Object> values) {
    this.name = name;
    this.values = values;
  }

  /**
   * Builds a request.
   *
   * @param name the value of every string field
   * @param values overrides by schema field name, such as {@code timeout_ms}, at any nesting level
   */
  public static ApiMessage of(ApiKeys api, int version, String name, Map<String, Object> values) {
    Schema schema = api.messageType.requestSchemas()[version];
    Struct filled = new FilledRequest(name, values).struct(schema);
    ByteBuffer bytes = ByteBuffer.allocate(filled.sizeOf());
    filled.writeTo(bytes);
    ApiMessage request = api.messageType.newRequest();
    request.read(new ByteBufferAccessor(bytes.flip()), (short) version);
    return request;
  }

  private Struct struct(Schema schema) {
    Struct struct = new Struct(schema);
    for (BoundField field : schema.fields()) {
      struct.set(field, value(field.def.name, field.def.type));
    }
    return struct;
  }

  private Object value(String field, Type type) {
    Object given = values.get(field);
    if (values.containsKey(field) && !(given instanceof Number)) {
      return given;
    }
    if (type instanceof TaggedFields) {
      return new TreeMap<>();
    }
    if (type instanceof Schema schema) {
      return struct(schema);
    }
    if (type.isArray()) {
      return new Object[] {value(field, type.arrayElementType().orElseThrow())};
    }
    Number number = given instanceof Number it ? it : 0;
    return switch (type.toString()) {
      case "BOOLEAN" -> number.intValue() != 0;
      case "INT8" -> number.byteValue();
      case "INT16" -> number.shortValue();
      case "UINT16", "INT32" -> number.intValue();
      case "INT64" -> number.longValue();
      case "FLOAT64" -> number.doubleValue();
      case "UUID" -> Uuid.ZERO_UUID;
      case "BYTES", "COMPACT_BYTES" -> ByteBuffer.allocate(0);
      default -> name;
    };
  }
}
