package io.milena.connect.copy.source;

import io.milena.connect.copy.Databases;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a source's {@link UnloggedChanges}: in the statements of a binlog, or by reading
 * PostgreSQL's catalog periodically. A source that does not copy existing rows has none.
 */
final class TableWatch {

  private static final Logger LOG = LoggerFactory.getLogger(TableWatch.class);
  private static final long INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

  /** Reading a large catalog takes at most this part of the source's time. */
  private static final int PAUSE_FACTOR = 50;

  /** Without heartbeats, a source that finds no change for this long has read the whole log. */
  private static final long IDLE_NANOS = Duration.ofMinutes(1).toNanos();

  private final WorkerRuntime worker;
  private final Map<String, String> settings;
  private final TableTopics topics;
  private final SourceGauge gauge;
  private final Predicate<String> hadRows;
  private final String publication;
  private final boolean isActive;
  private final Set<String> unpublished = new HashSet<>();

  private UnloggedChanges tables;
  private Map<String, String> stored;
  private long lookAtNanos = System.nanoTime();
  private long changeAtNanos = System.nanoTime();

  /** The changes before this position are older than a copy, and would overwrite its rows. */
  private long awaitedPosition;

  private long position;

  TableWatch(
      WorkerRuntime worker,
      Map<String, String> settings,
      TableTopics topics,
      SourceGauge gauge,
      @Nullable Map<String, ?> offset,
      Predicate<String> hadRows) {
    this.worker = worker;
    this.settings = settings;
    this.topics = topics;
    this.gauge = gauge;
    this.hadRows = ExactCopy.writesTombstones(settings) ? hadRows : _ -> false;
    publication = PostgresObjects.usedBy(settings).publication();
    isActive =
        ExactCopy.hasCompleteSnapshot(settings)
            && !"initial_only".equalsIgnoreCase(settings.get("snapshot.mode"));
    tables = new UnloggedChanges(offset);
    stored = tables.stored();
    tables.retain(table -> isActive && topics.isCaptured(table));
  }

  /** Starts over, before a snapshot of all tables. */
  void beginSnapshot() {
    tables = new UnloggedChanges(null);
    look(Set.of());
  }

  /** Notes a record of the log. */
  void passed(SourceRecord record, boolean isChange) {
    if (record.sourceOffset() != null && record.sourceOffset().get("lsn") instanceof Long lsn) {
      position = Math.max(position, lsn);
    }
    if (isChange) {
      changeAtNanos = System.nanoTime();
    }
  }

  void executed(BinlogStatement statement) {
    if (isActive) {
      statement.applyTo(
          tables, table -> topics.isCaptured(table) && hadRows.test(table), this::tablesWithTopics);
      tables.retain(topics::isCaptured);
      // The statements of one migration should cause one copy.
      lookAtNanos = System.nanoTime() + INTERVAL_NANOS;
    }
  }

  private Set<String> tablesWithTopics() {
    int prefixLength = settings.getOrDefault("topic.prefix", "").length() + 1;
    return worker.ends(settings, topics::isNamedAfterTable).keySet().stream()
        .map(partition -> partition.topic().substring(prefixLength))
        .collect(Collectors.toSet());
  }

  boolean isTimeToLook() {
    return isActive && System.nanoTime() - lookAtNanos >= 0;
  }

  /**
   * Returns the tables to copy again now. Every record that was {@link #passed} must have been
   * processed.
   *
   * @param requested the tables that are about to be copied anyway
   */
  Set<String> due(Set<String> requested) {
    long nowNanos = System.nanoTime();
    boolean isRead = look(requested);
    lookAtNanos =
        nowNanos + Math.max(INTERVAL_NANOS, PAUSE_FACTOR * (System.nanoTime() - nowNanos));
    Set<String> due = tables.stale();
    due.removeAll(unpublished);
    return isRead && (position >= awaitedPosition || nowNanos - changeAtNanos > IDLE_NANOS)
        ? due
        : Set.of();
  }

  /** Returns false if the catalog is needed and cannot be read. */
  private boolean look(Set<String> requested) {
    if (!isActive || !DebeziumSettings.isPostgresSource(settings)) {
      return true;
    }
    try (Connection database = Databases.ofSource(settings, worker.loader(settings))) {
      CapturedCatalog catalog = CapturedCatalog.read(database, settings, topics::isCaptured);
      int rewrites = tables.compare(catalog.versions(), requested, hadRows);
      if (rewrites > 0 || awaitedPosition == 0) {
        awaitedPosition = catalog.position();
        changeAtNanos = System.nanoTime();
      }
      unpublished.clear();
      for (String table : tables.stale()) {
        CapturedCatalog.Entry entry = catalog.tables().get(table);
        if (entry != null && !entry.isPublished() && !publish(database, entry)) {
          unpublished.add(table);
        }
      }
      return true;
    } catch (SQLException failure) {
      LOG.warn("Cannot look for replaced or rewritten tables: {}", failure.getMessage());
      return false;
    }
  }

  private boolean publish(Connection database, CapturedCatalog.Entry entry) {
    if (!entry.isIdentified()
        || !"filtered".equalsIgnoreCase(settings.get("publication.autocreate.mode"))) {
      return false;
    }
    try {
      CapturedCatalog.publish(database, publication, entry.table());
      LOG.info("Added {} to the publication {}", entry.table(), publication);
      return true;
    } catch (SQLException failure) {
      LOG.warn("Cannot add {} to the publication: {}", entry.table(), failure.getMessage());
      return false;
    }
  }

  void copied(Set<String> copied) {
    tables.copied(copied);
  }

  /** Notes that the rows of the missing tables among these have been deleted on request. */
  void repaired(Set<String> requested) {
    tables.copied(
        tables.missing().stream().filter(requested::contains).collect(Collectors.toSet()));
  }

  /** Updates the warnings, and returns the step that stores the state if that has changed. */
  List<Step> store() {
    gauge.warnings(tables.warnings(settings.getOrDefault("name", ""), unpublished, publication));
    Map<String, String> before = stored;
    stored = tables.stored();
    return stored.equals(before)
        ? List.of()
        : List.of(
            Step.writing(
                List.of(
                    Verbatim.carrying(
                        UnloggedChanges.PARTITION, stored, ExactCopy.heartbeatTopic(settings)))));
  }
}
