package io.milena.schema;

/**
 * A reference from one schema to another.
 *
 * @param name the name that the referencing schema uses; in Avro, a fully qualified type name
 * @param version the version of the subject; -1 means the latest and is resolved on registration
 */
public record SchemaReference(String name, String subject, int version) {}
