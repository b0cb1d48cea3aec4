package io.milena.sql.catalog;

import io.milena.sql.model.Definition;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A stream or table that a statement has created.
 *
 * @param isReadOnly whether CREATE SOURCE forbids inserts and the deletion of the topic
 * @param owner the user who created it, or an empty string for the operator
 */
public record StoredSource(
    Definition definition, String statement, boolean isReadOnly, String owner) {

  /** Rejects an incomplete entry of the metastore. */
  public StoredSource {
    Stream.of(definition, statement, owner).forEach(Objects::requireNonNull);
  }
}
