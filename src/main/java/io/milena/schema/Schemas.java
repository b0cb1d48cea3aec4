package io.milena.schema;

import io.milena.schema.type.AvroSchema;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ReferencedSchema;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Parses schemas together with the registered schemas that they reference. */
public final class Schemas {

  private static final int REFERENCES_DEEP_MAX = 100;
  private static final int REFERENCES_MAX = 1_000;

  /** The maximum total size of the schemas that one schema references, in characters. */
  private static final int REFERRED_MAX = 4_000_000;

  private final Registry registry;

  public Schemas(Registry registry) {
    this.registry = registry;
  }

  /**
   * Parses a schema.
   *
   * @param isNew whether to apply the strict checks for new schemas
   * @throws RegistryException if the schema is invalid or references a schema that does not exist
   */
  ParsedSchema parse(SchemaContent content, boolean isNew) {

    try {
      List<ReferencedSchema> referred = referred(content);
      // A schema that was registered before this limit existed remains usable.
      if (content.type().equals(SchemaContent.AVRO)
          && registry.ids(SchemaGuid.of(content)).isEmpty()) {
        AvroSchema.limitChains(content.text(), referred);
      }
      return ParsedSchema.of(content.type(), content.text(), referred, isNew);
    } catch (InvalidSchemaException wrong) {
      throw new RegistryException(
          RegistryException.INVALID_SCHEMA,
          "Invalid schema of type %s: %s".formatted(content.type(), wrong.getMessage()));
    }
  }

  /**
   * Returns all direct and transitive references of a schema. Each appears once, after its own
   * references.
   *
   * @throws RegistryException if a reference is missing or a limit is exceeded
   */
  public List<ReferencedSchema> referred(SchemaContent content) {
    List<ReferencedSchema> referred = new ArrayList<>();
    collect(content, new HashSet<>(), referred, 0);
    if (referred.stream().mapToLong(each -> each.text().length()).sum() > REFERRED_MAX) {
      throw limitExceeded(REFERRED_MAX + " characters");
    }
    return referred;
  }

  private void collect(
      SchemaContent content,
      Set<Registry.SubjectVersion> seen,
      List<ReferencedSchema> referred,
      int depth) {
    if (depth > REFERENCES_DEEP_MAX || seen.size() > REFERENCES_MAX) {
      throw limitExceeded("%d schemas or %d levels".formatted(REFERENCES_MAX, REFERENCES_DEEP_MAX));
    }
    for (SchemaReference each : content.references()) {
      SchemaVersion version = registry.referred(each);
      // Imports and logs written by other registries may contain cycles.
      if (seen.add(new Registry.SubjectVersion(version.subject(), version.version()))) {
        collect(version.content(), seen, referred, depth + 1);
        referred.add(new ReferencedSchema(each.name(), version.content().text()));
      }
    }
  }

  private static RegistryException limitExceeded(String limit) {
    return new RegistryException(
        RegistryException.INVALID_SCHEMA,
        "Invalid schema: its references exceed the limit of " + limit);
  }
}
