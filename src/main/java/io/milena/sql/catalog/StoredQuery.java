package io.milena.sql.catalog;

import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.PlanVersion;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A persistent query, with everything that is needed to translate it again after a restart.
 *
 * @param id the name that users see
 * @param uuid identifies the checkpoints and the transactions, because an ID can be reused
 * @param serverId identifies the data directory of the server that runs the query
 * @param owner the user whose permissions the query has, or an empty string for the operator
 * @param definitions the definitions that the statement refers to, as they were at its creation
 * @param types the custom types at its creation
 * @param topicIds the IDs of the topics that the query reads, by their names
 * @param properties the session's settings at its creation
 * @param startOffsets the first offset of each partition of the streams, by topic. A topic that is
 *     missing is read from the beginning
 * @param planVersion the rules of the translation. It is null in the oldest entries.
 */
public record StoredQuery(
    String id,
    String uuid,
    String serverId,
    String owner,
    String statement,
    List<Definition> definitions,
    Map<String, SqlType> types,
    Definition sink,
    List<Definition> sources,
    Map<String, String> topicIds,
    Map<String, String> properties,
    Map<String, List<Long>> startOffsets,
    boolean isPaused,
    @Nullable String planVersion) {

  /** Returns the rules of the translation, unless this release lacks them. */
  public Optional<PlanVersion> knownVersion() {
    return Stream.of(PlanVersion.values())
        .filter(each -> each.name().equals(planVersion))
        .findFirst();
  }

  /** Rejects an incomplete entry of the metastore, and a UUID that is not safe as a file name. */
  public StoredQuery {
    Stream.of(
            id,
            serverId,
            owner,
            statement,
            definitions,
            types,
            sink,
            sources,
            topicIds,
            properties,
            startOffsets)
        .forEach(Objects::requireNonNull);
    uuid = UUID.fromString(uuid).toString();
  }

  /** Returns a copy that is paused or resumed. */
  public StoredQuery withPaused(boolean paused) {
    return new StoredQuery(
        id,
        uuid,
        serverId,
        owner,
        statement,
        definitions,
        types,
        sink,
        sources,
        topicIds,
        properties,
        startOffsets,
        paused,
        planVersion);
  }

  /** Returns a copy with the identity and the settings of the query that it replaces. */
  public StoredQuery replacing(StoredQuery old) {
    return new StoredQuery(
        old.id,
        old.uuid,
        serverId,
        owner,
        statement,
        definitions,
        types,
        sink,
        sources,
        topicIds,
        old.properties,
        old.startOffsets,
        old.isPaused,
        planVersion);
  }

  /** Returns the tables that the query joins with a stream. */
  public List<Definition> joinedTables() {
    return sources.stream().anyMatch(source -> source.kind() == Definition.Kind.STREAM)
        ? sources.stream().filter(source -> source.kind() == Definition.Kind.TABLE).toList()
        : List.of();
  }

  /** Returns whether the query reads a topic. */
  public boolean reads(String topic) {
    return sources.stream().anyMatch(source -> source.topic().equals(topic));
  }
}
