package io.milena.schema;

import io.milena.schema.type.ParsedSchema;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * The hash codes of the forms in which schemas are compared. With them, a registration parses only
 * those of a subject's versions that may equal the new schema.
 *
 * @param referred the hash code of the referenced schemas, on which the others depend
 */
record Fingerprint(int referred, int whole, int normalized) {

  /** An entry lasts as long as a registry holds its schema. */
  private static final Map<SchemaContent, Fingerprint> KNOWN =
      Collections.synchronizedMap(new WeakHashMap<>());

  /**
   * Returns the fingerprint of a registered schema, which is parsed only the first time.
   *
   * @throws RegistryException if the schema is invalid
   */
  static Fingerprint of(SchemaContent content, Schemas schemas) {
    int referred = schemas.referred(content).hashCode();
    Fingerprint known = KNOWN.get(content);
    if (known == null || known.referred != referred) {
      ParsedSchema parsed = schemas.parse(content, false);
      known = new Fingerprint(referred, parsed.whole().hashCode(), parsed.normalized().hashCode());
      KNOWN.put(content, known);
    }
    return known;
  }
}
