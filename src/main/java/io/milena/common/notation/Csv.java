package io.milena.common.notation;

import de.siegmar.fastcsv.reader.AbstractBaseCsvCallbackHandler;
import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.QuoteStrategy;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and writes CSV (RFC 4180). An empty cell is null, unless it is in quotes. */
public final class Csv {

  /** The library quotes a row that begins with its comment character, so this is no character. */
  private static final char NO_COMMENTS = '\uffff';

  private static final int CELLS_MAX = 16_384;
  private static final int ROW_CHARACTERS_MAX = 16 * 1024 * 1024;

  private Csv() {}

  /** The rows of a text, without its empty lines. Rows may differ in their number of cells. */
  public static final class Rows {
    private final Cells cells;
    private final Iterator<List<@Nullable String>> rows;

    /**
     * Reads one row at a time. The caller closes the reader.
     *
     * @param isSpaced whether a space after a delimiter belongs to it
     */
    public Rows(Reader text, char delimiter, boolean isSpaced) {
      cells = new Cells(isSpaced);
      rows = reader(delimiter).trimWhitespacesAroundQuotes(isSpaced).build(cells, text).iterator();
    }

    /** Reads the rows of a string. */
    public Rows(String text, char delimiter) {
      cells = new Cells(false);
      rows = reader(delimiter).build(cells, text).iterator();
    }

    private static CsvReader.CsvReaderBuilder reader(char delimiter) {
      return CsvReader.builder()
          .fieldSeparator(delimiter)
          .allowUnclosedQuote(false)
          .maxBufferSize(ROW_CHARACTERS_MAX)
          .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
          .missingFieldStrategy(FieldMismatchStrategy.IGNORE);
    }

    /**
     * Returns the next row, or null at the end.
     *
     * @throws InputException if its quotes are unbalanced, or it is too large
     */
    public @Nullable List<@Nullable String> next() throws IOException {
      try {
        return rows.hasNext() ? rows.next() : null;
      } catch (UncheckedIOException unreadable) {
        throw unreadable.getCause();
      } catch (CsvParseException malformed) {
        String message = String.valueOf(malformed.getMessage());
        throw new InputException(
            message.startsWith("Unclosed")
                ? "a quoted field has no closing quote"
                : message.startsWith("Unexpected")
                    ? "text follows a closing quote: in a quoted field, write each quote twice"
                    : "the row is too large, or a quoted field has no closing quote");
      }
    }

    /** Returns the line on which the last row began, counted from 1, even if it was malformed. */
    public long line() {
      return cells.line;
    }
  }

  private static final class Cells extends AbstractBaseCsvCallbackHandler<List<@Nullable String>> {
    private final boolean isSpaced;
    private List<@Nullable String> row = new ArrayList<>();
    private long line = 1;
    private long characters;

    Cells(boolean isSpaced) {
      this.isSpaced = isSpaced;
    }

    @Override
    protected void handleBegin(long startingLine) {
      line = startingLine;
      characters = 0;
      row = new ArrayList<>(row.size());
    }

    @Override
    protected void handleField(int index, char[] buffer, int offset, int length, boolean isQuoted) {
      characters += length;
      if (index == CELLS_MAX || characters > ROW_CHARACTERS_MAX) {
        throw new CsvParseException("too large");
      }
      int space = isSpaced && !isQuoted && index > 0 && length > 0 && buffer[offset] == ' ' ? 1 : 0;
      row.add(
          length == space && !isQuoted ? null : new String(buffer, offset + space, length - space));
    }

    @Override
    protected List<@Nullable String> buildRecord() {
      return row;
    }
  }

  /**
   * Returns a row, which ends with CR LF.
   *
   * @param alsoQuoted further characters for which a cell is put in quotes
   */
  public static String row(
      List<? extends @Nullable String> cells, char delimiter, String alsoQuoted) {
    QuoteStrategy quotes =
        new QuoteStrategy() {
          @Override
          public boolean quoteEmpty(int line, int index) {
            return true;
          }

          @Override
          public boolean quoteValue(int line, int index, String cell) {
            for (int i = 0; i < alsoQuoted.length(); i++) {
              if (cell.indexOf(alsoQuoted.charAt(i)) >= 0) {
                return true;
              }
            }
            return false;
          }
        };
    StringWriter text = new StringWriter();
    CsvWriter.builder()
        .fieldSeparator(delimiter)
        .commentCharacter(NO_COMMENTS)
        .quoteStrategy(quotes)
        .bufferSize(0)
        .build(text)
        .writeRecord(cells.toArray(String[]::new));
    return text.toString();
  }
}
