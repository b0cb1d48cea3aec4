package io.milena.sql.engine;

import static java.util.Objects.requireNonNull;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;

/** Builds the stored form of a new query, and checks that it could run. */
record NewQueries(PersistentQueries persistent) {

  static String nextId(Request request, String prefix) {
    return IntStream.iterate(request.stored().queries().size() + 1, number -> number + 1)
        .mapToObj(number -> prefix + "_" + number)
        .filter(id -> !request.stored().queries().containsKey(id))
        .filter(id -> !request.stored().unreadableQueries().contains(id))
        .findFirst()
        .orElseThrow();
  }

  StoredQuery create(Request request, String id, Translation translation, Position position) {
    Definition sink = requireNonNull(translation.sink()).definition();
    List<Definition> sources = translation.scans().stream().map(Scan::definition).toList();
    Map<String, String> topicIds = new TreeMap<>();
    Map<String, List<Long>> startOffsets = new TreeMap<>();
    for (Definition source : sources) {
      if (source.topic().equals(sink.topic())) {
        throw new SqlException(
            position,
            "The query would write to topic '%s', which it also reads.".formatted(sink.topic()),
            "Choose another KAFKA_TOPIC or another name.");
      }
      requireSettledColumns(request, source, position);
      if (request.session().isDryRun() && request.cluster().find(source.topic()).isEmpty()) {
        continue; // An earlier statement would create the topic.
      }
      Topic topic = request.cluster().require(source.topic(), AclOperation.READ);
      topicIds.put(topic.name(), topic.id().toString());
      if (Setting.OFFSET_RESET.in(request.session().settings()).equals("latest")) {
        startOffsets.put(
            topic.name(), topic.inOrder(request.cluster().endOffsets(topic.partitions())));
      }
    }
    request.cluster().find(sink.topic()).ifPresent(topic -> topic.require(AclOperation.WRITE));
    StoredQuery query =
        new StoredQuery(
            id,
            UUID.randomUUID().toString(),
            persistent.serverId(),
            request.user().name(),
            request.text(),
            request.catalog().resolved(),
            request.stored().customTypes(),
            sink,
            sources,
            topicIds,
            Setting.forNewQuery(request.session().settings()),
            startOffsets,
            false,
            translation.version().name(),
            null);
    requireLocalWriters(request, query, position);
    if (QueryRun.isExactlyOnce(query)) {
      requireTransactions(request.cluster(), query, position);
    }
    return query;
  }

  /** A query keeps the columns with which it was created. */
  private static void requireSettledColumns(Request request, Definition source, Position position) {
    for (StoredQuery writer : request.writers(source)) {
      if (writer.rebuilds() && !writer.sink().equals(source)) {
        throw new SqlException(
            position,
            "Query %s is rebuilding %s with other columns.".formatted(writer.id(), source.name()),
            "Try again when SHOW QUERIES no longer lists the rebuild.");
      }
    }
  }

  /** Without these permissions, the query would be created and then fail at its start. */
  static void requireTransactions(Cluster cluster, StoredQuery query, Position position) {
    cluster.find(query.sink().topic()).ifPresent(topic -> topic.require(AclOperation.READ));
    String id = QueryRun.transactionalIdPrefix(query);
    try {
      var _ =
          StatementException.await(
              cluster.admin().describeTransactions(List.of(id)).all(), "describe a transaction");
    } catch (StatementException failure) {
      if (failure.getCause() instanceof TransactionalIdAuthorizationException) {
        throw new SqlException(
            position,
            "The query is exactly once, but you are not authorized to use the transactional IDs that begin with '%s'."
                .formatted(id.replace(query.uuid(), "")),
            "An administrator can grant Write on them with 'bin/milena acls add'. To accept"
                + " repeated rows after a crash instead, SET 'processing.guarantee' ="
                + " 'at_least_once'.");
      }
    }
  }

  /** A join can wait only for the queries of its own server. */
  private void requireLocalWriters(Request request, StoredQuery query, Position position) {
    for (Definition table : query.joinedTables()) {
      if (!Setting.toleratesErrors(query.properties())
          && request.stored().queries().values().stream()
              .anyMatch(writer ->
                  !persistent.canAwait(writer) && writer.sink().topic().equals(table.topic()))) {
        throw new SqlException(
            position,
            "A query in another process writes %s, so the join would miss the updates that it has not written yet."
                .formatted(table.name()),
            "Create both queries on one server, or accept that with SET 'errors.tolerance' ="
                + " 'all'.");
      }
    }
  }
}
