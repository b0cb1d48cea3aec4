package io.milena.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.OutputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.annotation.Annotation;
import com.networknt.schema.annotation.Annotations;
import com.networknt.schema.dialect.Dialect;
import com.networknt.schema.keyword.AbstractKeyword;
import com.networknt.schema.keyword.AnnotationKeyword;
import com.networknt.schema.keyword.BaseKeywordValidator;
import com.networknt.schema.keyword.KeywordType;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;
import com.networknt.schema.path.PathType;
import com.networknt.schema.resource.SchemaLoader;
import com.networknt.schema.vocabulary.Vocabulary;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** Validates values against a {@link CanonicalSchema} within limits. Thread-safe. */
public final class SchemaValidator {

  /** Limits the failed alternatives and annotations of one value, which the library retains. */
  private static final int NOTES_MAX = 200_000;

  private static final String UNRESOLVED = "unresolved:";

  private static final Dialect DIALECT =
      Dialect.builder("urn:milena:canonical")
          .specificationVersion(SpecificationVersion.DRAFT_2020_12)
          .idKeyword("$id")
          .keywords(Vocabulary.DRAFT_2020_12_APPLICATOR.getKeywords())
          .keywords(Vocabulary.DRAFT_2020_12_UNEVALUATED.getKeywords())
          .keywords(Vocabulary.DRAFT_2020_12_VALIDATION.getKeywords())
          .keyword(KeywordType.FALSE)
          .keyword(KeywordType.REF)
          .keyword(KeywordType.CONTENT_ENCODING)
          .keyword(KeywordType.CONTENT_MEDIA_TYPE)
          .keyword(new UniqueItems())
          .keyword(new Enumeration())
          // "contains" reads these two. Their own validators reject values that are not arrays.
          .keyword(new AnnotationKeyword("minContains"))
          .keyword(new AnnotationKeyword("maxContains"))
          .unknownKeywordFactory((keyword, _) -> new AnnotationKeyword(keyword))
          .build();

  private static final SchemaLoader NO_DOWNLOADS =
      new SchemaLoader(address -> {
        String reference =
            URLDecoder.decode(address.toString().replace(UNRESOLVED, ""), StandardCharsets.UTF_8);
        throw new UndecidedException(
            reference
                + " is not one of the schema's references, and remote schemas are not downloaded");
      });

  private static final ExecutionConfig FIRST_VIOLATION =
      ExecutionConfig.builder().failFast(true).locale(Locale.ENGLISH).build();

  private final Schema compiled;

  /**
   * @throws RuntimeException if the library rejects the schema or its patterns are too large
   */
  public SchemaValidator(CanonicalSchema schema) {
    this(schema, new BoundedPatterns(_ -> {}));
  }

  SchemaValidator(CanonicalSchema schema, BoundedPatterns patterns) {
    SchemaRegistryConfig config =
        SchemaRegistryConfig.builder()
            // The cache would keep a copy for every path that a value takes through a recursion.
            .cacheRefs(false)
            .preloadSchema(false)
            .regularExpressionFactory(patterns)
            // JSON_PATH throws when it formats a message about a property with an empty name.
            .pathType(PathType.LEGACY)
            .build();
    SchemaRegistry registry =
        SchemaRegistry.withDialect(
            DIALECT, builder -> builder.schemaLoader(NO_DOWNLOADS).schemaRegistryConfig(config));
    ObjectNode document = schema.definitions().objectNode();
    if (schema.root() instanceof ObjectNode keywords) {
      document.setAll(keywords);
    } else {
      document.putArray("allOf").add(schema.root());
    }
    document.set("$defs", schema.definitions());
    compiled = registry.getSchema(SchemaLocation.of("registry://schemas/-"), document);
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
    return validate(value, isLate).stream()
        .findFirst()
        .map(error -> error.getInstanceLocation() + ": " + error.getMessage());
  }

  /** Like {@link #violation}, without the cost of a message. */
  boolean accepts(JsonNode value, BooleanSupplier isLate) {
    return validate(value, isLate).isEmpty();
  }

  private List<com.networknt.schema.Error> validate(JsonNode value, BooleanSupplier isLate) {
    try {
      return compiled.validate(
          new Bounded(isLate), CanonicalSchema.value(value), OutputFormat.DEFAULT);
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
    public KeywordValidator newValidator(
        SchemaLocation location, JsonNode keyword, Schema parent, SchemaContext context) {
      return new BaseKeywordValidator(this, keyword, location, parent, context) {
        @Override
        public void validate(
            ExecutionContext execution, JsonNode value, JsonNode root, NodePath at) {
          if (value instanceof ArrayNode items && keyword.booleanValue() && hasDuplicate(items)) {
            execution.addError(error().instanceLocation(at).locale(Locale.ENGLISH).build());
          }
        }
      };
    }

    private static boolean hasDuplicate(ArrayNode items) {
      Set<String> seen = new HashSet<>();
      for (JsonNode item : items) {
        if (!seen.add(CanonicalSchema.key(item))) {
          return true;
        }
      }
      return false;
    }
  }

  /** The library's own keyword takes quadratic time for values with equal hash codes. */
  private static final class Enumeration extends AbstractKeyword {
    Enumeration() {
      super("enum");
    }

    @Override
    public KeywordValidator newValidator(
        SchemaLocation location, JsonNode keyword, Schema parent, SchemaContext context) {
      Set<String> allowed =
          keyword.valueStream().map(CanonicalSchema::key).collect(Collectors.toSet());
      String listed =
          keyword.valueStream().map(JsonNode::toString).collect(Collectors.joining(", ", "[", "]"));
      return new BaseKeywordValidator(this, keyword, location, parent, context) {
        @Override
        public void validate(
            ExecutionContext execution, JsonNode value, JsonNode root, NodePath at) {
          if (!allowed.contains(CanonicalSchema.key(value))) {
            execution.addError(
                error().instanceLocation(at).arguments(listed).locale(Locale.ENGLISH).build());
          }
        }
      };
    }
  }

  /** Enforces limits, which the library lacks, in the calls that it makes during a validation. */
  private static final class Bounded extends ExecutionContext {
    private final BooleanSupplier isLate;
    private int notes;

    private final Annotations annotations =
        new Annotations() {
          @Override
          public void put(Annotation annotation) {
            notes++;
            super.put(annotation);
          }
        };

    Bounded(BooleanSupplier isLate) {
      super(FIRST_VIOLATION);
      this.isLate = isLate;
    }

    /** The library calls this before every keyword. */
    @Override
    public void evaluationPathAddLast(String token) {
      checkLimits();
      super.evaluationPathAddLast(token);
    }

    /** The library calls this for every error, of which one keyword can report any number. */
    @Override
    public boolean isFailFast() {
      notes++;
      checkLimits();
      return super.isFailFast();
    }

    @Override
    public Annotations getAnnotations() {
      return annotations;
    }

    private void checkLimits() {
      if (notes > NOTES_MAX || isLate.getAsBoolean()) {
        throw new UndecidedException("the validation exceeds its work limit");
      }
    }
  }
}
