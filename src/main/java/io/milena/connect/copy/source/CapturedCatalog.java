package io.milena.connect.copy.source;

import io.milena.connect.copy.Databases;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import io.milena.connect.pipeline.cdc.Table;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The captured tables in PostgreSQL's catalog. Logical decoding reports no DDL.
 *
 * @param position a position in the log that is later than every change that the catalog shows
 */
record CapturedCatalog(Map<String, Entry> tables, long position) {

  private static final String NAMES =
      """
      SELECT c.oid, nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      WHERE relkind IN ('r', 'p') AND relpersistence = 'p' AND nspname !~ '^pg_'
        AND nspname <> 'information_schema'
      """;

  /**
   * ALTER COLUMN TYPE with USING can leave the type as it was, but always writes a new version of
   * the column's row in the catalog. A partitioned table has rows only if it is published as one. A
   * partition can bring rows along unless the transaction that has attached it has also created it,
   * and with it the catalog's row for its system column.
   */
  private static final String VERSIONS =
      """
      WITH publication AS (
          SELECT (to_jsonb(p) ->> 'pubviaroot')::bool AS via_root FROM pg_publication p
          WHERE pubname = ?),
        published AS (SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = ?)
      SELECT nspname, relname, concat_ws('/', c.oid, dropped, attached) AS identity, definition,
        concat_ws(',', partitions, labels) AS members,
        relfilenode::int8 + CASE WHEN relkind = 'p' THEN (SELECT coalesce(sum(part.relfilenode::int8), 0)
          FROM pg_inherits JOIN pg_class part ON part.oid = inhrelid WHERE inhparent = c.oid)
          ELSE 0 END AS storage,
        (nspname, relname) IN (SELECT * FROM published) AS published,
        relreplident = 'f' OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indimmediate
          AND CASE relreplident WHEN 'd' THEN indisprimary ELSE indisreplident END) AS identified
      FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace,
        LATERAL (SELECT count(*) FILTER (WHERE attisdropped) AS dropped,
          coalesce(sum(xmin::text::int8), 0) AS definition
          FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0) AS columns,
        LATERAL (WITH RECURSIVE tree(id, version) AS (
            SELECT inhrelid, xmin::text FROM pg_inherits WHERE inhparent = c.oid AND relkind = 'p'
            UNION ALL
            SELECT inhrelid, i.xmin::text FROM pg_inherits i JOIN tree ON inhparent = id)
          SELECT string_agg(id::text, ',' ORDER BY id) AS partitions,
            sum(id::int8) FILTER (WHERE version <> a.xmin::text) AS attached
          FROM tree JOIN pg_attribute a ON attrelid = id AND attnum = -1) AS parts,
        LATERAL (WITH RECURSIVE types(id) AS (
            SELECT atttypid FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0
            UNION
            SELECT unnest(ARRAY[typelem, typbasetype] || ARRAY(
              SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0))
            FROM pg_type t JOIN types ON t.oid = id)
          SELECT string_agg(e.oid || ':' || hashtext(enumlabel), ',' ORDER BY e.oid) AS labels
          FROM pg_enum e JOIN types ON enumtypid = id) AS enums
      WHERE c.oid = ANY (?::oid[])
        AND CASE WHEN coalesce((SELECT via_root FROM publication), ?) THEN NOT relispartition
          ELSE relkind = 'r' END
      """;

  private static final String POSITION =
      "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE"
          + " pg_current_wal_insert_lsn() END - '0/0'";

  /**
   * A captured table.
   *
   * @param isIdentified whether it has a replica identity, without which PostgreSQL would reject
   *     its updates once it is published
   */
  record Entry(
      Table table, UnloggedChanges.Version version, boolean isPublished, boolean isIdentified) {}

  /** Reads the catalog for a source with the given settings. */
  static CapturedCatalog read(
      Connection database, Map<String, String> settings, Predicate<String> isCaptured)
      throws SQLException {
    String publication = PostgresObjects.usedBy(settings).publication();
    try (Statement statement = database.createStatement();
        PreparedStatement versions = database.prepareStatement(VERSIONS)) {
      statement.setQueryTimeout(Databases.TIMEOUT_SECONDS);
      versions.setQueryTimeout(Databases.TIMEOUT_SECONDS);
      List<String> ids = new ArrayList<>();
      try (ResultSet row = statement.executeQuery(NAMES)) {
        while (row.next()) {
          if (isCaptured.test(tableOf(row).toString())) {
            ids.add(row.getString("oid"));
          }
        }
      }
      versions.setString(1, publication.toLowerCase(Locale.ROOT));
      versions.setString(2, publication.toLowerCase(Locale.ROOT));
      versions.setString(3, "{" + String.join(",", ids) + "}");
      // This decides until Debezium has created the publication.
      versions.setBoolean(4, Boolean.parseBoolean(settings.get("publish.via.partition.root")));
      Map<String, Entry> tables = new HashMap<>();
      try (ResultSet row = versions.executeQuery()) {
        while (row.next()) {
          tables.put(
              tableOf(row).toString(),
              new Entry(
                  tableOf(row),
                  new UnloggedChanges.Version(
                      row.getString("identity"),
                      row.getString("storage"),
                      row.getString("definition"),
                      row.getString("members")),
                  publication.isEmpty() || row.getBoolean("published"),
                  row.getBoolean("identified")));
        }
      }
      try (ResultSet row = statement.executeQuery(POSITION)) {
        return new CapturedCatalog(tables, row.next() ? row.getLong(1) : 0);
      }
    }
  }

  private static Table tableOf(ResultSet row) throws SQLException {
    return new Table(row.getString("nspname"), row.getString("relname"));
  }

  Map<String, UnloggedChanges.Version> versions() {
    Map<String, UnloggedChanges.Version> versions = new HashMap<>();
    tables.forEach((name, entry) -> versions.put(name, entry.version));
    return versions;
  }

  /** Adds a table to a publication, as Debezium would at its next start. */
  static void publish(Connection database, String publication, Table table) throws SQLException {
    try (Statement statement = database.createStatement()) {
      statement.execute(
          "SET lock_timeout = '1s'; ALTER PUBLICATION %s ADD TABLE ONLY %s"
              .formatted(
                  statement.enquoteIdentifier(publication.toLowerCase(Locale.ROOT), true),
                  table.quoted("\"")));
    }
  }
}
