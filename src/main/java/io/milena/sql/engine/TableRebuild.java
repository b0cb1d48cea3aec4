package io.milena.sql.engine;

import io.milena.sql.catalog.DroppedTable;
import io.milena.sql.catalog.Rebuild;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.StoredSource;
import io.milena.sql.kafka.SourceHistory;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.Placement;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.QueryText;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Replacements;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * A rebuild that a statement requests, before it has begun.
 *
 * @param query the new query, as it would write to an empty topic
 * @param predecessor the query that writes the table, if there is one
 */
record TableRebuild(
    StagingTopics staging,
    Request request,
    StoredQuery query,
    @Nullable StoredQuery predecessor,
    Position position) {

  /** Returns the definition of the rows in a table's topic, if the statement may replace them. */
  static Optional<Definition> earlierRows(
      Request request, Statement.CreateAs create, Definition table) {
    StoredSource existing = request.stored().sources().get(table.name());
    if (existing != null && existing.definition().topic().equals(table.topic())) {
      // The rows of a declared table are those of its producers.
      boolean isReplaceable =
          QueryText.of(existing.statement()).exists()
              || (create.ifExists() == Statement.IfExists.REPLACE && !existing.isReadOnly());
      return isReplaceable ? Optional.of(existing.definition()) : Optional.empty();
    }
    return Optional.ofNullable(request.stored().dropped().get(table.topic()))
        .filter(dropped -> request.user().owns(dropped.owner()))
        .filter(dropped ->
            request
                .cluster()
                .find(table.topic())
                .filter(topic -> topic.id().toString().equals(dropped.topicId()))
                .isPresent())
        .map(DroppedTable::definition);
  }

  /** Checks that the result can take the place of the earlier rows in the table's topic. */
  void requireReplaceable(@Nullable Definition earlier) {
    Definition table = query.sink();
    if (earlier == null) {
      throw new SqlException(
          position,
          "Topic '%s' already has records that are not known to be the result of a query."
              .formatted(table.topic()),
          "Choose another KAFKA_TOPIC. To replace its rows instead, declare the table with its"
              + " present columns, and then run this statement with CREATE OR REPLACE.");
    }
    Replacements.requireRebuildable(earlier, table, position);
    for (StoredQuery reader : request.stored().queries().values()) {
      Column column = conflict(reader, earlier).orElse(null);
      if (column != null) {
        throw new SqlException(
            position,
            "Query %s reads the column %s of %s, which would be removed or changed."
                .formatted(reader.id(), column.name(), table.name()),
            "Keep that column until you have replaced the query, or TERMINATE the query and"
                + " replace its result afterward.");
      }
    }
  }

  private Optional<Column> conflict(StoredQuery reader, Definition earlier) {
    if (!reader.reads(earlier.topic())) {
      return Optional.empty();
    }
    try {
      return QueryRun.translate(reader).scans().stream()
          .filter(scan -> scan.definition().topic().equals(earlier.topic()))
          .flatMap(scan -> Replacements.conflict(scan, earlier, query.sink()).stream())
          .findFirst();
    } catch (StatementException _) {
      return Optional.empty(); // This release cannot run that query.
    }
  }

  /** Checks that the user may rebuild the table, and that only the predecessor writes it. */
  void requireAccess() {
    String topic = query.sink().topic();
    for (StoredQuery other : request.stored().queries().values()) {
      if (other.sink().topic().equals(topic) && !other.sink().name().equals(query.sink().name())) {
        throw new SqlException(
            position,
            "Query %s writes to topic '%s' too.".formatted(other.id(), topic),
            "TERMINATE it, or choose another KAFKA_TOPIC.");
      }
    }
    request.cluster().find(topic).ifPresent(found -> found.require(AclOperation.READ));
    staging.validate(query);
  }

  /**
   * Returns the offsets at which the streams begin. They are explicit, so that the job fails if
   * retention overtakes it.
   *
   * @throws SqlException if a source lacks records that the predecessor may have read
   */
  Map<String, List<Long>> startOffsets(Translation translation) {
    Map<String, List<Long>> offsets = new TreeMap<>();
    for (Scan scan : translation.scans()) {
      // In a dry run, an earlier statement would create a missing topic.
      request
          .cluster()
          .find(scan.definition().topic())
          .ifPresent(topic -> {
            List<Long> needed = scan.kind() == Scan.Kind.RECORDS ? neededOffsets(topic) : List.of();
            if (!allowsLoss()) {
              SourceHistory.loss(request.cluster(), topic, scan.kind(), needed)
                  .ifPresent(this::rejectLoss);
            }
            if (scan.kind() == Scan.Kind.RECORDS) {
              offsets.put(topic.name(), firstOffsets(topic, needed));
            }
          });
    }
    return offsets;
  }

  /** With 'latest', a rebuild begins where its predecessor did, or else the table would empty. */
  private List<Long> neededOffsets(Topic topic) {
    String earlierId = earlierInputIds().get(topic.name());
    if (predecessor != null && topic.id().toString().equals(earlierId)) {
      return predecessor.startOffsets().getOrDefault(topic.name(), List.of());
    } else if (earlierId != null && !earlierId.equals(topic.id().toString()) && !allowsLoss()) {
      rejectLoss("topic '%s' was deleted and created again".formatted(topic.name()));
    } else if (isLatest() && !allowsLoss()) {
      rejectLoss("'auto.offset.reset' = 'latest' skips the existing records");
    }
    return query.startOffsets().getOrDefault(topic.name(), List.of());
  }

  /** Returns the IDs of the topics from which the present rows were computed, by their names. */
  private Map<String, String> earlierInputIds() {
    return Optional.ofNullable(predecessor)
        .map(StoredQuery::topicIds)
        .or(() ->
            Optional.ofNullable(request.stored().sources().get(query.sink().name()))
                .map(StoredSource::inputIds))
        .or(() ->
            Optional.ofNullable(request.stored().dropped().get(query.sink().topic()))
                .map(DroppedTable::inputIds))
        .orElse(Map.of());
  }

  private List<Long> firstOffsets(Topic topic, List<Long> needed) {
    Map<TopicPartition, Long> starts = request.cluster().startOffsets(topic.partitions());
    return topic.partitions().stream()
        .map(each ->
            Math.max(
                starts.getOrDefault(each, 0L),
                isLatest() && each.partition() < needed.size() ? needed.get(each.partition()) : 0))
        .toList();
  }

  private boolean isLatest() {
    return Setting.OFFSET_RESET.in(request.session().settings()).equals("latest");
  }

  private boolean allowsLoss() {
    return Boolean.parseBoolean(Setting.PARTIAL_HISTORY.in(request.session().settings()));
  }

  private void rejectLoss(String loss) {
    throw new SqlException(
        position,
        "%s must be rebuilt from its sources, but %s.".formatted(query.sink().name(), loss),
        "Create the query under another name, or accept a result of the remaining records with SET '%s' = 'true'."
            .formatted(Setting.PARTIAL_HISTORY.key()));
  }

  /** Creates the staging topic, and stores and starts the query. */
  void begin(
      PersistentQueries persistent, Translation translation, Map<String, List<Long>> starts) {
    try {
      Topic topic = staging.create(query);
      Rebuild rebuild =
          new Rebuild(
              Rebuild.Phase.BUILDING,
              topic.id().toString(),
              predecessor == null ? null : predecessor.uuid(),
              null,
              null);
      persistent.start(
          persistent.prepare(request.user(), placed().rebuilding(rebuild, starts), translation));
    } catch (StatementException failure) {
      try {
        staging.delete(query);
      } catch (StatementException another) {
        failure.addSuppressed(another);
      }
      throw failure;
    }
  }

  /** Returns the query with the engine and the parallelism of its predecessor as its defaults. */
  private StoredQuery placed() {
    Map<String, String> settings =
        new TreeMap<>(predecessor == null ? Map.of() : predecessor.properties());
    settings.keySet().retainAll(Placement.PROPERTIES);
    settings.putAll(query.properties());
    return query.withProperties(settings);
  }
}
