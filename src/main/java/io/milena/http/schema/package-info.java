/**
 * Confluent's Schema Registry API, and keys and values by their schemas for the other paths of the
 * HTTP port. The registry itself is in the packages schema and wire.schema.
 */
@NullMarked
package io.milena.http.schema;

import org.jspecify.annotations.NullMarked;
