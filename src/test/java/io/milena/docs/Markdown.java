package io.milena.docs;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Builds a Markdown page from blocks. */
public final class Markdown {
  private final List<String> blocks = new ArrayList<>();

  /** Appends Markdown, such as headings and paragraphs, unchanged. */
  public Markdown block(String markdown) {
    blocks.add(markdown.stripTrailing());
    return this;
  }

  /** Appends a table whose cells are Markdown, unless it has no rows. */
  public Markdown table(List<List<String>> rows, String... headings) {
    if (rows.isEmpty()) {
      return this;
    }
    return block(
        row(Arrays.asList(headings))
            + "|---".repeat(headings.length)
            + "|\n"
            + rows.stream().map(Markdown::row).collect(Collectors.joining()));
  }

  /** Returns inline code, or nothing for an empty string. */
  public static String code(String text) {
    return text.isEmpty() ? "" : "`" + text + "`";
  }

  /** Escapes the characters of plain text that Markdown would interpret. */
  public static String text(String plain) {
    return plain.replaceAll("[*<\\\\]|__", "\\\\$0");
  }

  private static String row(List<String> cells) {
    return cells.stream()
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining(" | ", "| ", " |\n"));
  }

  @Override
  public String toString() {
    return String.join("\n\n", blocks) + "\n";
  }
}
