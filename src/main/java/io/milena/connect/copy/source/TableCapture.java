package io.milena.connect.copy.source;

import static java.util.Objects.requireNonNull;

import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.Pipeline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the records of a Debezium source for PostgreSQL, MySQL or MariaDB into records that leave
 * its topics equal to its tables.
 *
 * <p>An offset is stored only after the {@link Step}s that its change requires, so a task that
 * restarts repeats the steps that it had not finished.
 */
public final class TableCapture implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(TableCapture.class);

  /** The longest wait for PostgreSQL's first record, which shows that new tables are published. */
  private static final Duration PUBLICATION_WAIT = Duration.ofSeconds(30);

  /** The source always needs these records, but writes them only if the pipeline wants them. */
  static final String SCHEMA_CHANGES = "include.schema.changes";

  private final WorkerRuntime worker;
  private final Map<String, String> settings;
  private final TableTopics topics;
  private final SourceOutput output;
  private final OffsetStorageReader offsets;
  private final SourceGauge gauge;
  private final String heartbeatTopic;
  private final boolean deletes;
  private final UnaryOperator<SourceRecord> dates;
  private final IncompleteRows incomplete;
  private final WrittenFields written;
  private final TableWatch watch;
  private final boolean writesStatements;
  private final Deque<SourceRecord> changes = new ArrayDeque<>();
  private final Deque<Step> steps = new ArrayDeque<>();
  private final Map<String, Schema> schemas = new HashMap<>();
  private final Map<String, Set<String>> columns = new HashMap<>();
  private final Map<String, String> requests = new TreeMap<>();
  private final StatementOffsets statementOffsets = new StatementOffsets();
  private final long startNanos = System.nanoTime();

  /** The end offsets of the topics when the latest snapshot, copy or truncation began. */
  private final Map<TopicPartition, Long> marks = new HashMap<>();

  private boolean isInSnapshot;
  private boolean arePublished;

  TableCapture(
      WorkerRuntime worker,
      Map<String, String> settings,
      TableTopics topics,
      SourceOutput output,
      OffsetStorageReader offsets,
      SourceGauge gauge) {
    this.worker = worker;
    this.settings = settings;
    this.topics = topics;
    this.output = output;
    this.offsets = offsets;
    this.gauge = gauge;
    heartbeatTopic = ExactCopy.heartbeatTopic(settings);
    deletes = ExactCopy.writesTombstones(settings);
    dates = ZeroDates.of(settings);
    incomplete = new IncompleteRows(settings);
    written = new WrittenFields(worker, settings, topics);
    watch =
        new TableWatch(
            worker,
            settings,
            topics,
            gauge,
            offsets.offset(UnloggedChanges.PARTITION),
            table -> !knownColumns(table).isEmpty());
    writesStatements = !"false".equalsIgnoreCase(settings.get(SCHEMA_CHANGES));
  }

  /** Returns the source partition whose offset has the ID of a table's last finished request. */
  public static Map<String, String> requestPartition(String table) {
    return ownPartition("request", table);
  }

  /** Connect compares partitions as serialized maps, so a second entry could change their order. */
  private static Map<String, String> ownPartition(String kind, String table) {
    return Map.of("milena", kind + " " + table);
  }

  static boolean isOwn(@Nullable Map<String, ?> partition) {
    return partition != null && partition.containsKey("milena");
  }

  /** Prepares for the start of Debezium's task. */
  void start() {
    // A topic that a transform has chosen is unknown until a row is written to it.
    output.beforeFirstRow(topic -> {
      if (!topics.isNamedAfterTable(topic)) {
        worker.ends(settings, topic::equals).forEach(marks::putIfAbsent);
      }
    });
    ExactCopy.requests(settings)
        .forEach((table, id) -> {
          if (topics.isCaptured(table)
              && !Map.of("id", id).equals(offsets.offset(requestPartition(table)))) {
            requests.put(table, id);
          }
        });
    if (ExactCopy.hasCompleteSnapshot(settings)
        && offsets.offset(Map.of("server", settings.get("topic.prefix"))) == null) {
      PostgresSlot.dropBeforeSnapshot(worker, settings);
      beginSnapshot();
    }
  }

  /** Returns whether all accepted records have been returned. */
  boolean isWaiting() {
    return changes.isEmpty() && steps.isEmpty();
  }

  boolean isInSnapshot() {
    return isInSnapshot;
  }

  /** Takes the next records of Debezium's task. */
  void accept(List<SourceRecord> records) {
    changes.addAll(records);
    if (isInSnapshot() || records.stream().anyMatch(TableCapture::isOfSnapshot)) {
      return;
    }
    arePublished |=
        !records.isEmpty()
            || !DebeziumSettings.isPostgresSource(settings)
            || System.nanoTime() - startNanos > PUBLICATION_WAIT.toNanos();
    written.close();
    if (arePublished && watch.isTimeToLook()) {
      copyStaleTables();
    }
    if (arePublished && !requests.isEmpty()) {
      copy(Set.copyOf(requests.keySet()), Verbatim.NO_PARTITION);
      finishRequests();
    }
    Set<String> unresolved = incomplete.takeOverdue(records.isEmpty(), System.nanoTime());
    if (!unresolved.isEmpty()) {
      copy(unresolved, Verbatim.NO_PARTITION);
    }
  }

  private void copyStaleTables() {
    Set<String> stale = watch.due(requests.keySet());
    steps.addAll(watch.store());
    if (!stale.isEmpty()) {
      copy(stale, Verbatim.REPLACEMENTS);
      watch.copied(stale);
      steps.addAll(watch.store());
    }
  }

  /** Returns the next records to write. */
  List<SourceRecord> next() throws InterruptedException {
    while (!steps.isEmpty()) {
      List<SourceRecord> records = steps.getFirst().next();
      if (records != null) {
        return records;
      }
      steps.removeFirst().close();
    }
    gauge.activity(isInSnapshot() ? "copying the existing rows" : "");
    List<SourceRecord> batch = new ArrayList<>();
    while (steps.isEmpty() && !changes.isEmpty()) {
      process(changes.removeFirst(), batch);
    }
    return batch;
  }

  /** Adds a record to the batch, or adds the steps that must come before the next one. */
  private void process(SourceRecord record, List<SourceRecord> batch) {
    ChangeEvent event = ChangeEvent.of(record.value());
    if (isOfSnapshot(record) && !isInSnapshot() && ExactCopy.hasCompleteSnapshot(settings)) {
      beginSnapshot();
    }
    watch.passed(record, event != null);
    BinlogStatement statement = BinlogStatement.of(record.value());
    if (isInSnapshot()) {
      processInSnapshot(record, event, batch);
    } else if (heartbeatTopic.equals(record.topic())) {
      batch.add(carrying(statementOffsets.corrected(record)));
    } else if (statement != null) {
      watch.executed(statement);
      steps.addAll(watch.store());
      // A failure of the next change must not discard this offset. Debezium would then add the
      // statement to its history a second time.
      SourceRecord passed = statementOffsets.ofStatement(record);
      steps.add(Step.writing(List.of(writesStatements ? passed : carrying(passed))));
    } else if (event != null && event.operation().equals("t") && deletes) {
      truncate(record, event.table());
    } else if (event != null && addSteps(record, event)) {
      changes.addFirst(record);
    } else if (event == null || !incomplete.withholds(record.key(), event, System.nanoTime())) {
      batch.add(dates.apply(record));
    }
  }

  private static boolean isOfSnapshot(SourceRecord record) {
    Object snapshot = record.sourceOffset() == null ? null : record.sourceOffset().get("snapshot");
    return "INITIAL".equals(snapshot) || Boolean.TRUE.equals(snapshot);
  }

  private void beginSnapshot() {
    mark(Set.of());
    isInSnapshot = true;
    columns.clear();
    schemas.clear();
    watch.beginSnapshot();
  }

  /** Notes that only the records of the tables that are written from now on are current. */
  private void mark(Set<String> tables) {
    var _ = output.flush();
    marks.clear();
    marks.putAll(topics.ends(tables));
  }

  /** The rows are written without an offset, so that an unfinished sweep repeats the snapshot. */
  private void processInSnapshot(
      SourceRecord record, @Nullable ChangeEvent event, List<SourceRecord> batch) {
    boolean isRow = event != null && event.operation().equals("r");
    if (event != null && isRow) {
      if (hasOtherColumns(event)) {
        rejectDroppedColumns(record, event);
        rememberColumns(event).ifPresent(batch::add);
      }
      batch.add(withoutOffset(dates.apply(record), record.sourcePartition()));
    } else if (isOfSnapshot(record) || isSchemaOfSnapshot(record)) {
      if (!heartbeatTopic.equals(record.topic())
          && (writesStatements || BinlogStatement.of(record.value()) == null)) {
        batch.add(withoutOffset(record, record.sourcePartition()));
      }
      return;
    } else {
      changes.addFirst(record);
    }
    if (event == null || !isRow || event.source("snapshot").equals("last")) {
      isInSnapshot = false;
      sweep(Set.of(), () -> {});
      finishRequests();
      if (isRow) {
        steps.add(Step.writing(List.of(carrying(record))));
      }
    }
  }

  /** MySQL's last schema change before the rows can have the offset of a finished snapshot. */
  private static boolean isSchemaOfSnapshot(SourceRecord record) {
    return record.value() instanceof Struct value
        && value.schema().field("ddl") != null
        && !"false".equals(value.getStruct("source").get("snapshot"));
  }

  /** The event has no key, so it is written only to a topic whose rows have none either. */
  private void truncate(SourceRecord record, String table) {
    LOG.info("{} was truncated", table);
    gauge.activity("deleting the rows of " + table + ", which was truncated");
    incomplete.forget(table);
    AtomicBoolean isKeyless = new AtomicBoolean();
    steps.add(() -> {
      mark(Set.of(table));
      return null;
    });
    sweep(Set.of(table), () -> isKeyless.set(true));
    steps.add(
        Step.later(
            () -> Step.writing(List.of(isKeyless.get() ? dates.apply(record) : carrying(record)))));
  }

  /**
   * Adds the steps that an event with new columns requires, and returns whether there are any. The
   * database fills a new column of the existing rows without logging a change for each.
   */
  private boolean addSteps(SourceRecord change, ChangeEvent event) {
    if (!hasOtherColumns(event)) {
      return false;
    }
    Struct row = requireNonNull(event.row());
    Set<String> before = knownColumns(event.table());
    rejectDroppedColumns(change, event);
    List<Field> added =
        row.schema().fields().stream().filter(field -> !before.contains(field.name())).toList();
    boolean mayBeRenamed = row.schema().fields().size() - added.size() < before.size();
    if (!before.isEmpty()
        && ExactCopy.hasCompleteSnapshot(settings)
        && added.stream()
            .map(Field::schema)
            .anyMatch(type ->
                mayBeRenamed
                    || !type.isOptional()
                    || type.defaultValue() != null
                    || ZeroDates.isStructured(type))) {
      copy(Set.of(event.table()), Verbatim.NO_PARTITION);
    }
    rememberColumns(event).ifPresent(record -> steps.add(Step.writing(List.of(record))));
    return !steps.isEmpty();
  }

  private boolean hasOtherColumns(ChangeEvent event) {
    Struct row = event.row();
    return row != null && !row.schema().equals(schemas.get(event.table()));
  }

  /** A query would read such a column as NULL, and a sink would keep its old values. */
  private void rejectDroppedColumns(SourceRecord record, ChangeEvent event) {
    Schema row = requireNonNull(event.row()).schema();
    Set<String> before = knownColumns(event.table());
    SourceRecord transformed = before.isEmpty() ? output.preview(record) : null;
    List<String> lost =
        transformed != null
            ? written.missingFrom(transformed, event.table())
            : before.stream().filter(name -> row.field(name) == null).toList();
    List<String> accepted = Pipeline.items(settings, ExactCopy.DROPPED_COLUMNS);
    List<String> dropped =
        lost.stream()
            .map(name -> event.table() + "." + name)
            .filter(name -> !accepted.contains(name))
            .sorted()
            .toList();
    if (!dropped.isEmpty() && (event.operation().equals("r") || !isReplayed(event))) {
      throw new ConnectException(
          "a column was dropped or renamed: remove it from the queries and the sinks' tables, add %s to %s, and apply the file"
              .formatted(String.join(", ", dropped), ExactCopy.DROPPED_COLUMNS));
    }
  }

  /** A restarted task can receive the changes that precede an added column again. */
  private boolean isReplayed(ChangeEvent event) {
    Map<String, Object> stored =
        schemas.containsKey(event.table()) ? null : offsets.offset(columnsPartition(event.table()));
    return stored != null
        && stored.get("since") instanceof Long sinceMs
        && Long.parseLong(event.source("ts_ms")) <= sinceMs;
  }

  /** Returns the record that stores the names of an event's columns, unless they are stored. */
  private Optional<SourceRecord> rememberColumns(ChangeEvent event) {
    Schema schema = requireNonNull(event.row()).schema();
    if (schema.equals(schemas.put(event.table(), schema))) {
      return Optional.empty();
    }
    Set<String> names =
        schema.fields().stream().map(Field::name).collect(Collectors.toCollection(TreeSet::new));
    return names.equals(columns.put(event.table(), names))
        ? Optional.empty()
        : Optional.of(
            Verbatim.carrying(
                columnsPartition(event.table()),
                Map.of(
                    "names",
                    String.join("\n", names),
                    "since",
                    Long.parseLong(event.source("ts_ms"))),
                heartbeatTopic));
  }

  private Set<String> knownColumns(String table) {
    return columns.computeIfAbsent(table, this::storedColumns);
  }

  private Set<String> storedColumns(String table) {
    Map<String, Object> stored = offsets.offset(columnsPartition(table));
    return stored == null
        ? Set.of()
        : String.valueOf(stored.get("names")).lines().collect(Collectors.toSet());
  }

  private static Map<String, String> columnsPartition(String table) {
    return ownPartition("columns", table);
  }

  /**
   * Writes the current rows of tables again. The changes that follow are at most as recent as those
   * rows at first, but each row's last change is among them or in the copy.
   */
  private void copy(Set<String> tables, Map<String, String> partition) {
    LOG.info("Copying the rows of {}", tables);
    gauge.activity("copying the existing rows of " + String.join(", ", new TreeSet<>(tables)));
    steps.add(
        Step.later(() -> {
          mark(tables);
          return rowsOf(new TableSnapshot(worker, settings, tables), partition);
        }));
    if (!settings.containsKey("snapshot.select.statement.overrides")) {
      sweep(tables, () -> {});
    }
  }

  private Step rowsOf(TableSnapshot snapshot, Map<String, String> partition) {
    Set<String> checked = new HashSet<>();
    return new Step() {
      @Override
      public @Nullable List<SourceRecord> next() throws InterruptedException {
        List<SourceRecord> rows = snapshot.next();
        if (rows == null) {
          return null;
        }
        List<SourceRecord> batch = new ArrayList<>();
        for (SourceRecord row : rows) {
          ChangeEvent event = requireNonNull(ChangeEvent.of(row.value()));
          if (checked.add(event.table())) {
            rejectDroppedColumns(row, event);
            // Known columns stay, because the changes that follow may be older than the copy.
            if (knownColumns(event.table()).isEmpty()) {
              rememberColumns(event).ifPresent(batch::add);
              schemas.remove(event.table());
            }
          }
          batch.add(withoutOffset(row, partition));
        }
        return batch;
      }

      @Override
      public void close() {
        snapshot.close();
      }
    };
  }

  private void sweep(Set<String> tables, Runnable onKeylessRow) {
    if (deletes) {
      steps.add(
          Step.later(() -> {
            if (!output.flush()) {
              LOG.warn(
                  "Rows were skipped, so the keys that were not written again are not deleted");
              return Step.writing(List.of());
            }
            return new Sweep(worker, settings, topics, tables, Map.copyOf(marks), onKeylessRow);
          }));
    }
  }

  private void finishRequests() {
    watch.repaired(requests.keySet());
    steps.addAll(watch.store());
    steps.add(
        Step.writing(
            requests.entrySet().stream()
                .map(request ->
                    Verbatim.carrying(
                        requestPartition(request.getKey()),
                        Map.of("id", request.getValue()),
                        heartbeatTopic))
                .toList()));
    requests.clear();
  }

  private SourceRecord carrying(SourceRecord record) {
    return Verbatim.carrying(record.sourcePartition(), record.sourceOffset(), heartbeatTopic);
  }

  private static SourceRecord withoutOffset(SourceRecord record, Map<String, ?> partition) {
    return withOffset(record, partition, null);
  }

  static SourceRecord withOffset(
      SourceRecord record, Map<String, ?> partition, @Nullable Map<String, ?> offset) {
    return new SourceRecord(
        partition,
        offset,
        record.topic(),
        record.kafkaPartition(),
        record.keySchema(),
        record.key(),
        record.valueSchema(),
        record.value(),
        record.timestamp(),
        record.headers());
  }

  @Override
  public void close() {
    steps.forEach(step -> Utils.closeQuietly(step, "a step of a source"));
    written.close();
  }
}
