/**
 * Converts between Kafka records and the rows of a stream or table, and derives columns from
 * schemas and from sample records. This package uses neither Flink nor the network.
 *
 * <p>Avro, Protobuf and JSON Schema payloads pass through the readable JSON of {@link
 * io.milena.schema.payload.Codec}, so one reader and one writer serve all structured formats.
 */
@NullMarked
package io.milena.sql.format;

import org.jspecify.annotations.NullMarked;
