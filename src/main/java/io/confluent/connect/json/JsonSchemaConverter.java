package io.confluent.connect.json;

/**
 * Milena's JsonSchemaConverter under the class name that existing configurations use. It contains
 * no Confluent code, and an installed plugin with the same class name takes precedence.
 */
public final class JsonSchemaConverter extends io.milena.connect.converters.JsonSchemaConverter {}
