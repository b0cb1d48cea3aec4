package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.AbsoluteIri;
import com.networknt.schema.AnnotationKeyword;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.JsonMetaSchema;
import com.networknt.schema.JsonSchemaException;
import com.networknt.schema.JsonSchemaFactory;
import com.networknt.schema.OutputFormat;
import com.networknt.schema.PathType;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaValidatorsConfig;
import com.networknt.schema.SpecVersion.VersionFlag;
import com.networknt.schema.SpecVersionDetector;
import com.networknt.schema.ValidationMessage;
import com.networknt.schema.annotation.JsonNodeAnnotations;
import com.networknt.schema.resource.InputStreamSource;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Says whether values go with a JSON Schema, of draft 7 unless it names another. Nothing is
 * fetched; {@code format} only describes, as the newer drafts have it. Any thread.
 */
public final class JsonValidator {

  /** How a fault begins that is not known to be the value's. */
  static final String UNDECIDED = "it cannot be validated by this schema: ";

  /** Alternatives that failed, and annotations, for one value: the library keeps them all. */
  private static final int NOTES_MAX = 200_000;

  /** What the addresses of schemas that have none are relative to. */
  private static final String BASE = "registry://schemas/";

  private static final Pattern META_SCHEMA =
      Pattern.compile("classpath:draft(-0[467]|/2019-09|/2020-12)/(schema|meta/[a-z-]+)");

  private final com.networknt.schema.JsonSchema compiled;

  /**
   * @throws InvalidSchemaException when the library cannot make sense of it
   */
  public JsonValidator(JsonSchema schema) throws InvalidSchemaException {
    JsonSchemaFactory factory =
        JsonSchemaFactory.builder()
            .defaultMetaSchemaIri(VersionFlag.V7.getId())
            .metaSchema(dialect(VersionFlag.V7.getId()))
            .metaSchemaFactory((address, _, _) -> dialect(address))
            .schemaLoaders(loaders -> loaders.add(address -> referred(schema, address)))
            .build();
    SchemaValidatorsConfig config =
        SchemaValidatorsConfig.builder()
            // It would keep a copy for each path that values have ever taken through a recursive
            // schema.
            .cacheRefs(false)
            .preloadJsonSchema(false)
            .regularExpressionFactory(new LinearPatterns())
            .schemaIdValidator((_, _, _, _, _) -> true)
            .pathType(PathType.JSON_PATH)
            .build();
    try {
      compiled = factory.getSchema(SchemaLocation.of(BASE + "-"), schema.root(), config);
    } catch (RuntimeException wrong) {
      throw new InvalidSchemaException(String.valueOf(wrong.getMessage()));
    }
  }

  /** Keywords of others, such as {@code connect.index}, are no reason for a line in the log. */
  private static JsonMetaSchema dialect(String address) {
    VersionFlag draft = SpecVersionDetector.detectOptionalVersion(address).orElse(VersionFlag.V7);
    return JsonMetaSchema.builder(JsonSchemaFactory.checkVersion(draft).getInstance())
        .unknownKeywordFactory((keyword, _) -> new AnnotationKeyword(keyword))
        .build();
  }

  /** Null has the library look for it, which it may do for the meta-schemas in its jar alone. */
  private static @Nullable InputStreamSource referred(JsonSchema schema, AbsoluteIri wanted) {
    String address = wanted.toString();
    if (META_SCHEMA.matcher(address).matches()) {
      return null;
    }
    JsonSchema.Document found =
        schema.referred().stream()
            .filter(each ->
                address.equals(JsonNames.id(each.root()))
                    || ("/" + address).endsWith("/" + each.name().replaceFirst("^[./]*/", "")))
            .max(Comparator.comparingInt(each -> each.name().length()))
            .orElseThrow(() ->
                new JsonSchemaException(
                    address.replace(BASE, "")
                        + " is not among its references; nothing is fetched"));
    return () -> new ByteArrayInputStream(found.root().toString().getBytes(StandardCharsets.UTF_8));
  }

  /**
   * The first thing that is wrong with a value, or why that cannot be said; empty if it is valid.
   *
   * @param isLate asked at every keyword whether to give up
   */
  public Optional<String> fault(JsonNode value, BooleanSupplier isLate) {
    ExecutionConfig config = new ExecutionConfig();
    config.setFailFast(true);
    config.setFormatAssertionsEnabled(false);
    config.setLocale(Locale.ENGLISH);
    try {
      return compiled.validate(new Bounded(config, isLate), value, OutputFormat.DEFAULT).stream()
          .findFirst()
          .map(ValidationMessage::getMessage);
    } catch (StackOverflowError _) {
      return Optional.of(UNDECIDED + "it is nested too deeply");
    } catch (RuntimeException wrong) {
      return Optional.of(UNDECIDED + wrong.getMessage());
    }
  }

  /** The library has no limits, but asks its context at every keyword and for all that it notes. */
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
        throw new IllegalStateException("that takes too long");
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
