/**
 * Keys and values as Confluent's serializers write them: to JSON, from JSON, and whether they go
 * with their schema. Both records and schemas come from strangers, so time and memory are bounded
 * whatever they claim.
 */
@NullMarked
package io.milena.schema.payload;

import org.jspecify.annotations.NullMarked;
