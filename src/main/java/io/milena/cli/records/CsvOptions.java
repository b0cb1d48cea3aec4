package io.milena.cli.records;

import io.milena.cli.CliException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which {@code produce} reads a table. */
final class CsvOptions {

  @Option(
      names = "--delimiter",
      paramLabel = "CHARACTER",
      description =
          "The delimiter of CSV, such as ';' or '\\t'. Default: the comma, semicolon, tab or |"
              + " that separates the headings.")
  @Nullable String delimiter;

  @Option(
      names = {"--key-column", "--key-field"},
      paramLabel = "NAME",
      split = ",",
      description =
          "The column of CSV, or the field of a document, that has the key. Several columns form"
              + " a JSON object.")
  List<String> keyColumns = List.of();

  @Option(
      names = "--columns",
      paramLabel = "NAME",
      split = ",",
      description = "The names of the columns, for CSV without headings.")
  List<String> headings = List.of();

  @Option(
      names = "--ignore-column",
      paramLabel = "NAME",
      split = ",",
      description = "A column of CSV that is no field of the value. Repeatable.")
  List<String> ignoredColumns = List.of();

  @Option(
      names = "--skip-lines",
      paramLabel = "N",
      description = "Ignore this many lines before the headings of CSV, such as a title.")
  int skippedLines;

  @Option(
      names = "--decimal-separator",
      paramLabel = "CHARACTER",
      description =
          "'.' or ',', for the numbers of a --schema in CSV. The other one may then group"
              + " thousands. Default: '.', without groups.")
  @Nullable Character decimalSeparator;

  /** Returns whether an option that applies only to CSV is set. */
  boolean isUsed() {
    return delimiter != null
        || !headings.isEmpty()
        || !ignoredColumns.isEmpty()
        || skippedLines != 0
        || decimalSeparator != null;
  }

  /** Returns the chosen delimiter, or null if there is none. */
  @Nullable Character delimiter() {
    if (delimiter == null) {
      return null;
    }
    String text = delimiter.equalsIgnoreCase("tab") ? "\t" : RecordFormat.unescape(delimiter);
    if (!text.matches("[^\"\r\n]") || text.length() != 1) {
      throw CliException.usage("--delimiter must be one character other than a quote, such as ';'");
    }
    return text.charAt(0);
  }

  /** Rejects invalid values. */
  void check() {
    var _ = delimiter();
    if (decimalSeparator != null && decimalSeparator != '.' && decimalSeparator != ',') {
      throw CliException.usage("--decimal-separator must be '.' or ','");
    }
    if (skippedLines < 0) {
      throw CliException.usage("--skip-lines must not be negative");
    }
  }
}
