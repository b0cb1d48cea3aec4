package io.milena.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A text table. Each column is as wide as its widest cell, and numeric columns are right-aligned.
 */
public final class Table {

  private static final String GAP = "  ";
  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

  private final List<String> headings;
  private final List<List<String>> rows = new ArrayList<>();

  public Table(String... headings) {
    this.headings = List.of(headings);
  }

  /** Adds a row, which must have one cell per heading. */
  public Table row(Object... cells) {
    if (cells.length != headings.size()) {
      throw new IllegalArgumentException(
          cells.length + " cells under " + headings.size() + " headings");
    }
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(printable(String.valueOf(cell)));
    }
    rows.add(row);
    return this;
  }

  /** Escapes control characters, with which a client's text could manipulate the terminal. */
  public static String printable(String text) {
    return CONTROL
        .matcher(text)
        .replaceAll(match -> "\\\\x%02x".formatted((int) match.group().charAt(0)));
  }

  public boolean isEmpty() {
    return rows.isEmpty();
  }

  /** Returns the heading line and the rows, without trailing spaces. */
  public List<String> lines() {
    int columns = headings.size();
    int[] widths = new int[columns];
    boolean[] isNumeric = new boolean[columns];
    for (int column = 0; column < columns; column++) {
      widths[column] = headings.get(column).length();
      isNumeric[column] = !rows.isEmpty();
      for (List<String> row : rows) {
        String cell = row.get(column);
        widths[column] = Math.max(widths[column], cell.length());
        isNumeric[column] &= cell.matches("-|-?[0-9.]+");
      }
    }
    List<String> lines = new ArrayList<>();
    lines.add(line(headings, widths, isNumeric));
    for (List<String> row : rows) {
      lines.add(line(row, widths, isNumeric));
    }
    return lines;
  }

  private static String line(List<String> cells, int[] widths, boolean[] isNumeric) {
    StringBuilder line = new StringBuilder();
    for (int column = 0; column < widths.length; column++) {
      String cell = cells.get(column);
      String padding = " ".repeat(widths[column] - cell.length());
      line.append(column == 0 ? "" : GAP)
          .append(isNumeric[column] ? padding + cell : cell + padding);
    }
    return line.toString().stripTrailing();
  }
}
