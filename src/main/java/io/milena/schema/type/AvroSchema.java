package io.milena.schema.type;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.common.notation.Excerpts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.AvroTypeException;
import org.apache.avro.NameValidator;
import org.apache.avro.ParseContext;
import org.apache.avro.Schema;
import org.apache.avro.util.SchemaResolver;
import org.apache.avro.util.internal.Accessor;

/** A parsed Avro schema. */
public record AvroSchema(Schema schema, String text) implements ParsedSchema {

  private static final int NAME_MAX = 500;

  /** Avro takes quadratic time for aliases with equal hash codes. */
  private static final int ALIASES_MAX = 100;

  private static final Pattern OBJECT_TYPE =
      Pattern.compile(
          "null|boolean|int|long|float|double|bytes|string|enum|fixed|record|error|array|map");

  private static final JsonFactory JSON =
      JsonFactory.builder().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();

  private static final ObjectMapper TREES = new ObjectMapper(JSON);

  @SuppressWarnings("deprecation") // No other method prints a schema without its references.
  static AvroSchema parse(String text, List<ReferencedSchema> referred, boolean isNew)
      throws InvalidSchemaException {
    // The referenced schemas may have been imported with names that the specification forbids.
    AtomicBoolean checksNames = new AtomicBoolean();
    Schema.Parser parser =
        newParser(
            new NameValidator() {
              @Override
              public Result validate(String name) {
                return checksNames.get()
                    ? NameValidator.UTF_VALIDATOR.validate(name)
                    : NameValidator.OK;
              }
            });
    parser.setValidateDefaults(false);

    try {
      for (ReferencedSchema each : referred) {
        parser.parse(withinLimits(each.text()));
      }
      List<Schema> known = new ArrayList<>(parser.getTypes().values());

      checksNames.set(isNew);
      Schema schema = parser.parse(withinLimits(text));
      if (isNew) {
        Map<String, Schema> own = new HashMap<>(parser.getTypes());
        known.forEach(each -> own.remove(each.getFullName()));
        checkDefaults(own.values());
      }
      return new AvroSchema(
          schema, known.isEmpty() ? schema.toString() : schema.toString(known, false));
    } catch (AvroRuntimeException wrong) {
      throw wrong.getCause() instanceof JsonProcessingException syntax
          ? InvalidSchemaException.notJson(syntax)
          : new InvalidSchemaException(withTypeName(String.valueOf(wrong.getMessage()), text));
    }
  }

  /** Avro does not report which object has an invalid "type". */
  private static String withTypeName(String message, String text) {
    try {
      return message.startsWith("A schema \"type\" MUST be")
          ? objectTypes(TREES.readTree(text))
              .filter(name -> !OBJECT_TYPE.matcher(name).matches())
              .findFirst()
              .map(name -> "Unknown type '%s'. %s".formatted(Excerpts.of(name), message))
              .orElse(message)
          : message;
    } catch (JsonProcessingException _) {
      return message;
    }
  }

  private static Stream<String> objectTypes(JsonNode schema) {
    if (!schema.isObject()) {
      return schema.valueStream().flatMap(AvroSchema::objectTypes);
    }
    Stream<JsonNode> parts =
        Stream.concat(
            Stream.of(schema.path("items"), schema.path("values")),
            schema.path("fields").valueStream().map(field -> field.path("type")));
    return Stream.concat(
        Stream.ofNullable(schema.path("type").textValue()), parts.flatMap(AvroSchema::objectTypes));
  }

  /** Avro reports an undefined top-level type by the name of its internal placeholder. */
  private static Schema.Parser newParser(NameValidator names) {
    return new Schema.Parser(
        new ParseContext(names) {
          @Override
          public Schema resolve(Schema schema) {
            if (SchemaResolver.isUnresolvedSchema(schema)) {
              throw new AvroTypeException(
                  "Undefined schema: " + SchemaResolver.getUnresolvedSchemaName(schema));
            }
            return super.resolve(schema);
          }
        });
  }

  /** Rejects a schema whose named types would take the parser seconds to resolve. */
  public static void limitChains(String text, List<ReferencedSchema> referred)
      throws InvalidSchemaException {
    AvroChains chains = new AvroChains();
    try {
      for (ReferencedSchema each : referred) {
        chains.add(TREES.readTree(withinLimits(each.text())));
      }
      chains.add(TREES.readTree(withinLimits(text)));
    } catch (JsonProcessingException _) {
      // Avro's parser reports the syntax error.
    }
  }

  /**
   * Returns the text after checking the number of its aliases and the length of its names. A
   * namespace is written once, but Avro prefixes it to the name of every type in it.
   */
  private static String withinLimits(String text) throws InvalidSchemaException {
    try (JsonParser json = JSON.createParser(text)) {
      while (json.nextToken() != null) {
        var parent = json.getParsingContext();
        if (parent.inArray()
            && parent.getCurrentIndex() >= ALIASES_MAX
            && "aliases".equals(parent.getParent().getCurrentName())) {
          throw new InvalidSchemaException(
              "a type or field has more than %d aliases: remove some".formatted(ALIASES_MAX));
        }
        if (("name".equals(json.currentName()) || "namespace".equals(json.currentName()))
            && json.getTextLength() > NAME_MAX) {
          throw new InvalidSchemaException(
              "the %s '%s' has more than %d characters: shorten it"
                  .formatted(json.currentName(), Excerpts.of(json.getText()), NAME_MAX));
        }
      }
    } catch (IOException _) {
      // Avro's parser reports the syntax error.
    }
    return text;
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
        throw new InvalidSchemaException("the default values are too complex to validate");
      }
      if (!each.schema().isValidDefault(value)) {
        throw new InvalidSchemaException(
            "Invalid default for field %s: %s is not a valid %s"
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
        return AvroIncompatibilities.of(schema, written);
      }
    } catch (StackOverflowError _) {
      // Reported below.
    } catch (RuntimeException ambiguous) {
      return List.of(String.valueOf(ambiguous.getMessage()));
    }
    return List.of("the schemas are too complex to compare");
  }
}
