package io.milena.connect.pipeline;

import static java.util.Objects.requireNonNull;

import io.milena.common.notation.InputException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Hides the secrets of a pipeline from the user who edits it, and restores them afterward.
 *
 * <p>A connector sends its secrets wherever its settings direct, and an unknown setting may be an
 * address, a proxy or a switch for TLS. A secret is therefore restored only if every changed
 * setting is known to be unrelated to it.
 *
 * @param declared the settings that the connector and its plugins declare as passwords
 */
public record Secrets(Set<String> declared) {
  /** The text that replaces a secret. */
  public static final String HIDDEN = "[hidden]";

  private static final String WORDS =
      "passw|pwd|passphrase|secret|token|credential|authorization|signature";

  /** This is broader than {@link Pipeline#isSecret}, because hiding too much does no harm. */
  private static final Pattern NAME =
      Pattern.compile(
          "(?i)"
              + WORDS
              + "|(key|keyfile|pass|auth|headers|license)$|webhook|(api|access|private|account)[._-]?key");

  private static final Pattern VALUE =
      Pattern.compile(
          "(?i)("
              + WORDS
              + "|key|sig)\\w{0,20}[\"']?\\s?[=:]\\s?[^&;\\s]|(://|jdbc:).{0,2000}@|Bearer"
              + " |PRIVATE KEY|://\\S{0,2000}hook");
  private static final Pattern REFERENCE = Pattern.compile("\\$\\{(env|file|worker):[^{}]*}");

  /** The end of a URL's user information, if the password is a reference. */
  private static final Pattern REFERENCED_PASSWORD = Pattern.compile("[:/]" + REFERENCE + "@");

  /** A plugin receives only the settings with its own prefix. */
  private static final Pattern PLUGIN =
      Pattern.compile("(transforms|predicates|(?:key|value|header)\\.converter)(\\..*)?");

  private static final Pattern UNRELATED =
      Pattern.compile(
          "tasks\\.max|topics(\\.regex)?|topic(\\.prefix)?|topic\\.creation\\..*|errors\\.(tolerance|(retry|log|deadletterqueue)\\..*)"
              + "|(database|schema|table|column|collection|field)\\.(in|ex)clude\\.list|[a-z.]+\\.(handling|precision)\\.mode"
              + "|snapshot\\.mode|tombstones\\.on\\.delete|skipped\\.operations|include\\.schema\\.changes|enable\\.time\\.adjuster"
              + "|(poll|heartbeat)\\.interval\\.ms|(max\\.)?(batch|queue)\\.size|producer\\.override\\.max\\.request\\.size"
              + "|index|key\\.ignore|write\\.method|behavior\\.on\\.null\\.values|logical\\.types"
              + "|insert\\.mode|delete\\.enabled|primary\\.key\\.(mode|fields)|schema\\.evolution|milena\\.(unchecked|sample|dropped\\.columns)");

  /**
   * Returns whether a value may contain a secret. A reference such as {@code ${env:NAME}} does not.
   */
  public boolean isSecret(String setting, @Nullable String value) {
    String literal =
        value == null
            ? ""
            : REFERENCE.matcher(REFERENCED_PASSWORD.matcher(value).replaceAll("/")).replaceAll("");
    return !literal.matches("|true|false")
        && (declared.contains(setting)
            || Pipeline.isSecret(setting)
            || NAME.matcher(setting).find()
            || VALUE.matcher(literal).find());
  }

  /** Returns settings in which each value that may contain a secret is replaced as a whole. */
  public Map<String, String> hide(Map<String, String> settings) {
    Map<String, String> shown = new TreeMap<>(settings);
    shown.replaceAll((setting, value) -> isSecret(setting, value) ? HIDDEN : value);
    return shown;
  }

  /**
   * Returns edited settings with the stored value for each that is still {@link #HIDDEN}.
   *
   * @throws InputException if a secret must be entered again
   */
  public Map<String, String> restore(Map<String, String> edited, Map<String, String> stored) {
    Map<String, String> shown = hide(stored);
    List<String> changed =
        Stream.concat(shown.keySet().stream(), edited.keySet().stream())
            .distinct()
            .filter(setting -> !Objects.equals(shown.get(setting), edited.get(setting)))
            .toList();
    Map<String, String> restored = new HashMap<>(edited);
    edited.forEach((setting, value) -> {
      if (!value.equals(HIDDEN)) {
        return;
      }
      if (changed.contains(setting)) {
        throw new InputException(
            "%s has no stored secret: replace %s with its value".formatted(setting, HIDDEN));
      }
      for (String other : changed) {
        if (mayRedirect(other, setting)) {
          throw new InputException(
              "enter %s again: the stored value is not used, because the change of %s could send it to another host"
                  .formatted(setting, other));
        }
      }
      restored.put(setting, requireNonNull(stored.get(setting)));
    });
    return restored;
  }

  private static boolean mayRedirect(String changed, String secret) {
    Matcher plugin = PLUGIN.matcher(changed);
    return plugin.matches()
        ? secret.startsWith(plugin.group(1))
        : !UNRELATED.matcher(changed).matches();
  }
}
