package io.milena.sql.catalog;

import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.Placement;
import io.milena.sql.plan.PlanVersion;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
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
 * @param rebuild the progress of replacing the rows of the table, or null if it had none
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
    @Nullable String planVersion,
    @Nullable Rebuild rebuild) {

  private static final String STAGING_INFIX = "-sql-rebuild-";
  private static final int STAGING_UUID_LENGTH = 8;
  private static final int STAGING_PREFIX_LENGTH_MAX =
      249 - STAGING_INFIX.length() - STAGING_UUID_LENGTH;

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
    return with(statement, properties, startOffsets, paused, rebuild);
  }

  /** Returns a copy with another text, which must have the same translation. */
  public StoredQuery withStatement(String text) {
    return with(text, properties, startOffsets, isPaused, rebuild);
  }

  /** Returns a copy with other settings. */
  public StoredQuery withProperties(Map<String, String> settings) {
    return with(statement, settings, startOffsets, isPaused, rebuild);
  }

  /** Returns a copy that rebuilds its table from some offsets. */
  public StoredQuery rebuilding(Rebuild progress, Map<String, List<Long>> starts) {
    return with(statement, properties, starts, isPaused, progress);
  }

  /** Returns a copy whose rebuild, if it has one, is in another phase. */
  public StoredQuery in(Rebuild.Phase phase) {
    return rebuild == null ? this : rebuilding(rebuild.in(phase), startOffsets);
  }

  /** Returns the query without what changes while it keeps its checkpoints. */
  public StoredQuery withoutProgress() {
    return withPaused(false).in(Rebuild.Phase.DONE);
  }

  private StoredQuery with(
      String text,
      Map<String, String> settings,
      Map<String, List<Long>> starts,
      boolean paused,
      @Nullable Rebuild progress) {
    return new StoredQuery(
        id,
        uuid,
        serverId,
        owner,
        text,
        definitions,
        types,
        sink,
        sources,
        topicIds,
        settings,
        starts,
        paused,
        planVersion,
        progress);
  }

  /** Returns the phase of the rebuild, which is DONE if the query has never had one. */
  public Rebuild.Phase phase() {
    return rebuild == null ? Rebuild.Phase.DONE : rebuild.phase();
  }

  /** Returns whether the query does not write to the topic of its sink yet. */
  public boolean rebuilds() {
    return phase() != Rebuild.Phase.DONE;
  }

  /** Returns whether the query computes the state with which it will continue another's stream. */
  public boolean takesOverStream() {
    return rebuilds() && sink.kind() == Definition.Kind.STREAM && predecessor().isPresent();
  }

  /** Returns the UUID of the query that this one replaces or has replaced. */
  public Optional<String> predecessor() {
    return Optional.ofNullable(rebuild).map(Rebuild::predecessor);
  }

  /** Returns the input up to which the query only computes its state. */
  public Optional<Cut> cut() {
    return Optional.ofNullable(rebuild).map(Rebuild::cut);
  }

  /** Returns a copy of a rebuild with another cut. */
  public StoredQuery at(Cut cut) {
    return rebuilding(Objects.requireNonNull(rebuild).at(cut), startOffsets);
  }

  /** Returns whether the readers of the sink depend on this query, and not on its predecessor. */
  public boolean feedsSink() {
    return phase() != Rebuild.Phase.BUILDING && phase() != Rebuild.Phase.ABANDONED;
  }

  /** Returns whether the query should have a job. */
  public boolean needsJob() {
    return !isPaused
        && switch (phase()) {
          case BUILDING, FINISHING -> !takesOverStream() || cut().isPresent();
          case DONE -> true;
          case STOPPING, COPYING, COPIED, ABANDONED -> false;
        };
  }

  /** Returns the topic to which a rebuild writes. The ACLs for the sink's prefix cover it. */
  public String stagingTopic() {
    String topic = sink.topic();
    return topic.substring(0, Math.min(topic.length(), STAGING_PREFIX_LENGTH_MAX))
        + STAGING_INFIX
        + uuid.substring(0, STAGING_UUID_LENGTH);
  }

  /** Returns the topic to which the job sends the records that it has encoded for the sink. */
  public String writtenTopic() {
    return rebuilds() && !takesOverStream() ? stagingTopic() : sink.topic();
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
        planVersion,
        old.rebuild);
  }

  /** Returns a copy that belongs to another server. */
  public StoredQuery on(String server) {
    return on(server, uuid);
  }

  /** Returns a copy that has the checkpoints and the transactions of another UUID on a server. */
  public StoredQuery on(String server, String otherUuid) {
    return new StoredQuery(
        id,
        otherUuid,
        server,
        owner,
        statement,
        definitions,
        types,
        sink,
        sources,
        topicIds,
        properties,
        startOffsets,
        isPaused,
        planVersion,
        rebuild);
  }

  /** Returns the query without the settings that only decide where it runs. */
  public StoredQuery withoutPlacement() {
    Map<String, String> others = new TreeMap<>(properties);
    others.keySet().removeAll(Placement.PROPERTIES);
    return withProperties(others);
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
