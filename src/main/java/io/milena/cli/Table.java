package io.milena.cli;

import io.milena.common.notation.Utf8;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A text table. Each column is as wide as its widest cell, and numeric columns are right-aligned.
 */
public final class Table {

  private static final String GAP = "  ";

  private final List<String> headings;
  private final List<List<String>> rows = new ArrayList<>();

  public Table(String... headings) {
    this.headings = Stream.of(headings).map(Utf8::printable).toList();
  }

  /** Adds a row, which must have one cell per heading. */
  public Table row(Object... cells) {
    if (cells.length != headings.size()) {
      throw new IllegalArgumentException(
          cells.length + " cells under " + headings.size() + " headings");
    }
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(Utf8.printable(String.valueOf(cell)));
    }
    rows.add(row);
    return this;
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
