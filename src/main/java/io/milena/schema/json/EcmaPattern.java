package io.milena.schema.json;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;

/** Translates the ECMA-262 patterns of JSON Schema for RE2 and for {@code java.util.regex}. */
final class EcmaPattern {

  private static final String ESCAPE =
      "\\\\u[dD][89abAB][[:xdigit:]]{2}\\\\u[[:xdigit:]]{4}|\\\\u[[:xdigit:]]{4}|\\\\[uxpP]\\{[\\w=]*\\}|\\\\c[a-zA-Z]|\\\\k<\\w+>|\\\\\\d+|\\\\.";

  /** An escape, a character class, the start of a group, a quantifier, or one character. */
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)"
              + ESCAPE
              + "|\\[(?:\\[:\\^?\\w+:\\]|\\\\.|[^\\]])*\\]|\\((?:\\?(?:[:=!]|<[=!]|<\\w+>|[a-zU-]*[:)]))?|(?:[*+?]|\\{\\d+(?:,\\d*)?\\})\\??|.");

  private static final Pattern CLASS_TOKEN =
      Pattern.compile("(?s)" + ESCAPE + "|\\[:\\^?\\w+:\\]|.");
  private static final Pattern QUANTIFIER = Pattern.compile("(?s)[*+?].?|\\{.+");
  private static final Pattern MAY_BE_EMPTY = Pattern.compile("[$^]|\\\\[bBAzZGk1-9].*");
  private static final Pattern NOT_ECMA =
      Pattern.compile("\\(\\?[a-zU-]+[:)]|\\(\\?\\)|\\\\[Qc]|\\[");
  private static final Pattern LITERAL_PREFIX = Pattern.compile("^\\^([\\w/:-]*)([*?{]?)");

  private static final String SPACES = "\\s\\x{b}\\x{feff}\\p{Z}";
  private static final String ANY = "\\x{0}-\\x{10ffff}";

  /** An empty look-ahead. With transparent bounds, it calls the input's {@code length()}. */
  private static final String PROBE = "(?=)";

  private EcmaPattern() {}

  static String forRe2(String pattern) {
    StringBuilder out = new StringBuilder();
    for (Matcher token = TOKEN.matcher(pattern); token.find(); ) {
      out.append(translate(token.group(), false));
    }
    return out.toString();
  }

  /**
   * Translates a pattern so that every step of the matcher calls a method of the input, which can
   * then enforce a limit. Otherwise {@code (|)(|)(|)...(?!)} would backtrack without being noticed.
   *
   * @throws IllegalArgumentException for syntax outside ECMA-262 that could evade the limit
   */
  static String forJava(String pattern) {
    StringBuilder out = new StringBuilder(PROBE);
    boolean followsQuantifier = false;
    for (Matcher tokens = TOKEN.matcher(pattern); tokens.find(); ) {
      String token = tokens.group();
      boolean isQuantifier = QUANTIFIER.matches(token);
      if ((isQuantifier && followsQuantifier) || NOT_ECMA.matches(token)) {
        throw new IllegalArgumentException("Unexpected " + token);
      }
      followsQuantifier = isQuantifier;
      if (MAY_BE_EMPTY.matches(token)) {
        out.append("(?:" + PROBE).append(token.equals("$") ? "\\z" : token).append(')');
      } else if (token.startsWith("(") || token.equals("|")) {
        out.append(token).append(PROBE);
      } else {
        out.append(translate(token, true));
      }
    }
    return out.toString();
  }

  private static String translate(String token, boolean isForJava) {
    return switch (token) {
      case "{" -> "\\{";
      case "[]" -> "[^" + ANY + "]";
      case "[^]" -> "[" + ANY + "]";
      case "\\s" -> "[" + SPACES + "]";
      case "\\S" -> "[^" + SPACES + "]";
      default ->
          token.length() > 1 && token.startsWith("[")
              ? characterClass(token, isForJava)
              : escape(token, isForJava);
    };
  }

  private static String characterClass(String token, boolean isForJava) {
    StringBuilder out = new StringBuilder("[");
    for (Matcher members = CLASS_TOKEN.matcher(token.substring(1, token.length() - 1));
        members.find(); ) {
      String member = members.group();
      if (isForJava
          && (member.startsWith("[:") || NOT_ECMA.matches(member))
          && !member.equals("[")) {
        throw new IllegalArgumentException("Unexpected " + member);
      }
      out.append(
          switch (member) {
            case "[", "&" -> "\\" + member;
            case "\\b" -> "\\x{8}";
            case "\\s" -> SPACES;
            default -> escape(member, isForJava);
          });
    }
    return out.append(']').toString();
  }

  private static String escape(String token, boolean isForJava) {
    if (token.length() <= 2) {
      return token;
    }
    if (token.startsWith("\\u{")) {
      return "\\x" + token.substring(2);
    }
    if (token.startsWith("\\u")) {
      int unit = Integer.parseInt(token, 2, 6, 16);
      return "\\x{%x}"
          .formatted(
              token.length() == 6
                  ? unit
                  : Character.toCodePoint((char) unit, (char) Integer.parseInt(token, 8, 12, 16)));
    }
    if (token.startsWith("\\c")) {
      return "\\x{%x}".formatted(token.charAt(2) % 32);
    }
    boolean isProperty =
        (token.startsWith("\\p{") || token.startsWith("\\P{")) && !token.contains("=");
    return isForJava && isProperty ? token.substring(0, 3) + "Is" + token.substring(3) : token;
  }

  /** Returns true only if no string matches both patterns, as with {@code ^a_} and {@code ^b_}. */
  static boolean areDisjoint(String one, String other) {
    String first = literalPrefix(one);
    String second = literalPrefix(other);
    return !first.startsWith(second) && !second.startsWith(first);
  }

  private static String literalPrefix(String pattern) {
    Matcher prefix = LITERAL_PREFIX.matcher(pattern);
    if (pattern.contains("|")
        || pattern.contains("(?")
        || pattern.contains("\\Q")
        || !prefix.find()) {
      return "";
    }
    // A quantifier makes the last character optional.
    int quantifiers = prefix.end(2) - prefix.start(2);
    return pattern.substring(
        prefix.start(1), Math.max(prefix.start(1), prefix.end(1) - quantifiers));
  }
}
