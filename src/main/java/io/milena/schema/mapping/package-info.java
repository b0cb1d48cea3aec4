/**
 * Maps Avro, Protobuf, JSON Schema and the envelope of Connect's JsonConverter to the model of
 * {@link io.milena.schema.data}.
 *
 * <p>{@link io.milena.schema.mapping.ValueCodec} reads a schema's type and converts its payloads,
 * and {@link io.milena.schema.mapping.SchemaText} derives a schema from a type. Each format has a
 * {@code *Types} class for the first direction, and a {@code *Schemas} class for the second.
 */
@NullMarked
package io.milena.schema.mapping;

import org.jspecify.annotations.NullMarked;
