package io.milena.schema.mapping;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.milena.schema.data.Choice;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.OpenRow;
import io.milena.schema.data.ReadableForm;
import io.milena.schema.data.Shape;
import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.data.Temporal;
import io.milena.schema.payload.InvalidPayloadException;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Writes values as one line of JSON. A union is the value of its branch. */
public final class JsonWriter {
  private static final JsonFactory JSON = new JsonFactory();

  /** A decimal with more places has an exponent, because most parsers limit a number's length. */
  private static final int PLAIN_SCALE_MAX = 100;

  private static final DataType MILLIS =
      DataType.of(new Temporal(Temporal.Kind.INSTANT, ChronoUnit.MILLIS));

  private final JsonGenerator out;
  private final boolean isReadable;

  private final Set<Convention> conventions;

  private JsonWriter(JsonGenerator out, boolean isReadable, Set<Convention> conventions) {
    this.conventions = conventions;
    this.out = out;
    this.isReadable = isReadable;
  }

  /**
   * Returns the JSON that {@link JsonReader} reads.
   *
   * @throws InvalidPayloadException for an {@link InvalidValue}, or a number that is not finite
   */
  public static String stored(@Nullable Object value, DataType type) {
    return text(value, type, false, Set.of());
  }

  /**
   * Returns JSON for people, in which logical types have their {@link ReadableForm}, and a map
   * without string keys is a list of pairs.
   *
   * @throws InvalidPayloadException for an {@link InvalidValue}
   */
  public static String readable(@Nullable Object value, DataType type) {
    return text(value, type, true, Set.of());
  }

  /** Returns the default of a type as it is stored, or null unless it is a finite scalar. */
  static @Nullable JsonNode scalarDefault(DataType type) {
    JsonNodeFactory nodes = JsonNodeFactory.instance;
    return switch (type.defaultValue() == null ? null : type.toStored(type.defaultValue())) {
      case Boolean bool -> nodes.booleanNode(bool);
      case String text -> nodes.textNode(text);
      case ByteBuffer bytes ->
          nodes.textNode(Base64.getEncoder().encodeToString(Utils.toArray(bytes)));
      case BigDecimal number -> nodes.numberNode(number);
      case Float number -> Float.isFinite(number) ? nodes.numberNode(number) : null;
      case Double number -> Double.isFinite(number) ? nodes.numberNode(number) : null;
      case Number number -> nodes.numberNode(number.longValue());
      case null, default -> null;
    };
  }

  static String text(
      @Nullable Object value, DataType type, boolean isReadable, Set<Convention> conventions) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = JSON.createGenerator(text)) {
      new JsonWriter(out, isReadable, conventions).write(value, type);
    } catch (IOException tooDeep) {
      throw new InvalidPayloadException(String.valueOf(tooDeep.getMessage()));
    }
    return text.toString();
  }

  private void write(@Nullable Object value, DataType type) throws IOException {
    if (value == null) {
      out.writeNull();
      return;
    }
    Object valid = InvalidValue.check(value);
    String form = isReadable ? ReadableForm.of(valid, type) : null;
    if (form == null) {
      writeStored(type.toStored(valid), type.shape());
    } else {
      out.writeRawValue(form);
    }
  }

  private void writeStored(Object value, Shape shape) throws IOException {
    switch (value) {
      case Boolean bool -> out.writeBoolean(bool);
      case String text -> out.writeString(text);
      case ByteBuffer bytes -> out.writeBinary(Utils.toArray(bytes));
      case BigDecimal number ->
          out.writeNumber(
              number.scale() < 0
                      || number.scale() > PLAIN_SCALE_MAX
                      || conventions.contains(Convention.DECIMAL_EXPONENTS)
                  ? number.toString()
                  : number.toPlainString());
      case Number number
          when !(number instanceof BigInteger) && !Double.isFinite(number.doubleValue()) -> {
        if (!isReadable) {
          throw new InvalidPayloadException("JSON cannot express the number " + number);
        }
        out.writeString(number.toString());
      }
      case Number number -> out.writeNumber(number.toString());
      case Instant time -> write(time, MILLIS);
      case Choice choice ->
          write(choice.value(), ((Union) shape).fields().get(choice.index()).type());
      case List<?> row when shape instanceof Struct struct -> row(row, struct.fields());
      case List<?> list -> {
        out.writeStartArray();
        for (Object item : list) {
          write(item, shape instanceof ArrayOf(DataType element) ? element : DataType.ANY);
        }
        out.writeEndArray();
      }
      case Map<?, ?> map ->
          map(
              map,
              shape instanceof MapOf type
                  ? type
                  : new MapOf(DataType.of(Primitive.STRING), DataType.ANY));
      default ->
          throw new InvalidPayloadException(
              "JSON cannot express a " + value.getClass().getSimpleName());
    }
  }

  private void row(List<?> row, List<Field> fields) throws IOException {
    out.writeStartObject();
    for (int i = 0; i < fields.size(); i++) {
      Field field = fields.get(i);
      if (isReadable || !(OpenRow.isAbsent(row, i) || (row.get(i) == null && field.omitsNull()))) {
        member(field.name(), row.get(i), field.type());
      }
    }
    for (Map.Entry<String, @Nullable Object> other : OpenRow.undeclared(row).entrySet()) {
      member(other.getKey(), other.getValue(), DataType.ANY);
    }
    out.writeEndObject();
  }

  private void member(String name, @Nullable Object value, DataType type) throws IOException {
    out.writeFieldName(name);
    try {
      write(value, type);
    } catch (InvalidPayloadException failure) {
      throw failure.inField(name);
    }
  }

  private void map(Map<?, ?> map, MapOf type) throws IOException {
    if (type.hasStringKeys() || (isReadable && type.key().shape() == Primitive.STRING)) {
      out.writeStartObject();
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        member(String.valueOf(InvalidValue.check(entry.getKey())), entry.getValue(), type.value());
      }
      out.writeEndObject();
    } else {
      out.writeStartArray();
      List<Field> fields =
          type.entryFields().stream()
              .map(field ->
                  new Field(
                      field.name(),
                      field.type(),
                      0,
                      Set.of(),
                      null,
                      conventions.contains(Convention.REQUIRED_LIST)
                          && field.type().defaultValue() == null))
              .toList();
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        if (isReadable) {
          out.writeStartArray();
          write(entry.getKey(), type.key());
          write(entry.getValue(), type.value());
          out.writeEndArray();
        } else {
          row(Arrays.asList(entry.getKey(), entry.getValue()), fields);
        }
      }
      out.writeEndArray();
    }
  }
}
