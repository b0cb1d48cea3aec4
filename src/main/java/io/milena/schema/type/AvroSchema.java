package io.milena.schema.type;

import java.util.ArrayList;
import java.util.List;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/** A schema of Avro's. */
public record AvroSchema(Schema schema, String text) implements ParsedSchema {

  @SuppressWarnings("deprecation") // Nothing else writes a schema without what it refers to.
  static AvroSchema parse(String text, List<Referred> referred, boolean isNew)
      throws InvalidSchemaException {
    Schema.Parser parser =
        new Schema.Parser(isNew ? NameValidator.STRICT_VALIDATOR : NameValidator.NO_VALIDATION);
    parser.setValidateDefaults(false);
    try {
      referred.forEach(each -> parser.parse(each.text()));
      List<Schema> known = new ArrayList<>(parser.getTypes().values());
      parser.setValidateDefaults(isNew);
      Schema schema = parser.parse(text);
      return new AvroSchema(
          schema, known.isEmpty() ? schema.toString() : schema.toString(known, false));
    } catch (AvroRuntimeException wrong) {
      throw new InvalidSchemaException(String.valueOf(wrong.getMessage()));
    }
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
    return SchemaCompatibility.checkReaderWriterCompatibility(schema, ((AvroSchema) writer).schema)
        .getResult()
        .getIncompatibilities()
        .stream()
        .map(
            each -> "%s at %s: %s".formatted(each.getType(), each.getLocation(), each.getMessage()))
        .toList();
  }
}
