package io.milena.sql.expression;

import io.milena.sql.model.SqlType;
import java.io.Serializable;

/**
 * An input of expressions: a column at some stage of a query, or a lambda parameter.
 *
 * @param index the position of the value in a frame, which is positive and unique in a statement
 * @param name a description for error messages and query plans
 */
public record Slot(int index, String name, SqlType type) implements Serializable {}
