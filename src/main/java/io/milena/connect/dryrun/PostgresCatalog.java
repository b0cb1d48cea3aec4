package io.milena.connect.dryrun;

import io.milena.connect.pipeline.cdc.PostgresRules.Publication;
import io.milena.connect.pipeline.cdc.PostgresTable;
import io.milena.connect.pipeline.cdc.Table;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Reads the facts that {@code PostgresRules} needs from the system catalog. */
final class PostgresCatalog {

  /**
   * Debezium's query for large values neither quotes the key's columns nor converts its values back
   * from their Connect types, and it recognizes the placeholder only in some array types.
   */
  private static final String TABLES =
      """
      WITH RECURSIVE lineage(child, parent) AS (
          SELECT inhrelid, inhparent FROM pg_inherits
          UNION SELECT child, inhparent FROM lineage JOIN pg_inherits ON inhrelid = parent),
        published AS (
          SELECT c.oid FROM pg_publication_tables p
          JOIN pg_namespace n ON n.nspname = p.schemaname
          JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = p.tablename WHERE p.pubname = ?)
      SELECT n.nspname, c.relname,
        ARRAY(SELECT ARRAY[pn.nspname::text, p.relname::text] FROM lineage
          JOIN pg_class p ON p.oid = parent JOIN pg_namespace pn ON pn.oid = p.relnamespace
          WHERE child = c.oid) AS ancestors,
        c.relispartition, c.relpersistence = 'p' AS logged,
        ARRAY(SELECT attname::text FROM pg_attribute
          WHERE attrelid = c.oid AND attnum = ANY (k.indkey)) AS key_columns,
        ARRAY(SELECT attname::text FROM pg_attribute
          WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) AS all_columns,
        ARRAY(SELECT attname::text FROM pg_attribute JOIN pg_index i ON i.indrelid = attrelid
          WHERE attrelid = c.oid AND c.relreplident = 'i' AND i.indisreplident
            AND attnum = ANY (i.indkey[0:i.indnkeyatts - 1])) AS identity_columns,
        ARRAY(SELECT attname::text FROM pg_attribute
          WHERE attrelid = c.oid AND NOT attisdropped AND attgenerated <> '' AND NOT EXISTS (
            SELECT FROM pg_publication p WHERE p.pubname = ?
              AND to_jsonb(p) ->> 'pubgencols' = attgenerated::text)) AS unpublished_columns,
        CASE WHEN c.relreplident = 'f' THEN 'FULL'
          WHEN c.relreplident = 'd' AND k.indrelid IS NOT NULL THEN 'KEY'
          WHEN c.relreplident = 'i' AND EXISTS (
            SELECT FROM pg_index WHERE indrelid = c.oid AND indisreplident) THEN 'KEY'
          ELSE 'NONE' END AS identity,
        c.reltoastrelid <> 0 AS toasted,
        k.indrelid IS NOT NULL AND NOT EXISTS (
          SELECT FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
          WHERE a.attrelid = c.oid AND a.attnum > 0 AND CASE WHEN a.attnum = ANY (k.indkey)
            THEN quote_ident(a.attname) <> a.attname OR (t.typtype <> 'e' AND t.typname NOT IN
              ('int2', 'int4', 'int8', 'text', 'varchar', 'bpchar', 'citext', 'uuid', 'bool'))
            ELSE t.typcategory = 'A' AND t.typname NOT IN
              ('_text', '_varchar', '_bpchar', '_json', '_jsonb', '_int4', '_int8') END) AS reselectable,
        c.oid IN (SELECT oid FROM published)
          OR c.oid IN (SELECT child FROM lineage JOIN published ON published.oid = parent
            JOIN pg_class p ON p.oid = parent AND p.relkind = 'p') AS published
      FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
      LEFT JOIN pg_index k ON k.indrelid = c.oid AND k.indisprimary AND k.indimmediate
      WHERE c.relkind = 'r' AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
      ORDER BY 1, 2
      """;

  private PostgresCatalog() {}

  static Publication publication(Connection connection, String name) throws SQLException {
    try (PreparedStatement query =
        connection.prepareStatement(
            "SELECT pubinsert AND pubupdate AND pubdelete FROM pg_publication WHERE pubname = ?")) {
      query.setString(1, name);
      try (ResultSet row = query.executeQuery()) {
        return !row.next()
            ? Publication.ABSENT
            : row.getBoolean(1) ? Publication.COMPLETE : Publication.PARTIAL;
      }
    }
  }

  static List<PostgresTable> tables(Connection connection, String publication) throws SQLException {
    List<PostgresTable> tables = new ArrayList<>();
    try (PreparedStatement query = connection.prepareStatement(TABLES)) {
      query.setString(1, publication);
      query.setString(2, publication);
      try (ResultSet row = query.executeQuery()) {
        while (row.next()) {
          tables.add(
              new PostgresTable(
                  new Table(row.getString("nspname"), row.getString("relname")),
                  Stream.of((Object[]) row.getArray("ancestors").getArray())
                      .map(String[].class::cast)
                      .map(name -> new Table(name[0], name[1]))
                      .toList(),
                  row.getBoolean("relispartition"),
                  row.getBoolean("logged"),
                  new PostgresTable.Columns(
                      names(row, "all_columns"),
                      names(row, "key_columns"),
                      names(row, "identity_columns"),
                      names(row, "unpublished_columns")),
                  PostgresTable.Identity.valueOf(row.getString("identity")),
                  row.getBoolean("toasted"),
                  row.getBoolean("reselectable"),
                  row.getBoolean("published")));
        }
      }
    }
    return tables;
  }

  private static List<String> names(ResultSet row, String column) throws SQLException {
    return List.of((String[]) row.getArray(column).getArray());
  }
}
