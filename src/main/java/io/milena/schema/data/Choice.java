package io.milena.schema.data;

/**
 * The value of a union.
 *
 * @param index the position of the branch among the union's fields
 */
public record Choice(int index, Object value) {}
