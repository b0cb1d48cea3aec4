package io.milena.sql.catalog;

import java.util.Objects;

/**
 * The process that may run the queries of a data directory.
 *
 * @param incarnation a random ID, which changes with each start of the server
 */
public record StoredServer(String incarnation) {

  /** Rejects an incomplete entry of the metastore. */
  public StoredServer {
    Objects.requireNonNull(incarnation);
  }
}
