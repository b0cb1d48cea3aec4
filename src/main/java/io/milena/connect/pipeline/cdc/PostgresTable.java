package io.milena.connect.pipeline.cdc;

import java.util.List;

/**
 * The facts about a PostgreSQL table that decide whether its changes can be captured.
 *
 * @param ancestors the tables that it is a partition of or inherits from; publishing one of them
 *     publishes this table too
 * @param isPartition whether its ancestors are partitioned tables
 * @param isLogged false for an unlogged table
 * @param hasLargeValues whether its columns can be stored out of line (TOAST)
 * @param isReselectable whether Debezium can query those columns by the primary key
 * @param isPublished whether the source's publication contains it already
 */
public record PostgresTable(
    Table name,
    List<Table> ancestors,
    boolean isPartition,
    boolean isLogged,
    Columns columns,
    Identity identity,
    boolean hasLargeValues,
    boolean isReselectable,
    boolean isPublished) {

  boolean hasPrimaryKey() {
    return !columns.key().isEmpty();
  }

  /**
   * The names of a table's columns.
   *
   * @param key those of the primary key; empty if there is none or it is deferrable
   * @param identityIndex those of the index that is the replica identity; empty if none is
   * @param unpublished the generated columns, unless the publication includes them
   */
  public record Columns(
      List<String> all, List<String> key, List<String> identityIndex, List<String> unpublished) {}

  /** The effective replica identity: the columns by which the log identifies a changed row. */
  public enum Identity {
    NONE,
    KEY,
    FULL
  }
}
