package io.milena.node.debug;

import io.milena.node.settings.ShareableSettings;
import io.milena.security.ClusterSecret;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes secrets from text: every occurrence of the values that it was given, and anything that
 * has the form of a credential.
 */
final class Redactor {

  /** A shorter value would also match ordinary text, which would reveal it instead of hiding it. */
  private static final int SECRET_LENGTH_MIN = 4;

  /** The options of a JAAS configuration, quoted or not. */
  private static final Pattern OPTION =
      Pattern.compile("([\\w.-]+)\\s*=\\s*(?:\"((?:[^\"\\\\]|\\\\.)*+)\"|([^\\s;\"]+))");

  /** The first group of each pattern is kept, and the rest of the match is hidden. */
  private static final List<Pattern> CREDENTIALS =
      List.of(
          Pattern.compile("(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^-]*+"),
          // The JVM echoes the options from its environment, which may span several lines. Any of
          // them can be a secret, and a value can contain spaces, so all of them are hidden.
          Pattern.compile("(Picked up \\w+_OPTIONS: )[^\\n]*+(?:\\n[ \\t]*+[\"']?-[^\\n]*+)*+"),
          Pattern.compile("(-(?:javaagent|agentlib|agentpath):[^\\s=]{1,2048}+=)\\S++"),
          Pattern.compile("(://)[^/\\s:@]++:[^/\\s@]++(?=@)"),
          // The query string of a URL.
          Pattern.compile("(://[^\\s?\"]{0,2048}+\\?)[^\\s\"\\\\]++"),
          Pattern.compile("(?i)(\\b(?:Bearer|Basic) )(?=[a-z]*+[^a-z\\s])[\\w.~+/=-]{12,}+"),
          Pattern.compile(
              "(?i)((?:password|secret|token|jaas\\.config)=)(?:\\\\?\"[^\"\\n]*+\"|[^\\s&;,\"]++)"));

  /** The longest secrets come first, because a secret may contain another. */
  private final SortedSet<String> secrets =
      new TreeSet<>(
          Comparator.comparingInt(String::length)
              .reversed()
              .thenComparing(Comparator.naturalOrder()));

  /** Adds a secret. If it is a JAAS configuration, the values of its options are added too. */
  void add(String secret) {
    addExactly(secret.strip());
    if (secret.contains("LoginModule")) {
      for (Matcher option = OPTION.matcher(secret); option.find(); ) {
        if (!option.group(1).equals("username")) {
          addExactly(Objects.requireNonNullElse(option.group(2), option.group(3)));
        }
      }
    }
  }

  private void addExactly(String secret) {
    if (secret.length() >= SECRET_LENGTH_MIN && !secret.matches("true|false")) {
      secrets.add(secret);
    }
  }

  String redact(String text) {
    String redacted = ClusterSecret.maskSystemName(text);
    for (String secret : secrets) {
      redacted = redacted.replace(secret, ShareableSettings.HIDDEN);
    }
    for (Pattern credential : CREDENTIALS) {
      redacted = credential.matcher(redacted).replaceAll("$1" + ShareableSettings.HIDDEN);
    }
    return redacted;
  }

  /** Returns the value of an option in a JAAS configuration. */
  static Optional<String> jaasOption(String configuration, String name) {
    return OPTION
        .matcher(configuration)
        .results()
        .filter(option -> option.group(1).equals(name))
        .map(option ->
            option.group(2) == null ? option.group(3) : option.group(2).replaceAll("\\\\(.)", "$1"))
        .findFirst();
  }
}
