package io.milena.schema.data;

import org.jspecify.annotations.Nullable;

/** A value together with its type. */
public record Typed(DataType type, @Nullable Object value) {}
