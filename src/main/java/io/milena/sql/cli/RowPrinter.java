package io.milena.sql.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.common.notation.Utf8;
import io.milena.sql.format.JsonValues;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Prints the rows of a query. A finite result is aligned in pages, whereas the rows of a push query
 * appear as they arrive. In JSON, each row is an object on its own line.
 */
final class RowPrinter {

  private static final int PAGE_ROWS = 1_000;
  private static final int STREAMED_WIDTH_MIN = 12;
  private static final String DELETED = "<deleted>";

  private final List<String> names;
  private final boolean isStreamed;
  private final Output output;
  private final int[] widths;
  private Table page;
  private long count;

  RowPrinter(List<String> names, boolean isStreamed, Output output) {
    // The names of inferred columns come from records.
    this.names = output.isJson() ? names : names.stream().map(Utf8::printable).toList();
    this.isStreamed = isStreamed;
    this.output = output;
    this.widths =
        names.stream().mapToInt(name -> Math.max(name.length(), STREAMED_WIDTH_MIN)).toArray();
    this.page = new Table(this.names.toArray(String[]::new));
    if (isStreamed && !output.isJson()) {
      printStreamed(this.names);
    }
  }

  /** Adds the {@code row} of a message. */
  void add(JsonNode row) {
    boolean isTombstone = row.path("tombstone").asBoolean();
    if (output.isJson()) {
      ObjectNode object = Output.object();
      IntStream.range(0, names.size())
          .forEach(i -> object.set(names.get(i), row.path("columns").get(i)));
      output.line(JsonValues.toText(isTombstone ? object.put("$deleted", true) : object));
      return;
    }
    List<String> cells = new ArrayList<>();
    row.path("columns")
        .forEach(value -> cells.add(isTombstone && value.isNull() ? DELETED : text(value)));
    if (isStreamed) {
      printStreamed(
          isTombstone && !cells.contains(DELETED)
              ? Stream.concat(cells.stream(), Stream.of(DELETED)).toList()
              : cells);
      return;
    }
    page.row(cells.toArray());
    if (++count % PAGE_ROWS == 0) {
      printPage();
    }
  }

  private static String text(JsonNode value) {
    return Utf8.printable(value.isTextual() ? value.asText() : JsonValues.toText(value));
  }

  private void printStreamed(List<String> cells) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < cells.size(); i++) {
      String cell = cells.get(i);
      if (i < widths.length) {
        widths[i] = Math.max(widths[i], cell.length());
      }
      line.append(cell).append(" ".repeat(i < widths.length ? widths[i] - cell.length() + 2 : 0));
    }
    output.line(line.toString().stripTrailing());
  }

  private void printPage() {
    output.line(String.join("\n", page.lines()));
    page = new Table(names.toArray(String[]::new));
  }

  void finish() {
    if (!isStreamed && !output.isJson() && (count == 0 || !page.isEmpty())) {
      printPage();
    }
  }
}
