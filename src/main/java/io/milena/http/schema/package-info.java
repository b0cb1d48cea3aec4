/**
 * Confluent's Schema Registry API, and schema-based encoding and decoding of records for the other
 * HTTP endpoints. The registry itself is in the packages schema and schema.store.
 */
@NullMarked
package io.milena.http.schema;

import org.jspecify.annotations.NullMarked;
