/**
 * The schema types (Avro, Protobuf and JSON Schema): parsing, equality and compatibility checks.
 */
@NullMarked
package io.milena.schema.type;

import org.jspecify.annotations.NullMarked;
