package io.milena.sql.catalog;

import io.milena.sql.model.Definition;

/**
 * A stream or table that a statement has created.
 *
 * @param isReadOnly whether CREATE SOURCE forbids inserts and the deletion of the topic
 * @param owner the user who created it, or an empty string in a cluster without authentication
 */
public record StoredSource(
    Definition definition, String statement, boolean isReadOnly, String owner) {}
