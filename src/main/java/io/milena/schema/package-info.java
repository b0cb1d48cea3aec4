/**
 * The core logic of the schema registry: the state built from its log, schema registration,
 * deletion, compatibility and modes. The records have the format of Confluent's Schema Registry, so
 * a copy of either registry's topic works with the other.
 */
@NullMarked
package io.milena.schema;

import org.jspecify.annotations.NullMarked;
