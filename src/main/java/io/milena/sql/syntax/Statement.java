package io.milena.sql.syntax;

import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A statement in ksqlDB's dialect. */
public sealed interface Statement {

  /** Returns the position of the first token. */
  Position position();

  /** A query whose rows are returned to the client. */
  record Select(Position position, Query query) implements Statement {}

  /**
   * {@code CREATE [OR REPLACE] [SOURCE] STREAM|TABLE [IF NOT EXISTS] name [(columns)] WITH (...)}.
   *
   * @param readOnly whether SOURCE forbids inserts and the deletion of the topic
   */
  record Create(
      Position position,
      Definition.Kind kind,
      Identifier name,
      IfExists ifExists,
      boolean readOnly,
      List<ColumnDeclaration> columns,
      List<Property> properties)
      implements Statement {}

  /** {@code CREATE [OR REPLACE] STREAM|TABLE [IF NOT EXISTS] name [WITH (...)] AS query}. */
  record CreateAs(
      Position position,
      Definition.Kind kind,
      Identifier name,
      IfExists ifExists,
      List<Property> properties,
      Query query)
      implements Statement {}

  /** {@code INSERT INTO target [(columns)] VALUES (...) [, (...)]}. */
  record InsertValues(
      Position position, Identifier target, List<Identifier> columns, List<List<Expression>> rows)
      implements Statement {}

  /** {@code INSERT INTO target [WITH (QUERY_ID = '...')] query}. */
  record InsertSelect(Position position, Identifier target, @Nullable String queryId, Query query)
      implements Statement {}

  /** {@code DROP STREAM|TABLE [IF EXISTS] name [DELETE TOPIC]}. */
  record Drop(
      Position position,
      Definition.Kind kind,
      Identifier name,
      boolean ifExists,
      boolean deleteTopic)
      implements Statement {}

  /** {@code CREATE TYPE [IF NOT EXISTS] name AS type}. */
  record CreateType(Position position, Identifier name, boolean ifNotExists, SqlType type)
      implements Statement {}

  /** {@code DROP TYPE [IF EXISTS] name}. */
  record DropType(Position position, Identifier name, boolean ifExists) implements Statement {}

  /**
   * {@code SHOW|LIST [ALL] listing [EXTENDED]}. {@code DESCRIBE STREAMS} and {@code DESCRIBE
   * TABLES} are the extended listings.
   */
  record Show(Position position, Listing listing, boolean all, boolean extended)
      implements Statement {}

  /** {@code DESCRIBE name [EXTENDED]}. */
  record Describe(Position position, Identifier name, boolean extended) implements Statement {}

  /** {@code DESCRIBE FUNCTION name}. */
  record DescribeFunction(Position position, Identifier name) implements Statement {}

  /** {@code EXPLAIN statement}, for a {@link Select}, {@link CreateAs} or {@link InsertSelect}. */
  record Explain(Position position, Statement statement) implements Statement {}

  /** {@code EXPLAIN queryId}. */
  record ExplainQuery(Position position, Identifier queryId) implements Statement {}

  /**
   * {@code PRINT topic [FROM BEGINNING] [INTERVAL n] [LIMIT n]}.
   *
   * @param topic the topic, whose {@link Identifier#text} is case-sensitive
   * @param interval 1 to print every record, 2 to print every second record, and so on
   */
  record Print(
      Position position,
      Identifier topic,
      boolean fromBeginning,
      long interval,
      @Nullable Long limit)
      implements Statement {}

  /** {@code TERMINATE|PAUSE|RESUME queryId|ALL}. The ID is null for ALL. */
  record ControlQuery(Position position, QueryAction action, @Nullable Identifier queryId)
      implements Statement {}

  /** {@code ALTER QUERY queryId SET 'name' = 'value'}. */
  record AlterQuery(Position position, Identifier queryId, String name, String value)
      implements Statement {}

  /** {@code SET 'name' = 'value'}, or {@code UNSET 'name'} if the value is null. */
  record SetProperty(Position position, String name, @Nullable String value) implements Statement {}

  /** {@code DEFINE name = 'value'}, or {@code UNDEFINE name} if the value is null. */
  record Define(Position position, String name, @Nullable String value) implements Statement {}

  /** {@code RUN SCRIPT 'path'}. The client reads the file, and a server must not. */
  record RunScript(Position position, String path) implements Statement {}

  /** The behavior of CREATE if the name is in use. */
  enum IfExists {
    FAIL,
    IGNORE,
    REPLACE
  }

  /** The subjects of SHOW. */
  enum Listing {
    STREAMS,
    TABLES,
    TOPICS,
    QUERIES,
    FUNCTIONS,
    TYPES,
    PROPERTIES,
    VARIABLES
  }

  /** The operations on a persistent query. */
  enum QueryAction {
    TERMINATE,
    PAUSE,
    RESUME
  }

  /** A column of {@link Create}, with the position of its name. */
  record ColumnDeclaration(Position position, Column column) {}

  /** An entry of a WITH clause. The name is in upper case, and the value is the literal's text. */
  record Property(Position position, String name, String value) {}
}
