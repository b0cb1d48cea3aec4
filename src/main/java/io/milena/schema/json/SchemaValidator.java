package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.AbstractKeyword;
import com.networknt.schema.AnnotationKeyword;
import com.networknt.schema.AnyOfValidator;
import com.networknt.schema.BaseJsonValidator;
import com.networknt.schema.CachedSupplier;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.JsonMetaSchema;
import com.networknt.schema.JsonNodePath;
import com.networknt.schema.JsonSchema;
import com.networknt.schema.JsonSchemaFactory;
import com.networknt.schema.JsonValidator;
import com.networknt.schema.OutputFormat;
import com.networknt.schema.PathType;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaValidatorsConfig;
import com.networknt.schema.SpecVersion.VersionFlag;
import com.networknt.schema.UniqueItemsValidator;
import com.networknt.schema.ValidationContext;
import com.networknt.schema.ValidationMessage;
import com.networknt.schema.ValidatorTypeCode;
import com.networknt.schema.Vocabulary;
import com.networknt.schema.annotation.JsonNodeAnnotations;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Validates values against a {@link CanonicalSchema} within limits. Thread-safe. */
public final class SchemaValidator {

  /** Limits the failed alternatives and annotations of one value, which the library retains. */
  private static final int NOTES_MAX = 200_000;

  private static final String UNRESOLVED = "unresolved:";

  private static final JsonMetaSchema DIALECT =
      JsonMetaSchema.builder("urn:milena:canonical")
          .specification(VersionFlag.V202012)
          .idKeyword("$id")
          .keywords(Vocabulary.V202012_APPLICATOR.getKeywords())
          .keywords(Vocabulary.V202012_UNEVALUATED.getKeywords())
          .keywords(Vocabulary.V202012_VALIDATION.getKeywords())
          .keyword(ValidatorTypeCode.FALSE)
          .keyword(ValidatorTypeCode.REF)
          .keyword(ValidatorTypeCode.CONTENT_ENCODING)
          .keyword(ValidatorTypeCode.CONTENT_MEDIA_TYPE)
          .keyword(new UniqueItems())
          .keyword(new Enumeration())
          .keyword(new AnyOf())
          // "contains" reads these two. Their own validators reject values that are not arrays.
          .keyword(new AnnotationKeyword("minContains"))
          .keyword(new AnnotationKeyword("maxContains"))
          .unknownKeywordFactory((keyword, _) -> new AnnotationKeyword(keyword))
          .build();

  private final JsonSchema compiled;

  /**
   * @throws RuntimeException if the library rejects the schema or its patterns are too large
   */
  public SchemaValidator(CanonicalSchema schema) {
    this(schema, new BoundedPatterns(_ -> {}));
  }

  SchemaValidator(CanonicalSchema schema, BoundedPatterns patterns) {
    JsonSchemaFactory factory =
        JsonSchemaFactory.builder()
            .defaultMetaSchemaIri(DIALECT.getIri())
            .metaSchema(DIALECT)
            .schemaLoaders(loaders ->
                loaders.add(address -> {
                  String reference =
                      URLDecoder.decode(
                          address.toString().replace(UNRESOLVED, ""), StandardCharsets.UTF_8);
                  throw new UndecidedException(
                      reference
                          + " is not one of the schema's references, and remote schemas are not"
                          + " downloaded");
                }))
            .build();
    SchemaValidatorsConfig config =
        SchemaValidatorsConfig.builder()
            // The cache would keep a copy for every path that a value takes through a recursion.
            .cacheRefs(false)
            .preloadJsonSchema(false)
            .regularExpressionFactory(patterns)
            // JSON_PATH throws when it formats a message about a property with an empty name.
            .pathType(PathType.LEGACY)
            .build();
    ObjectNode document = schema.definitions().objectNode();
    if (schema.root() instanceof ObjectNode keywords) {
      document.setAll(keywords);
    } else {
      document.putArray("allOf").add(schema.root());
    }
    document.set("$defs", schema.definitions());
    compiled = factory.getSchema(SchemaLocation.of("registry://schemas/-"), document, config);
  }

  /** Returns a URI for a reference without a target, which fails when validation reaches it. */
  static String unresolved(String reference) {
    return UNRESOLVED + URLEncoder.encode(reference, StandardCharsets.UTF_8);
  }

  /**
   * Returns the first violation, or empty if the value is valid.
   *
   * @param isLate polled at every keyword; validation is abandoned when it returns true
   * @throws UndecidedException if a limit is reached or the schema cannot be evaluated
   */
  public Optional<String> violation(JsonNode value, BooleanSupplier isLate) {
    return validate(value, isLate).stream().findFirst().map(ValidationMessage::getMessage);
  }

  /** Like {@link #violation}, without the cost of a message. */
  boolean accepts(JsonNode value, BooleanSupplier isLate) {
    return validate(value, isLate).isEmpty();
  }

  private Set<ValidationMessage> validate(JsonNode value, BooleanSupplier isLate) {
    ExecutionConfig config = new ExecutionConfig();
    config.setFailFast(true);
    config.setLocale(Locale.ENGLISH);
    try {
      return compiled.validate(
          new Bounded(config, isLate), CanonicalSchema.value(value), OutputFormat.DEFAULT);
    } catch (StackOverflowError _) {
      throw new UndecidedException("it is nested too deeply");
    } catch (RuntimeException e) {
      throw new UndecidedException(String.valueOf(e.getMessage()));
    }
  }

  /**
   * The library's own keyword also rejects an object in which two properties are equal, and takes
   * quadratic time for items with equal hash codes.
   */
  private static final class UniqueItems extends AbstractKeyword {
    UniqueItems() {
      super("uniqueItems");
    }

    @Override
    public JsonValidator newValidator(
        SchemaLocation location,
        JsonNodePath path,
        JsonNode keyword,
        JsonSchema parent,
        ValidationContext context) {
      return new UniqueItemsValidator(location, path, keyword, parent, context) {
        @Override
        public Set<ValidationMessage> validate(
            ExecutionContext execution, JsonNode value, JsonNode root, JsonNodePath at) {
          if (!(value instanceof ArrayNode items) || !schemaNode.booleanValue()) {
            return Set.of();
          }
          // The library creates the message from a substitute with at most two items.
          ArrayNode duplicates = items.arrayNode();
          Set<String> seen = new HashSet<>();
          for (JsonNode item : items) {
            if (!seen.add(CanonicalSchema.key(item))) {
              duplicates.addNull().addNull();
              break;
            }
          }
          return super.validate(execution, duplicates, root, at);
        }
      };
    }
  }

  /** The library's own keyword takes quadratic time for values with equal hash codes. */
  private static final class Enumeration extends AbstractKeyword {
    Enumeration() {
      super("enum");
    }

    @Override
    public JsonValidator newValidator(
        SchemaLocation location,
        JsonNodePath path,
        JsonNode keyword,
        JsonSchema parent,
        ValidationContext context) {
      Set<String> allowed =
          keyword.valueStream().map(CanonicalSchema::key).collect(Collectors.toSet());
      String listed =
          keyword.valueStream().map(JsonNode::toString).collect(Collectors.joining(", ", "[", "]"));
      return new BaseJsonValidator(
          location, path, keyword, parent, ValidatorTypeCode.ENUM, context) {
        @Override
        public Set<ValidationMessage> validate(
            ExecutionContext execution, JsonNode value, JsonNode root, JsonNodePath at) {
          Locale locale = execution.getExecutionConfig().getLocale(); // This checks the limits.
          if (allowed.contains(CanonicalSchema.key(value))) {
            return Set.of();
          }
          return Set.of(
              message()
                  .instanceLocation(at)
                  .arguments(listed)
                  .locale(locale)
                  .failFast(execution.isFailFast())
                  .build());
        }
      };
    }
  }

  /**
   * The library's own keyword stops at the first matching branch even if an enclosing schema needs
   * to know which members the other branches evaluate.
   */
  private static final class AnyOf extends AbstractKeyword {
    AnyOf() {
      super("anyOf");
    }

    @Override
    public JsonValidator newValidator(
        SchemaLocation location,
        JsonNodePath path,
        JsonNode keyword,
        JsonSchema parent,
        ValidationContext context) {
      return new AnyOfValidator(location, path, keyword, parent, context) {
        private final Supplier<Boolean> isFirstMatchEnough =
            new CachedSupplier<>(() ->
                !hasAdjacentKeywordInEvaluationPath("unevaluatedProperties")
                    && !hasAdjacentKeywordInEvaluationPath("unevaluatedItems"));

        @Override
        protected boolean canShortCircuit() {
          return isFirstMatchEnough.get();
        }
      };
    }
  }

  /** Enforces limits, which the library lacks, in the calls that it makes at every keyword. */
  private static final class Bounded extends ExecutionContext {
    private final BooleanSupplier isLate;
    private int notes;

    Bounded(ExecutionConfig config, BooleanSupplier isLate) {
      super(config);
      this.isLate = isLate;
    }

    @Override
    public ExecutionConfig getExecutionConfig() {
      if (notes > NOTES_MAX || isLate.getAsBoolean()) {
        throw new UndecidedException("the validation exceeds its work limit");
      }
      return super.getExecutionConfig();
    }

    @Override
    public boolean isFailFast() {
      notes++;
      return super.isFailFast();
    }

    @Override
    public JsonNodeAnnotations getAnnotations() {
      notes++;
      return super.getAnnotations();
    }
  }
}
