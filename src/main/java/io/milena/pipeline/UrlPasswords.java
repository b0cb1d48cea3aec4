package io.milena.pipeline;

import java.util.regex.Pattern;

/**
 * Passwords within addresses: {@code //user:password@host} and {@code ?password=...}. Connectors
 * hide settings by their names, and so log and quote these as they are.
 */
public final class UrlPasswords {

  private static final Pattern USER_INFO = Pattern.compile("(://[^/:@\\s]*:)[^/?;\\s]+(?=@)");
  private static final Pattern PARAMETER =
      Pattern.compile("(?i)([?&;]\\w*(?:password|pwd|secret|token)=)[^&;\\s]+");
  private static final String HIDDEN = "$1[hidden]";

  private UrlPasswords() {}

  /** A text with {@code [hidden]} in their places. */
  public static String hidden(String text) {
    return USER_INFO.matcher(PARAMETER.matcher(text).replaceAll(HIDDEN)).replaceAll(HIDDEN);
  }

  /** Whether the value of a setting has one that is written out, not a {@code ${...}}. */
  public static boolean isWrittenIn(String value) {
    String written = value.replaceAll("\\$\\{[^}]*}", "");
    return !hidden(written).equals(written);
  }
}
