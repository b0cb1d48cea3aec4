package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.util.internal.Accessor;

/** A schema of Avro's. */
public record AvroSchema(Schema schema, String text) implements ParsedSchema {

  private static final int REASONS_MAX = 50;

  @SuppressWarnings("deprecation") // Nothing else writes a schema without what it refers to.
  static AvroSchema parse(String text, List<Referred> referred, boolean isNew)
      throws InvalidSchemaException {
    Schema.Parser parser =
        new Schema.Parser(isNew ? NameValidator.STRICT_VALIDATOR : NameValidator.NO_VALIDATION);
    parser.setValidateDefaults(false);
    try {
      referred.forEach(each -> parser.parse(each.text()));
      List<Schema> known = new ArrayList<>(parser.getTypes().values());

      Schema schema = parser.parse(text);
      if (isNew) {
        Map<String, Schema> own = new HashMap<>(parser.getTypes());
        known.forEach(each -> own.remove(each.getFullName()));
        checkDefaults(own.values());
      }
      return new AvroSchema(
          schema, known.isEmpty() ? schema.toString() : schema.toString(known, false));
    } catch (AvroRuntimeException wrong) {
      throw new InvalidSchemaException(String.valueOf(wrong.getMessage()));
    }
  }

  private static void checkDefaults(Collection<Schema> named) throws InvalidSchemaException {
    AvroEffort effort = new AvroEffort();
    for (Schema.Field each :
        named.stream()
            .filter(type -> type.getType() == Schema.Type.RECORD)
            .flatMap(type -> type.getFields().stream())
            .filter(Schema.Field::hasDefaultValue)
            .toList()) {
      JsonNode value = Accessor.defaultValue(each);
      if (!effort.allowsDefault(each.schema(), value)) {
        throw new InvalidSchemaException("its defaults are too intricate to be checked");
      }
      if (!each.schema().isValidDefault(value)) {
        throw new InvalidSchemaException(
            "Invalid default for field %s: %s is no %s"
                .formatted(each.name(), value, each.schema().getFullName()));
      }
    }
  }

  @Override
  public String normalized() {
    return ExactJson.sorted(text);
  }

  @Override
  public String text(String format) {
    return format.equals("resolved") ? whole() : text;
  }

  @Override
  public String whole() {
    return schema.toString();
  }

  @Override
  public List<String> incompatibilities(ParsedSchema writer) {
    Schema written = ((AvroSchema) writer).schema;
    try {
      if (new AvroEffort().allowsComparison(schema, written)) {
        return incompatibilities(written);
      }
    } catch (StackOverflowError _) {
      // Said below.
    } catch (RuntimeException ambiguous) {
      return List.of(String.valueOf(ambiguous.getMessage()));
    }
    return List.of("the schemas are too intricate to be compared");
  }

  private List<String> incompatibilities(Schema written) {
    return SchemaCompatibility.checkReaderWriterCompatibility(schema, written)
        .getResult()
        .getIncompatibilities()
        .stream()
        .limit(REASONS_MAX)
        .map(
            each -> "%s at %s: %s".formatted(each.getType(), each.getLocation(), each.getMessage()))
        .toList();
  }
}
