package io.milena.sql.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.Output;
import io.milena.common.notation.Spreadsheet;
import io.milena.sql.format.JsonValues;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Prints the results of queries as CSV, with an empty line between them. NULL is an empty cell. */
final class CsvPrinter {

  private final Output output;
  private boolean hasBegun;

  CsvPrinter(Output output) {
    this.output = output;
  }

  /**
   * Prints the headings of a result, and returns the printer for the {@code row} of its messages.
   *
   * @param isStreamed whether rows may be deletions, which a last column marks
   */
  Consumer<JsonNode> begin(List<String> names, boolean isStreamed) {
    List<String> headings = new ArrayList<>(names);
    if (isStreamed) {
      headings.add("$deleted");
    }
    output.data(
        (hasBegun ? "\r\n" : Spreadsheet.BYTE_ORDER_MARK) + Spreadsheet.FIELDS.row(headings));
    hasBegun = true;
    return row -> {
      List<@Nullable String> cells = new ArrayList<>();
      for (JsonNode value : row.path("columns")) {
        cells.add(
            value.isNull() ? null : value.isTextual() ? value.asText() : JsonValues.toText(value));
      }
      if (isStreamed) {
        cells.add(Boolean.toString(row.path("tombstone").asBoolean()));
      }
      output.data(Spreadsheet.FIELDS.row(cells));
    };
  }
}
