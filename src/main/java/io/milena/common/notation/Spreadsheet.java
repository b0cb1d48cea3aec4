package io.milena.common.notation;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes CSV that is safe to open in a spreadsheet. Anyone who can produce controls the cells, so a
 * cell that would run as a formula gets a leading apostrophe, which {@link #unguard} removes.
 */
public enum Spreadsheet {
  /** Guards only formulas. */
  RECORDS(""),
  /** Also guards the digits that a spreadsheet drops: leading zeros, and all but the first 15. */
  FIELDS("|0\\d++\\z|-?\\d{16,}+\\z");

  /** Without this first character, Excel reads a file in the system's legacy encoding. */
  public static final String BYTE_ORDER_MARK = "\ufeff";

  private final Pattern guarded;

  Spreadsheet(String digits) {
    // A cell that only appears guarded gets another apostrophe, which makes the guard reversible.
    guarded =
        Pattern.compile(
            "'*+(?:(?!-(\\d+(\\.\\d+)?([eE][-+]?\\d+)?|Infinity)\\z)[=+\\-@\t\r]" + digits + ")");
  }

  /** Returns a row with its line end. A null cell is empty, and an empty one is in quotes. */
  public String row(List<? extends @Nullable String> cells) {
    List<@Nullable String> inert = new ArrayList<>(cells.size());
    for (String cell : cells) {
      inert.add(cell != null && guarded.matcher(cell).lookingAt() ? "'" + cell : cell);
    }
    // In some locales, spreadsheets split a row at these characters.
    return Csv.row(inert, ',', ";\t");
  }

  /** Returns the text that {@link #row} wrote as this cell. */
  public String unguard(String cell) {
    return cell.startsWith("'") && guarded.matcher(cell).lookingAt() ? cell.substring(1) : cell;
  }
}
