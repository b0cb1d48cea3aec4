package io.milena.sql.expression;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Matches regular expressions and LIKE patterns with a bounded effort for each value. */
public final class Patterns {
  /** The cache is cleared at this size, because patterns can come from the data. */
  private static final int MAX_CACHED = 1000;

  /** The characters that one match can read. Backtracking could otherwise stall a query. */
  private static final long MAX_READS = 20_000_000;

  private static final Map<String, Pattern> CACHE = new ConcurrentHashMap<>();

  private Patterns() {}

  /** Compiles a regular expression, or returns it from the cache. */
  public static Pattern compile(String regex) {
    if (CACHE.size() >= MAX_CACHED) {
      CACHE.clear();
    }
    return CACHE.computeIfAbsent(regex, Pattern::compile);
  }

  /** Returns a matcher that fails if it backtracks too much. */
  public static Matcher matcher(String regex, String text) {
    return compile(regex).matcher(new Metered(text));
  }

  /** Splits a text at each match, and keeps empty parts. */
  public static String[] split(String regex, String text) {
    return compile(regex).split(new Metered(text), regex.isEmpty() ? 0 : -1);
  }

  /** Matches a LIKE pattern. The escape is one character, or empty if there is none. */
  static boolean like(String text, String pattern, String escape) {
    if (escape.length() > 1) {
      throw new IllegalArgumentException("ESCAPE must be one character");
    }
    StringBuilder regex = new StringBuilder("(?s)");
    boolean escaped = false;
    for (int character : pattern.codePoints().toArray()) {
      if (!escaped && escape.indexOf(character) == 0) {
        escaped = true;
      } else if (!escaped && (character == '%' || character == '_')) {
        regex.append(character == '%' ? ".*" : ".");
      } else {
        regex.append("\\x{").append(Integer.toHexString(character)).append('}');
        escaped = false;
      }
    }
    return matcher(regex.toString(), text).matches();
  }

  private static final class Metered implements CharSequence {
    private final String text;
    private long reads;

    Metered(String text) {
      this.text = text;
    }

    @Override
    public char charAt(int index) {
      if (++reads > MAX_READS) {
        throw new IllegalArgumentException("The pattern needs too much backtracking");
      }
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.substring(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
