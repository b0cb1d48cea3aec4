package io.confluent.connect.protobuf;

/**
 * Milena's ProtobufConverter under the class name that existing configurations use. It contains no
 * Confluent code, and an installed plugin with the same class name takes precedence.
 */
public final class ProtobufConverter extends io.milena.connect.converters.ProtobufConverter {}
