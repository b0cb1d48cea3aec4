package io.milena.schema;

import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.Referred;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reads schemas, with those of the registry that they refer to. */
public final class Schemas {

  private static final int REFERENCES_DEEP_MAX = 100;
  private static final int REFERENCES_MAX = 1_000;

  /** Characters of all schemas that one refers to. */
  private static final int REFERRED_MAX = 4_000_000;

  private final Registry registry;

  public Schemas(Registry registry) {
    this.registry = registry;
  }

  /**
   * Reads a schema.
   *
   * @param isNew whether everything in it has to be right
   * @throws RegistryException when it is none, or refers to what is not there
   */
  ParsedSchema parse(SchemaContent content, boolean isNew) {

    try {
      return ParsedSchema.of(content.type(), content.text(), referred(content), isNew);
    } catch (InvalidSchemaException wrong) {
      throw new RegistryException(
          RegistryException.INVALID_SCHEMA,
          "Invalid schema of type %s: %s".formatted(content.type(), wrong.getMessage()));
    }
  }

  /**
   * All that a schema refers to, each behind what it refers to itself, and once.
   *
   * @throws RegistryException when something is not there, or it is too much
   */
  public List<Referred> referred(SchemaContent content) {
    List<Referred> referred = new ArrayList<>();
    collect(content, new HashSet<>(), referred, 0);
    if (referred.stream().mapToLong(each -> each.text().length()).sum() > REFERRED_MAX) {
      throw tooMuch(REFERRED_MAX + " characters");
    }
    return referred;
  }

  private void collect(
      SchemaContent content, Set<Registry.Place> seen, List<Referred> referred, int depth) {
    if (depth > REFERENCES_DEEP_MAX || seen.size() > REFERENCES_MAX) {
      throw tooMuch("%d schemas, or %d levels".formatted(REFERENCES_MAX, REFERENCES_DEEP_MAX));
    }
    for (SchemaReference each : content.references()) {
      SchemaVersion version = registry.referred(each);
      // Imports, and logs that others have written, may have circles.
      if (seen.add(new Registry.Place(version.subject(), version.version()))) {
        collect(version.content(), seen, referred, depth + 1);
        referred.add(new Referred(each.name(), version.content().text()));
      }
    }
  }

  private static RegistryException tooMuch(String limit) {
    return new RegistryException(
        RegistryException.INVALID_SCHEMA,
        "Invalid schema: what it refers to has more than " + limit);
  }
}
