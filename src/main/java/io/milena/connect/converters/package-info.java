/**
 * Kafka Connect converters that never alter a value: for Avro, Protobuf and JSON Schema with a
 * schema registry, and for plain JSON.
 *
 * <p>{@link io.milena.connect.converters.RegistryConverter} handles the registry and the wire
 * format. {@link io.milena.connect.converters.FromConnect} and {@link
 * io.milena.connect.converters.ToConnect} adapt Connect's data to {@link io.milena.schema.data},
 * and {@link io.milena.schema.mapping} does the rest.
 */
@NullMarked
package io.milena.connect.converters;

import org.jspecify.annotations.NullMarked;
