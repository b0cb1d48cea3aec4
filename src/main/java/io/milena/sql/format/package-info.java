/**
 * Converts between Kafka records and the rows of a stream or table, and derives columns from
 * schemas and from sample records. This package uses neither Flink nor the network.
 *
 * <p>Data with a schema passes through the model of {@link io.milena.schema.data}, so one reader
 * and one writer serve Avro, Protobuf, JSON Schema and Connect's envelope.
 */
@NullMarked
package io.milena.sql.format;

import org.jspecify.annotations.NullMarked;
