package io.milena.cli.log;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.storage.check.LogCondition;
import io.milena.storage.check.LogCondition.Finding;
import io.milena.storage.check.LogCondition.Kind;
import java.util.List;
import java.util.Locale;

/** Formats the results of log checks. */
final class Findings {

  private Findings() {}

  /** Returns the overall state of a log, as shown in the table and the JSON report. */
  static String state(LogCondition log) {
    if (log.has(Kind.CORRUPT)) {
      return "corrupt";
    }
    if (log.has(Kind.LOST)) {
      return "incomplete";
    }
    return log.has(Kind.SIDE_FILE) ? "repairable" : "valid";
  }

  static String name(LogCondition log) {
    return String.valueOf(log.directory().getFileName());
  }

  /** Returns a table with one row per log. */
  static Table table(List<LogCondition> logs) {
    Table table =
        new Table("PARTITION", "STATE", "START", "END", "SEGMENTS", "BATCHES", "RECORDS", "BYTES");
    for (LogCondition log : logs) {
      table.row(
          name(log),
          state(log),
          log.startOffset(),
          log.endOffset(),
          log.segments(),
          log.batches(),
          log.records(),
          log.sizeBytes());
    }
    return table;
  }

  /** Returns one line per finding. */
  static List<String> lines(LogCondition log) {
    return log.findings().stream()
        .map(finding ->
            name(log)
                + (finding.file().isEmpty() ? "" : "/" + finding.file())
                + ": "
                + finding.description())
        .toList();
  }

  /** Describes the offsets that truncating the log loses. */
  static String losses(LogCondition log) {
    return log.knownEndOffset() > log.endOffset()
        ? "offsets " + log.endOffset() + " to " + (log.knownEndOffset() - 1)
        : "no known offsets, only the bytes after offset " + (log.endOffset() - 1);
  }

  static ObjectNode json(LogCondition log) {
    ObjectNode node =
        Output.object()
            .put("partition", name(log))
            .put("directory", log.directory().toString())
            .put("state", state(log))
            .put("startOffset", log.startOffset())
            .put("endOffset", log.endOffset())
            .put("knownEndOffset", log.knownEndOffset())
            .put("segments", log.segments())
            .put("batches", log.batches())
            .put("records", log.records())
            .put("bytes", log.sizeBytes());
    var findings = node.putArray("findings");
    for (Finding finding : log.findings()) {
      findings
          .addObject()
          .put("kind", finding.kind().name().toLowerCase(Locale.ROOT))
          .put("file", finding.file())
          .put("description", finding.description());
    }
    return node;
  }
}
