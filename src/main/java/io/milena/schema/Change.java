package io.milena.schema;

import org.jspecify.annotations.Nullable;

/**
 * A record of the registry's log.
 *
 * @param key the JSON key; its exact bytes matter, because compaction compares them
 * @param value the JSON value, or null for a tombstone
 */
public record Change(String key, @Nullable String value) {}
