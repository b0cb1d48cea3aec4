package io.milena.sql.engine;

import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.TopicCatalog;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.translate.Translator;
import java.util.List;

/**
 * One statement of a session, with the definitions that existed when it began.
 *
 * @param text the statement, with its variables substituted
 */
record Request(Session session, String text, Metastore.Snapshot stored, TopicCatalog catalog) {

  Request(Session session, String text, Metastore.Snapshot stored) {
    this(
        session,
        text,
        stored,
        new TopicCatalog(session.cluster(), stored, session.user()::owns, session.user()::trusts));
  }

  /** Returns the same statement with the current definitions. */
  Request again(Metastore metastore) {
    return new Request(session, text, session.stored(metastore));
  }

  /** Returns whether this is a statement of an applied script that has already been executed. */
  boolean isApplied(String statement) {
    return session.purpose() != Session.Purpose.EXECUTE && statement.equals(text);
  }

  /** Returns the queries of all users that write or rebuild a stream or table. */
  List<StoredQuery> writers(Definition definition) {
    return stored.queries().values().stream()
        .filter(query -> query.sink().name().equals(definition.name()))
        .toList();
  }

  User user() {
    return session.user();
  }

  Cluster cluster() {
    return session.cluster();
  }

  /** Returns the definition of a stream, a table or a topic. */
  Definition definition(Identifier name) {
    return Translator.find(name, catalog);
  }

  /** Returns the queries that the user may see and control. */
  List<StoredQuery> queries() {
    return stored.queries().values().stream().filter(query -> user().owns(query.owner())).toList();
  }

  /** Returns the IDs of the queries whose owner is unknown, which only the operator may see. */
  List<String> unreadableQueries() {
    return user().name().equals(User.OPERATOR) ? stored.unreadableQueries() : List.of();
  }

  /** Returns one of {@link #queries}. */
  StoredQuery query(Identifier id) {
    return id.select(queries(), StoredQuery::id).stream()
        .findFirst()
        .orElseThrow(() ->
            new SqlException(
                id.position(), "There is no query " + id + ".", "SHOW QUERIES lists the queries."));
  }
}
