package io.milena.sql.catalog;

import io.milena.sql.model.SqlType;

/**
 * A type that CREATE TYPE has named.
 *
 * @param owner the user who created it, or an empty string in a cluster without authentication
 */
public record StoredType(String name, SqlType type, String owner) {}
