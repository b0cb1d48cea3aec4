/**
 * Kafka Connect converters that store Avro, Protobuf and JSON Schema records with the ID of their
 * schema in a schema registry.
 *
 * <p>{@link io.milena.connect.converters.RegistryConverter} handles the registry and the wire
 * format. Each format has three classes: {@code *Schemas} derives a schema from a Connect schema,
 * {@code *Writer} encodes values with a given schema, and {@code *Reader} maps a schema and its
 * payloads to Connect's types.
 */
@NullMarked
package io.milena.connect.converters;

import org.jspecify.annotations.NullMarked;
