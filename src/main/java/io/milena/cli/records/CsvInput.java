package io.milena.cli.records;

import io.milena.cli.schemas.SchemaOptions;
import io.milena.common.files.TextFile;
import io.milena.common.notation.Csv;
import io.milena.common.notation.CsvRecord;
import io.milena.common.notation.Excerpts;
import io.milena.common.notation.InputException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads a record from each row of CSV. Its headings show whether it is an export of whole records,
 * or a table of fields.
 */
final class CsvInput implements RecordInput {

  /** How much of the first line is searched for the delimiter. */
  private static final int PEEKED_CHARACTERS = 64 * 1024;

  private static final String TITLE_ADVICE = "if a title precedes the headings, add --skip-lines N";

  private final BufferedReader text;
  private final CsvOptions options;
  private final SchemaOptions.Encoder encoder;
  private final Destination destination;
  private final byte @Nullable [] key;
  private final @Nullable String nullMarker;
  private final Runnable onTable;
  private Csv.@Nullable Rows rows;
  private char delimiter = ',';
  private long skippedLines;
  private List<String> headings = List.of();
  private List<@Nullable String> row = List.of();
  private Function<List<@Nullable String>, ProducerRecord<byte[], byte[]>> records = this::exported;

  /**
   * @param key the key of all records, if there is no key column
   * @param nullMarker the text of a null cell, besides the empty one
   * @param onTable called if the file is a table of fields
   */
  CsvInput(
      InputStream in,
      CsvOptions options,
      SchemaOptions.Encoder encoder,
      Destination destination,
      byte @Nullable [] key,
      @Nullable String nullMarker,
      Runnable onTable)
      throws IOException {
    this.text = new BufferedReader(TextFile.reader(in));
    this.options = options;
    this.encoder = encoder;
    this.destination = destination;
    this.onTable = onTable;
    this.key = key;
    this.nullMarker = nullMarker;
  }

  @Override
  public boolean advance() throws IOException {
    if (rows == null) {
      delimiter = skipToHeadings();
      rows = new Csv.Rows(text, delimiter, isSpaced());
      if (options.headings.isEmpty() && !nextRow(rows)) {
        return false;
      }
      begin(options.headings.isEmpty() ? row : new ArrayList<>(options.headings));
    }
    return nextRow(rows);
  }

  /** Skips the empty rows that spreadsheets save. */
  private boolean nextRow(Csv.Rows from) throws IOException {
    row = List.of();
    for (List<@Nullable String> next; (next = from.next()) != null; ) {
      if (next.stream().anyMatch(cell -> cell != null && !cell.isBlank())) {
        row = next;
        return true;
      }
    }
    return false;
  }

  private char skipToHeadings() throws IOException {
    Character chosen = options.delimiter();
    for (String line; (line = peekLine()) != null; ) {
      // Excel reads the delimiter from such a first line.
      boolean isDeclaration = line.matches("sep=[^\"]");
      if (skippedLines >= options.skippedLines && !line.isBlank() && !isDeclaration) {
        return chosen != null ? chosen : delimiterOf(line);
      }
      if (isDeclaration && chosen == null) {
        chosen = line.charAt("sep=".length());
      }
      var _ = text.readLine();
      skippedLines++;
    }
    return ',';
  }

  /** Returns whether the headings are typed as in {@code id, name}. The rows may then be too. */
  private boolean isSpaced() throws IOException {
    String line = Objects.requireNonNullElse(peekLine(), "");
    return options.headings.isEmpty()
        && line.indexOf(delimiter) >= 0
        && delimiter != ' '
        && line.replace(delimiter + " ", "").indexOf(delimiter) < 0;
  }

  private @Nullable String peekLine() throws IOException {
    text.mark(PEEKED_CHARACTERS + 2);
    StringBuilder line = new StringBuilder();
    boolean isQuoted = false;
    int each;
    for (int read = 0; (each = text.read()) >= 0 && read < PEEKED_CHARACTERS; read++) {
      if (!isQuoted && (each == '\n' || each == '\r')) {
        break;
      }
      // Quoted text has no delimiter.
      isQuoted ^= each == '"';
      if (!isQuoted || each == '"') {
        line.append((char) each);
      }
    }
    text.reset();
    return each < 0 && line.isEmpty() ? null : line.toString();
  }

  private static char delimiterOf(String line) {
    List<Character> found =
        List.of(',', ';', '\t').stream().filter(each -> line.indexOf(each) >= 0).toList();
    if (found.size() > 1) {
      throw new InputException(
          "the first row has more than one of comma, semicolon and tab: choose with --delimiter");
    }
    return !found.isEmpty() ? found.getFirst() : line.contains("|") ? '|' : ',';
  }

  private void begin(List<@Nullable String> first) {
    headings = first.stream().map(cell -> cell == null ? "" : cell.strip()).toList();
    if (headings.stream().anyMatch(heading -> heading.indexOf('\0') >= 0)) {
      throw new InputException(ProduceCommand.NOT_TEXT);
    }
    if (headings.getFirst().startsWith("{") || headings.getFirst().equals("[")) {
      throw new InputException("it looks like JSON: use --input documents or --input json");
    }
    for (int i = 0; i < headings.size(); i++) {
      if (!headings.get(i).isEmpty() && headings.indexOf(headings.get(i)) < i) {
        throw new InputException(
            "two columns are named %s: rename one, or name all with --columns if the file has no headings"
                .formatted(Excerpts.quote(headings.get(i))));
      }
    }
    if (!headings.containsAll(CsvRecord.COLUMNS)) {
      onTable.run();
      CellTypes types = new CellTypes(delimiter, options.decimalSeparator, nullMarker);
      records = new TableRecords(headings, options, types, encoder, destination, key)::read;
    } else if (key != null || !options.keyColumns.isEmpty()) {
      throw new InputException("an export of records has its keys: omit --key and --key-column");
    }
  }

  private ProducerRecord<byte[], byte[]> exported(List<@Nullable String> cells) {
    return destination.of(
        CsvRecord.read(
            name -> {
              int column = headings.indexOf(name);
              return column < 0 ? "" : Objects.requireNonNullElse(cells.get(column), "");
            },
            encoder.encodesKeys(),
            encoder.encodesValues()));
  }

  @Override
  public long line() {
    return skippedLines + (rows == null ? 1 : rows.line());
  }

  @Override
  public Supplier<String> text() {
    var cells = row;
    return () -> Csv.row(cells, delimiter, "").stripTrailing();
  }

  @Override
  public ProducerRecord<byte[], byte[]> record() {
    for (int i = 0; i < Math.max(row.size(), headings.size()); i++) {
      boolean hasHeading = i < headings.size() && !headings.get(i).isEmpty();
      if (hasHeading && i >= row.size()) {
        throw new InputException(
            "the row has only %d of %d columns".formatted(row.size(), headings.size()));
      }
      String cell = hasHeading || i >= row.size() ? null : row.get(i);
      if (cell != null && !cell.isBlank()) {
        throw new InputException(
            "column %d has no heading: add one, or put a cell that contains the delimiter in quotes; %s"
                .formatted(i + 1, TITLE_ADVICE));
      }
    }
    if (headings.size() > 1 && row.equals(headings)) {
      throw new InputException("the row repeats the headings: remove it");
    }
    return records.apply(row);
  }
}
