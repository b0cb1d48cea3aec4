package io.milena.connect.pipeline;

import io.milena.common.notation.InputException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds secrets that a pipeline contains instead of referring to them. Requests and settings are
 * stored in topics, and so in every replica and backup.
 */
public final class LiteralSecrets {

  /** The alternatives to a literal secret. */
  public static final String REMEDY =
      "write ${env:NAME} for a variable of the worker, or ${file:PATH:KEY} for a file on its"
          + " machine";

  /** A setting in any notation, because comments and files with errors are sent too. */
  private static final Pattern ASSIGNMENT =
      Pattern.compile("(?<![\\w.-])([\\w-]++\\.[\\w.-]++)[\"']?\\s*+[=:]\\s*+[\"']?([^\\s\"']++)");

  /** Kerberos and the login modules of cloud providers need no secret. */
  private static final Pattern JAAS_SECRET = Pattern.compile("(?i)(password|secret)\\s*+=");

  private LiteralSecrets() {}

  /** Returns whether the value of a setting is, or contains, a secret in clear text. */
  public static boolean isLiteral(String setting, String value) {
    return UrlPasswords.hasLiteralPassword(value)
        || (Pipeline.isSecret(setting)
            && !value.contains("${")
            && !value.matches("(?i)|true|false")
            && !value.equals(Secrets.HIDDEN)
            && (!setting.endsWith("jaas.config") || JAAS_SECRET.matcher(value).find()));
  }

  /**
   * Checks files before they are sent to a worker.
   *
   * @throws InputException if one has a literal secret; the message does not quote it
   */
  public static void reject(List<PipelineFile> files) {
    String found =
        files.stream()
            .flatMap(file ->
                settingsByLine(file).entrySet().stream()
                    .map(each ->
                        "%s:%d: %s".formatted(file.fileName(), each.getKey(), each.getValue())))
            .collect(Collectors.joining(", "));
    if (!found.isEmpty()) {
      throw new InputException(
          "nothing was sent, because topics would store a secret in clear text (%s): %s"
              .formatted(found, REMEDY));
    }
  }

  private static Map<Integer, String> settingsByLine(PipelineFile file) {
    Map<Integer, String> found = new TreeMap<>();
    Pipeline parsed = new Pipeline(file);
    parsed
        .settings()
        .forEach((setting, value) -> {
          if (isLiteral(setting, value)) {
            found.put(parsed.line(setting), setting);
          }
        });
    List<String> lines = file.text().lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      for (Matcher each = ASSIGNMENT.matcher(lines.get(i)); each.find(); ) {
        String setting = each.group(1);
        if (parsed.line(setting) != i + 1 && isLiteral(setting, each.group(2))) {
          found.putIfAbsent(i + 1, setting);
        }
      }
    }
    return found;
  }
}
