package io.milena.connect.dryrun;

import io.milena.connect.copy.Databases;
import io.milena.connect.pipeline.AppliedSettings;
import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.cdc.Table;
import io.milena.connect.pipeline.cdc.TableFilter;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Finds the tables that a changed file adds to a running Debezium source. Debezium takes its
 * snapshot only when it has no offsets, so it never copies the existing rows of those tables.
 */
final class AddedTablesCheck {

  private static final int OFFSETS_WAIT_SECONDS = 10;

  private AddedTablesCheck() {}

  static void run(PipelineDryRun dryRun) throws InterruptedException {
    if (!DebeziumSettings.copiesRowsOnce(dryRun.settings)) {
      return;
    }
    // Offsets belong to the name and the prefix.
    if (!dryRun.setting("topic.prefix").equals(dryRun.running.get("topic.prefix"))) {
      checkEarlierOffsets(dryRun);
      return;
    }
    TableFilter before = new TableFilter(dryRun.running);
    TableFilter after = new TableFilter(dryRun.settings);
    List<String> added = after.additionsSince(before);
    if (added.isEmpty()) {
      return;
    }
    try {
      added = dryRun.inConnector(() -> added(dryRun, before, after));
      if (ExactCopy.copiesTables(dryRun.settings)) {
        dryRun.tablesToCopy.addAll(added);
        return;
      }
    } catch (ExecutionException _) {
      // The database cannot be queried, so the added entries of the lists are reported instead.
    }
    if (!added.isEmpty()) {
      dryRun.uncopiedTables.addAll(added);
      dryRun.add(
          Finding.Step.CONNECTION,
          Finding.Severity.WARNING,
          "table.include.list",
          AppliedSettings.uncopiedNote(dryRun.pipeline.name(), String.join(", ", added)));
    }
  }

  /** The tables of a removed source are unknown, so the warning cannot name the added ones. */
  private static void checkEarlierOffsets(PipelineDryRun dryRun) throws InterruptedException {
    String name = dryRun.pipeline.name();
    Map<String, String> settings = new HashMap<>(dryRun.settings);
    String finding;
    try {
      // Reading a connector's own offsets topic would create it. The worker's topic has a copy.
      settings.remove("offsets.storage.topic");
      if (dryRun
          .worker
          .runtime()
          .offsets(name, settings)
          .get(OFFSETS_WAIT_SECONDS, TimeUnit.SECONDS)
          .offsets()
          .stream()
          .noneMatch(each -> each.partition().containsValue(dryRun.setting("topic.prefix")))) {
        return;
      }
      finding =
          "the source resumes at the offsets of an earlier one with this name and topic.prefix";
    } catch (ExecutionException | TimeoutException _) {
      finding =
          "the stored offsets cannot be read. An earlier source with this name may have left some";
    }
    dryRun.add(
        Finding.Step.CONNECTION,
        Finding.Severity.WARNING,
        "topic.prefix",
        "%s, so the existing rows of tables that were added since then are not copied: after the file is applied, 'bin/milena connect reset %s' copies all tables again"
            .formatted(finding, name));
  }

  /** A source that copies the tables itself also needs the empty ones, which may not stay empty. */
  private static List<String> added(PipelineDryRun dryRun, TableFilter before, TableFilter after)
      throws SQLException {
    try (Connection connection = Databases.ofSource(dryRun.settings, dryRun.loader());
        Statement statement = connection.createStatement()) {
      List<Table> added = new ArrayList<>();
      try (ResultSet row =
          statement.executeQuery(
              "SELECT table_schema, table_name FROM information_schema.tables WHERE table_type IN"
                  + " ('BASE TABLE', 'SYSTEM VERSIONED') AND table_schema NOT IN ('pg_catalog',"
                  + " 'information_schema') ORDER BY 1, 2")) {
        while (row.next()) {
          Table table = new Table(row.getString(1), row.getString(2));
          if (after.includes(table) && !before.includes(table)) {
            added.add(table);
          }
        }
      }
      if (ExactCopy.copiesTables(dryRun.settings)) {
        return added.stream().map(Table::toString).toList();
      }
      List<String> withRows = new ArrayList<>();
      String quote = connection.getMetaData().getIdentifierQuoteString();
      for (Table table : added) {
        try (ResultSet row =
            statement.executeQuery("SELECT 1 FROM " + table.quoted(quote) + " LIMIT 1")) {
          if (row.next()) {
            withRows.add(table.toString());
          }
        }
      }
      return List.copyOf(withRows);
    }
  }
}
