package io.milena.connect.pipeline;

import java.util.regex.Pattern;

/**
 * Finds passwords in URLs: {@code //user:password@host} and {@code ?password=...}. Connectors hide
 * secrets by setting name, so they log and quote these passwords in clear text.
 */
public final class UrlPasswords {

  private static final Pattern USER_INFO = Pattern.compile("(://[^/:@\\s]*:)[^/?;\\s]+(?=@)");
  private static final Pattern PARAMETER =
      Pattern.compile("(?i)([?&;]\\w*(?:password|pwd|secret|token)=)[^&;\\s]+");
  private static final String HIDDEN = "$1[hidden]";

  private UrlPasswords() {}

  /** Returns the text with each such password replaced by {@code [hidden]}. */
  public static String hidden(String text) {
    return USER_INFO.matcher(PARAMETER.matcher(text).replaceAll(HIDDEN)).replaceAll(HIDDEN);
  }

  /**
   * Returns whether a value contains a literal password rather than a {@code ${...}} placeholder.
   */
  public static boolean hasLiteralPassword(String value) {
    String written = value.replaceAll("\\$\\{[^}]*}", "");
    return !hidden(written).equals(written);
  }
}
