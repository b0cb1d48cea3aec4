package io.confluent.connect.avro;

/**
 * Milena's AvroConverter under the class name that existing configurations use. It contains no
 * Confluent code, and an installed plugin with the same class name takes precedence.
 */
public final class AvroConverter extends io.milena.connect.converters.AvroConverter {}
