/**
 * The model of typed data that all formats and interfaces share: one tree of types, one table of
 * logical types, and exact conversions between the values of two types.
 *
 * <p>{@link io.milena.schema.data.DataType} describes the types and their Java values. {@code
 * io.milena.schema.mapping} maps schemas and payloads to them.
 */
@NullMarked
package io.milena.schema.data;

import org.jspecify.annotations.NullMarked;
