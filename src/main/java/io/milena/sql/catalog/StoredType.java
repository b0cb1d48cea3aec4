package io.milena.sql.catalog;

import io.milena.sql.model.SqlType;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A type that CREATE TYPE has named.
 *
 * @param owner the user who created it, or an empty string for the operator
 */
public record StoredType(String name, SqlType type, String owner) {

  /** Rejects an incomplete entry of the metastore. */
  public StoredType {
    Stream.of(name, type, owner).forEach(Objects::requireNonNull);
  }
}
