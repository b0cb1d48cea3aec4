package io.milena.connect.pipeline.cdc;

import static io.milena.connect.pipeline.Finding.Severity.ERROR;
import static io.milena.connect.pipeline.Finding.Severity.NOTE;
import static io.milena.connect.pipeline.Finding.Severity.WARNING;

import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.Finding.Severity;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.cdc.PostgresTable.Identity;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the tables for which a PostgreSQL source would deliver wrong data or harm the database.
 * Most importantly, PostgreSQL rejects every UPDATE and DELETE on a published table that has no
 * replica identity.
 */
public final class PostgresRules {

  private static final int TABLES_NAMED_MAX = 10;
  private static final String TABLES = "table.include.list";
  private static final String MODE = "publication.autocreate.mode";
  private static final String FULL = "ALTER TABLE %s REPLICA IDENTITY FULL;";

  /** The state of the publication that the source names. */
  public enum Publication {
    ABSENT,
    COMPLETE,
    /** It does not publish all of inserts, updates and deletes. */
    PARTIAL
  }

  private final Map<String, String> settings;
  private final TableFilter filter;
  private final Publication publication;
  private final List<PostgresTable> tables;
  private final List<Problem> problems = new ArrayList<>();

  private PostgresRules(
      Map<String, String> settings, Publication publication, List<PostgresTable> tables) {
    this.settings = settings;
    this.filter = new TableFilter(settings);
    this.publication = publication;
    this.tables = tables;
  }

  /**
   * Checks a source before it is applied.
   *
   * @param running the settings of the running connector; empty if there is none
   * @param tables all user tables of the database that hold rows
   */
  public static List<Problem> check(
      Map<String, String> settings,
      Map<String, String> running,
      Publication publication,
      List<PostgresTable> tables) {
    PostgresRules rules = new PostgresRules(settings, publication, tables);
    if (rules.setting("plugin.name").equals("pgoutput")) {
      rules.checkPublication(running);
    }
    rules.checkTables();
    rules.checkLargeValues();
    rules.checkIncludeList();
    if (!rules.setting("snapshot.mode").equals("initial_only")) {
      rules.checkKeysOfDeletes();
      rules.checkGeneratedColumns();
    }
    return List.copyOf(rules.problems);
  }

  private void checkPublication(Map<String, String> running) {
    String name = settings.getOrDefault("publication.name", "");
    boolean isFiltered = setting(MODE).equals("filtered");
    boolean isForAll = setting(MODE).equals("all_tables") && publication == Publication.ABSENT;
    Predicate<PostgresTable> willBePublished =
        table ->
            table.isLogged()
                && (isForAll || (isFiltered ? isSelected(filter, table) : table.isPublished()));
    reportEach(
        ERROR,
        isForAll ? MODE : TABLES,
        willBePublished
            .and(table -> identity(table) == Identity.NONE)
            .and(table -> isFiltered || isForAll || isCaptured(table)),
        "PostgreSQL rejects every UPDATE and DELETE on a published table without a primary key or"
            + " replica identity. "
            + (isForAll ? "Set " + MODE + " = filtered" : "Exclude the table")
            + ", add a primary key, or run:",
        FULL);
    if (isForAll || (isFiltered && filter.isOpenEnded())) {
      problems.add(
          new Problem(
              WARNING,
              isForAll ? MODE : TABLES,
              "tables that are created later are published too, and PostgreSQL rejects UPDATE and"
                  + " DELETE on those without a primary key: name each table in table.include.list,"
                  + " with "
                  + MODE
                  + " = filtered"));
    }
    if (publication == Publication.PARTIAL) {
      problems.add(
          new Problem(
              WARNING,
              "publication.name",
              "publication %1$s omits inserts, updates or deletes: ALTER PUBLICATION %1$s SET (publish = 'insert, update, delete, truncate');"
                  .formatted(name)));
    }
    if (isFiltered && !name.startsWith(DebeziumSettings.POSTGRES_PREFIX)) {
      TableFilter earlier =
          name.equals(running.get("publication.name")) ? new TableFilter(running) : filter;
      reportEach(
          ERROR,
          "publication.name",
          table -> table.isPublished() && !isSelected(filter, table) && !isSelected(earlier, table),
          "the connector would remove tables from publication %s that others may need. Choose another name, or set %s = disabled. The tables are:"
              .formatted(name, MODE),
          "%s");
    } else if (!isFiltered) {
      reportEach(
          ERROR,
          "publication.name",
          willBePublished.negate().and(table -> table.isLogged() && isCaptured(table)),
          "changes would not be delivered for tables that publication %s lacks. %s:"
              .formatted(name, publication == Publication.ABSENT ? "Create it, and run" : "Run"),
          "ALTER PUBLICATION " + name.replace("%", "%%") + " ADD TABLE %s;");
    }
  }

  private void checkTables() {
    reportEach(
        ERROR,
        TABLES,
        table -> isCaptured(table) && !table.isLogged(),
        "PostgreSQL does not log changes of unlogged tables. Exclude them, or run:",
        "ALTER TABLE %s SET LOGGED;");
    if (!isViaRoot()) {
      reportEach(
          ERROR,
          TABLES,
          table -> table.isPartition() && isSelected(filter, table) && !isCaptured(table),
          "changes of a partitioned table are logged under the names of its partitions, which the"
              + " source does not capture. Set publish.via.partition.root = true before the"
              + " publication is created, or include:",
          "%s");
    }
    if (setting("message.key.columns").isEmpty()) {
      reportEach(
          WARNING,
          TABLES,
          table ->
              isCaptured(table)
                  && !table.isPartition()
                  && !table.columns().key().stream()
                      .allMatch(column -> filter.passes("column", table.name() + "." + column)),
          "a snapshot does not read excluded columns, so different rows can get the same key."
              + " Include the key columns of:",
          "%s");
      reportEach(
          WARNING,
          TABLES,
          table -> isCaptured(table) && !table.hasPrimaryKey() && identity(table) == Identity.FULL,
          "records have no key, so a sink cannot update or delete rows. Set message.key.columns"
              + " for:",
          "%s");
    }
  }

  private void checkIncludeList() {
    List<String> unmatched =
        filter.entries(TABLES).stream()
            .filter(entry ->
                tables.stream()
                    .flatMap(
                        table -> Stream.concat(Stream.of(table.name()), table.ancestors().stream()))
                    .noneMatch(name -> TableFilter.matches(List.of(entry), name.toString())))
            .toList();
    if (!unmatched.isEmpty()) {
      problems.add(
          new Problem(
              WARNING,
              TABLES,
              "no table matches %s: name each table as SCHEMA.TABLE; views cannot be captured"
                  .formatted(String.join(", ", unmatched))));
    }
  }

  /** Debezium fills the key columns that a logged delete lacks with null, 0 or an empty string. */
  private void checkKeysOfDeletes() {
    if (filter.entries("skipped.operations").contains("d")) {
      return;
    }
    reportEach(
        ERROR,
        TABLES,
        table ->
            isCaptured(table)
                && identity(table) == Identity.KEY
                && !identityColumns(table).containsAll(recordKey(table)),
        "PostgreSQL logs only the replica identity of a deleted row, and it lacks a column of the"
            + " record's key, so deletes would have a wrong key. Set skipped.operations = d,t if"
            + " deletes are not needed, or run:",
        FULL);
  }

  /** The columns of an index that only the connector's settings name are unknown, so none count. */
  private List<String> identityColumns(PostgresTable table) {
    String autoset = autosetIdentity(table);
    return autoset.equals("DEFAULT")
            || (autoset.isEmpty() && table.columns().identityIndex().isEmpty())
        ? table.columns().key()
        : table.columns().identityIndex();
  }

  /** Returns the columns that {@code message.key.columns} selects, or else the primary key. */
  private List<String> recordKey(PostgresTable table) {
    List<String> patterns = new ArrayList<>();
    for (String entry : settings.getOrDefault("message.key.columns", "").split(";", -1)) {
      String[] parts = entry.strip().split(":", 2);
      if (parts.length == 2
          && names(table)
              .anyMatch(name -> TableFilter.matches(List.of(parts[0]), name.toString()))) {
        Stream.of(parts[1].split(",")).map(String::strip).forEach(patterns::add);
      }
    }
    List<String> selected =
        table.columns().all().stream()
            .filter(column -> TableFilter.matches(patterns, column))
            .toList();
    return selected.isEmpty() ? table.columns().key() : selected;
  }

  /** Returns the names under which the table's changes can arrive. */
  private Stream<Table> names(PostgresTable table) {
    return table.isPartition() && isViaRoot()
        ? table.ancestors().stream()
        : Stream.of(table.name());
  }

  private void checkGeneratedColumns() {
    List<String> columns =
        tables.stream()
            .filter(this::isCaptured)
            .flatMap(table ->
                names(table)
                    .filter(filter::includes)
                    .flatMap(name ->
                        table.columns().unpublished().stream().map(column -> name + "." + column)))
            .filter(column -> filter.passes("column", column))
            .distinct()
            .toList();
    if (setting("plugin.name").equals("pgoutput") && !columns.isEmpty()) {
      problems.add(
          new Problem(
              ERROR,
              TABLES,
              "PostgreSQL does not publish generated columns, so a row would lose them at its first change. %s: %s"
                  .formatted(
                      setting("column.include.list").isEmpty()
                          ? "Add them to column.exclude.list"
                          : "Remove them from column.include.list",
                      Causes.shortened(String.join(",", columns), 1_000))));
    }
  }

  private void checkLargeValues() {
    Predicate<PostgresTable> isAtRisk =
        table -> isCaptured(table) && table.hasLargeValues() && identity(table) == Identity.KEY;
    String cause = "PostgreSQL does not log a large value that an UPDATE leaves unchanged";
    boolean reselects =
        !Pipeline.items(settings, "post.processors").isEmpty()
            && settings.values().stream()
                .anyMatch(value -> value.endsWith("ReselectColumnsPostProcessor"));
    Predicate<PostgresTable> isRepaired = table -> reselects && table.isReselectable();
    // A file that chooses its own placeholder is written for consumers that handle it.
    reportEach(
        settings.containsKey("unavailable.value.placeholder") ? WARNING : ERROR,
        TABLES,
        isAtRisk.and(isRepaired.negate()),
        cause + ", so records would contain a placeholder instead. Run:",
        FULL);
    reportEach(
        NOTE,
        TABLES,
        isAtRisk.and(isRepaired),
        cause
            + ", so the source queries the row's current value. To have the value logged instead,"
            + " run:",
        FULL);
  }

  /**
   * Returns the identity that the table has once {@code replica.identity.autoset.values} is
   * applied.
   */
  private Identity identity(PostgresTable table) {
    return switch (autosetIdentity(table)) {
      case "" -> table.identity();
      case "FULL" -> Identity.FULL;
      case "NOTHING" -> Identity.NONE;
      case "DEFAULT" -> table.hasPrimaryKey() ? Identity.KEY : Identity.NONE;
      default -> Identity.KEY;
    };
  }

  /** Returns the identity that the connector sets, in upper case; empty if it sets none. */
  private String autosetIdentity(PostgresTable table) {
    for (String entry : filter.entries("replica.identity.autoset.values")) {
      int colon = entry.lastIndexOf(':');
      if (colon > 0
          && filter.includes(table.name())
          && TableFilter.matches(List.of(entry.substring(0, colon)), table.name().toString())) {
        return entry.substring(colon + 1).strip().toUpperCase(Locale.ROOT);
      }
    }
    return "";
  }

  private boolean isCaptured(PostgresTable table) {
    return (table.isPartition() && isViaRoot())
        ? isSelected(filter, table)
        : filter.includes(table.name());
  }

  private static boolean isSelected(TableFilter filter, PostgresTable table) {
    return filter.includes(table.name()) || table.ancestors().stream().anyMatch(filter::includes);
  }

  private boolean isViaRoot() {
    return setting("publish.via.partition.root").equals("true");
  }

  private String setting(String name) {
    return settings.getOrDefault(name, "").strip().toLowerCase(Locale.ROOT);
  }

  /** Reports one problem for all affected tables, each formatted with {@code format}. */
  private void reportEach(
      Severity severity,
      String setting,
      Predicate<PostgresTable> isAffected,
      String text,
      String format) {
    List<PostgresTable> affected = tables.stream().filter(isAffected).toList();
    if (affected.isEmpty()) {
      return;
    }
    String list =
        affected.stream()
            .limit(TABLES_NAMED_MAX)
            .map(table -> format.formatted(sqlName(table.name())))
            .collect(Collectors.joining(" "));
    int more = affected.size() - TABLES_NAMED_MAX;
    problems.add(
        new Problem(
            severity,
            setting,
            text + " " + list + (more > 0 ? " (and %d more tables)".formatted(more) : "")));
  }

  private static String sqlName(Table table) {
    return table.toString().matches("[a-z_][a-z0-9_]*\\.[a-z_][a-z0-9_]*")
        ? table.toString()
        : table.quoted("\"");
  }
}
