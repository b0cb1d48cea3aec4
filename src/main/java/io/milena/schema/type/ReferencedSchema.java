package io.milena.schema.type;

/**
 * A schema that another schema references.
 *
 * @param name the name by which it is referenced
 */
public record ReferencedSchema(String name, String text) {}
