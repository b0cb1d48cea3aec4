package io.milena.schema.payload;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.TypeRegistry;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Converts between Protobuf's JSON mapping and {@linkplain Codec#readable readable} JSON for the
 * messages that Connect's converters use for decimals, dates and times. The mapping's own objects
 * remain valid input, and remain the output for a value that has no readable form.
 */
final class ReadableProtobuf {

  private static final String DECIMAL = "confluent.type.Decimal";
  private static final String DATE = "google.type.Date";
  private static final String TIME = "google.type.TimeOfDay";
  private static final Set<String> TYPES = Set.of(DECIMAL, DATE, TIME);
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  private ReadableProtobuf() {}

  /** Checks whether a schema imports any of these messages. */
  static boolean appliesTo(TypeRegistry types) {
    return TYPES.stream().anyMatch(name -> types.find(name) != null);
  }

  static String toReadable(Descriptor type, String json) {
    Budget budget = new Budget(json.length());
    return convert(type, JsonPayload.tree(json), (name, value) -> show(name, value, budget))
        .toString();
  }

  static String fromReadable(Descriptor type, String json) {
    return convert(type, JsonPayload.tree(json), ReadableProtobuf::parse).toString();
  }

  private static JsonNode convert(
      Descriptor type, JsonNode value, BiFunction<String, JsonNode, JsonNode> conversion) {
    if (value instanceof ArrayNode array) {
      for (int i = 0; i < array.size(); i++) {
        array.set(i, convert(type, array.get(i), conversion));
      }
    } else if (TYPES.contains(type.getFullName()) && !value.isNull()) {
      return conversion.apply(type.getFullName(), value);
    } else if (value instanceof ObjectNode object) {
      for (var property : object.properties()) {
        // The keys of a map are not field names, and each of its values is the entry's field 2.
        List<FieldDescriptor> fields = type.getFields();
        boolean isMap = type.getOptions().getMapEntry();
        for (FieldDescriptor field : isMap ? List.of(fields.getLast()) : fields) {
          boolean isThis =
              isMap
                  || field.getName().equals(property.getKey())
                  || field.getJsonName().equals(property.getKey());
          if (isThis && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            property.setValue(convert(field.getMessageType(), property.getValue(), conversion));
            break;
          }
        }
      }
    }
    return value;
  }

  private static JsonNode show(String type, JsonNode value, Budget budget) {
    try {
      return switch (type) {
        case DECIMAL ->
            NODES.rawValueNode(
                new RawValue(
                    AvroLogicalType.Decimal.digits(
                        Base64.getDecoder().decode(value.path("value").asText()),
                        value.path("scale").asLong(),
                        budget)));
        case DATE ->
            NODES.textNode(
                LocalDate.of(
                        value.path("year").asInt(),
                        value.path("month").asInt(),
                        value.path("day").asInt())
                    .toString());
        default ->
            NODES.textNode(
                DateTimeFormatter.ISO_LOCAL_TIME.format(
                    LocalTime.of(
                        value.path("hours").asInt(),
                        value.path("minutes").asInt(),
                        value.path("seconds").asInt(),
                        value.path("nanos").asInt())));
      };
    } catch (DateTimeException | IllegalArgumentException | InvalidPayloadException _) {
      return value; // For example, a date may leave out its day.
    }
  }

  private static JsonNode parse(String type, JsonNode value) {
    if (value.isObject()) {
      return value;
    }
    ObjectNode message = NODES.objectNode();
    try {
      if (type.equals(DECIMAL)) {
        BigDecimal number = AvroLogicalType.Decimal.parse(value);
        return message
            .put("value", number.unscaledValue().toByteArray())
            .put("precision", number.precision())
            .put("scale", number.scale());
      }
      if (type.equals(DATE)) {
        LocalDate date = LocalDate.parse(value.asText());
        return message
            .put("year", date.getYear())
            .put("month", date.getMonthValue())
            .put("day", date.getDayOfMonth());
      }
      LocalTime time = LocalTime.parse(value.asText());
      return message
          .put("hours", time.getHour())
          .put("minutes", time.getMinute())
          .put("seconds", time.getSecond())
          .put("nanos", time.getNano());
    } catch (DateTimeException | IllegalArgumentException _) {
      throw new InvalidPayloadException(
          "%s is not a valid %s: use a number, or an ISO 8601 date or time".formatted(value, type));
    }
  }
}
