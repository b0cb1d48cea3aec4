package io.milena.sql.syntax;

import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * A name in a statement.
 *
 * @param text the name as it was written, without quotes
 */
public record Identifier(Position position, String text, boolean quoted) {

  /** Returns the name that this identifier declares: in upper case, unless it is quoted. */
  public String name() {
    return quoted ? text : text.toUpperCase(Locale.ROOT);
  }

  /**
   * Returns the candidates that this identifier refers to. These are the ones with exactly its
   * {@link #name}. If there are none and it has no quotes, they are the ones that are spelled as it
   * was written, or else the ones that differ only in case, because topics and inferred columns
   * keep their case.
   */
  public <T> List<T> select(List<T> candidates, Function<T, String> nameOf) {
    List<T> found = candidates.stream().filter(c -> nameOf.apply(c).equals(name())).toList();
    if (found.isEmpty() && !quoted) {
      found = candidates.stream().filter(c -> nameOf.apply(c).equals(text)).toList();
    }
    if (found.isEmpty() && !quoted) {
      found = candidates.stream().filter(c -> nameOf.apply(c).equalsIgnoreCase(text)).toList();
    }
    return found;
  }

  @Override
  public String toString() {
    return quoted ? Names.quote(text) : name();
  }
}
