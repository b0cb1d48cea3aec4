package io.milena.docs;

import io.milena.storage.recovery.RecoveryTable;
import io.milena.storage.recovery.RecoveryTable.Action;
import io.milena.storage.recovery.RecoveryTable.Verdict;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Generates the table of recovery's findings and actions. Findings that share both share a row. */
final class RecoveryActionsTable {

  private RecoveryActionsTable() {}

  static Markdown generate() {
    Map<List<Action>, String> findings = new LinkedHashMap<>();
    for (Verdict verdict : Verdict.values()) {
      findings.merge(
          List.of(RecoveryTable.action(verdict, true), RecoveryTable.action(verdict, false)),
          describe(verdict),
          (first, next) -> first + " " + next);
    }
    List<List<String>> rows =
        findings.entrySet().stream()
            .map(row -> {
              Action withOthers = row.getKey().getFirst();
              Action alone = row.getKey().getLast();
              return List.of(
                  row.getValue(),
                  describe(withOthers),
                  alone == withOthers ? "The same" : describe(alone));
            })
            .toList();
    return new Markdown().table(rows, "Finding", "With other replicas", "Alone");
  }

  private static String describe(Verdict verdict) {
    return switch (verdict) {
      case TORN -> "The unflushed end is torn.";
      case UNRECORDED ->
          "After a machine crash, the unflushed end is whole, but corrupt or of an unknown leader"
              + " epoch.";
      case CORRUPT -> "A range is invalid.";
      case MISSING -> "Records are missing.";
      case REPLACED -> "A file was replaced.";
      case LOST_MANIFEST -> "The manifest is missing, corrupt or old.";
      case OVERLAPPING -> "A segment overlaps its predecessor.";
      case UNEXPLAINED -> "The manifest does not explain a segment.";
      case OBSOLETE -> "The manifest has released a file.";
      case LOST_WHILE_OPEN -> "An open log loses records.";
      case IO_ERROR -> "A write or a flush fails.";
      case INTERRUPTED -> "A bug or a shortage interrupts an operation.";
    };
  }

  private static String describe(Action action) {
    return switch (action) {
      case TRUNCATE -> "Truncate it";
      case TRUNCATE_WITH_COPY -> "Quarantine and truncate it";
      case QUARANTINE -> "Quarantine it";
      case DELETE -> "Delete it";
      case REPAIR -> "Go offline, and repair the log";
      case ACCEPT_LOSS -> "Serve what does not depend on the loss, until it is accepted";
      case RESTART -> "Recover as after a crash";
      case STAY_OFFLINE -> "Stay offline until the node restarts";
    };
  }
}
