package io.milena.sql.engine;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.sql.catalog.DroppedTable;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.StoredSource;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.QueryText;
import io.milena.sql.syntax.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.common.acl.AclOperation;

/** Executes DROP STREAM and DROP TABLE. */
record Drops(Metastore metastore, Rebuilds rebuilds, TableCache tables) {

  /** The prefix of the consumer groups of Connect's sinks. */
  private static final String SINK_GROUP = "connect-";

  /** A sink that has just been removed needs a moment to leave its group. */
  private static final Duration SINK_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration SINK_PAUSE = Duration.ofMillis(500);

  ObjectNode drop(Request request, Statement.Drop drop) throws InterruptedException {
    StoredSource source = request.catalog().findStored(drop.name()).orElse(null);
    if (source == null && drop.ifExists()) {
      return Entities.status(request, drop.name() + " does not exist.", null);
    }
    if (source == null || source.definition().kind() != drop.kind()) {
      throw new SqlException(
          drop.name().position(),
          "There is no %s %s.".formatted(drop.kind(), drop.name()),
          "SHOW %sS lists them.".formatted(drop.kind()));
    }
    Definition definition = source.definition();
    request.user().requireOwnership(source.owner(), Entities.label(definition));
    List<StoredQuery> own =
        request.writers(definition).stream()
            .filter(query -> !QueryStatements.isInsert(query))
            .toList();
    List<String> others =
        request.stored().queries().values().stream()
            .filter(query -> !own.contains(query))
            .filter(query ->
                Stream.concat(Stream.of(query.sink()), query.sources().stream())
                    .anyMatch(used ->
                        used.name().equals(definition.name())
                            || (drop.deleteTopic() && used.topic().equals(definition.topic()))))
            .map(StoredQuery::id)
            .toList();
    if (!others.isEmpty()) {
      throw new SqlException(
          drop.position(),
          "%s is used by %s.".formatted(Entities.label(definition), String.join(", ", others)),
          "TERMINATE these queries first. CREATE OR REPLACE changes a query without that.");
    }
    boolean deletesTopic = drop.deleteTopic() && checkDeletion(request, source, drop.position());
    if (deletesTopic && definition.kind() == Definition.Kind.TABLE) {
      requireNoSinks(request, definition, drop.position());
    }
    // A rebuild would continue without its predecessor, so it goes first.
    for (StoredQuery query : own) {
      rebuilds.abandon(query);
    }
    for (StoredQuery query : own) {
      rebuilds.terminate(query);
    }
    StoredSource last = metastore.read().sources().getOrDefault(definition.name(), source);
    if (deletesTopic) {
      request.cluster().delete(definition.topic());
    }
    tables.evict(definition);
    metastore.putSource(definition.name(), null);
    rememberRows(request, last);
    return Entities.status(
        request,
        "%s dropped. Topic '%s' %s."
                .formatted(
                    Entities.label(definition),
                    definition.topic(),
                    drop.deleteTopic() ? "was deleted" : "remains")
            + (drop.deleteTopic() ? deleteSubjects(request, definition) : ""),
        null);
  }

  /** Records the result that remains in a topic, and forgets those of deleted topics. */
  private void rememberRows(Request request, StoredSource source) {
    Set<String> topics = request.cluster().topicNames();
    metastore
        .read()
        .dropped()
        .forEach((topic, table) -> {
          if (request.user().owns(table.owner()) && !topics.contains(topic)) {
            metastore.putDropped(topic, null);
          }
        });
    Definition table = source.definition();
    if (table.kind() == Definition.Kind.TABLE
        && QueryText.of(source.statement()).exists()
        && topics.contains(table.topic())) {
      request
          .cluster()
          .find(table.topic())
          .ifPresent(topic ->
              metastore.putDropped(
                  topic.name(),
                  new DroppedTable(
                      table, topic.id().toString(), source.owner(), source.inputIds())));
    }
  }

  /** A sink would keep the rows, and add those of a later topic with the same name. */
  private static void requireNoSinks(Request request, Definition table, Position position)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + SINK_TIMEOUT.toNanos();
    while (true) {
      List<String> sinks = sinks(request.cluster(), table.topic());
      if (sinks.isEmpty()) {
        return;
      } else if (System.nanoTime() - deadlineNanos > 0) {
        throw new SqlException(
            position,
            "The sink %s reads topic '%s', and its target would keep the rows."
                .formatted(String.join(", ", sinks), table.topic()),
            "To change the query, use CREATE OR REPLACE, which keeps the topic and deletes the rows"
                + " that have vanished. Otherwise, remove the sink first.");
      }
      Thread.sleep(SINK_PAUSE);
    }
  }

  /** Returns the running sinks of a topic, as far as the user may describe their groups. */
  private static List<String> sinks(Cluster cluster, String topic) {
    List<String> groups =
        StatementException.await(
                cluster.admin().listGroups(ListGroupsOptions.forConsumerGroups()).valid(),
                "list the groups")
            .stream()
            .map(GroupListing::groupId)
            .filter(group -> group.startsWith(SINK_GROUP))
            .toList();
    return cluster.admin().describeConsumerGroups(groups).describedGroups().values().stream()
        .flatMap(group ->
            group
                .toCompletionStage()
                .thenApply(Stream::of)
                .exceptionally(_ -> Stream.of())
                .toCompletableFuture()
                .join())
        .filter(group ->
            group.members().stream()
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .anyMatch(partition -> partition.topic().equals(topic)))
        .map(group -> group.groupId().substring(SINK_GROUP.length()))
        .toList();
  }

  /** Returns a sentence if the subjects remain, as they do while another schema refers to them. */
  private static String deleteSubjects(Request request, Definition definition) {
    try {
      request.cluster().deleteSubjects(definition);
      return "";
    } catch (StatementException failure) {
      return " Its schemas remain. " + failure.getMessage();
    }
  }

  /** Checks that a source's topic may be deleted, and returns whether it exists. */
  private static boolean checkDeletion(Request request, StoredSource source, Position position) {
    String topic = source.definition().topic();
    if (source.isReadOnly()
        || request.stored().sources().values().stream()
            .anyMatch(other -> !other.equals(source) && other.definition().topic().equals(topic))) {
      throw new SqlException(
          position,
          "Topic '%s' is read-only, or another stream or table uses it.".formatted(topic),
          "Remove DELETE TOPIC.");
    }
    return request
        .cluster()
        .find(topic)
        .map(found -> found.require(AclOperation.DELETE))
        .isPresent();
  }
}
