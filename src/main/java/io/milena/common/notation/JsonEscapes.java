package io.milena.common.notation;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Resolves JSON's escape sequences in text that may or may not be JSON. */
public final class JsonEscapes {

  private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|[\"'\\\\/nrt])");

  private JsonEscapes() {}

  public static String resolve(String text) {
    return ESCAPE
        .matcher(text)
        .replaceAll(escape -> Matcher.quoteReplacement(character(escape.group(1))));
  }

  private static String character(String escape) {
    return switch (escape.charAt(0)) {
      case 'u' -> Character.toString(Integer.parseInt(escape.substring(1), 16));
      case 'n' -> "\n";
      case 'r' -> "\r";
      case 't' -> "\t";
      default -> escape;
    };
  }
}
