package io.milena.schema.type;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.json.Draft;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Checks JSON Schemas against the meta-schema of their draft. */
final class MetaSchemas {

  /** Enough for a few thousand properties. Anything beyond that is not checked. */
  private static final int STEPS_MAX = 50_000;

  private MetaSchemas() {}

  /**
   * Validates a schema. One that declares no draft may conform to draft 7 or, as many do, to draft
   * 4.
   */
  static void check(JsonNode schema) throws InvalidSchemaException {
    Optional<Draft> named = Draft.declaredBy(schema);
    Optional<String> fault = fault(schema, named.orElse(Draft.V7));
    if (fault.isPresent() && (named.isPresent() || fault(schema, Draft.V4).isPresent())) {
      throw new InvalidSchemaException(fault.get());
    }
  }

  private static Optional<String> fault(JsonNode schema, Draft draft)
      throws InvalidSchemaException {
    String meta = "{\"$schema\":\"%1$s\",\"$ref\":\"%1$s\"}".formatted(draft.metaSchema());
    AtomicInteger steps = new AtomicInteger();
    return new JsonValidator(JsonSchema.parse(meta, List.of(), false))
        .fault(schema, () -> steps.incrementAndGet() > STEPS_MAX)
        .filter(fault -> !fault.startsWith(JsonValidator.UNDECIDED));
  }
}
