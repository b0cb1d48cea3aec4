package io.milena.connect.pipeline;

import io.milena.common.files.TextFile;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigData;
import org.apache.kafka.common.config.provider.EnvVarConfigProvider;
import org.apache.kafka.common.config.provider.FileConfigProvider;

/**
 * Remembers the values of the references that this process has resolved, so that logs and errors
 * show the reference instead. A connector hides only the settings that it knows to be passwords,
 * and a database quotes the statement that it rejects. Thread-safe.
 */
public final class ResolvedSecrets {

  /** A shorter value, such as a port, would match unrelated text, and protects nothing. */
  private static final int LENGTH_MIN = 6;

  /** A rotated value stays, because a running task may still use it. */
  private static final Map<String, String> REFERENCES = new ConcurrentHashMap<>();

  /** Kafka's parser quotes the part of a password that follows a stray quote. */
  private static final Pattern JAAS_ERROR =
      Pattern.compile("(specified for key|control flag) '.*'( in JAAS config)");

  private ResolvedSecrets() {}

  /** Provides {@code ${env:NAME}}. */
  public static final class Environment extends EnvVarConfigProvider {
    @Override
    public ConfigData get(String path, Set<String> keys) {
      return remembered("env", super.get(path, keys));
    }
  }

  /** Provides {@code ${file:PATH:KEY}}. */
  public static final class SecretsFile extends FileConfigProvider {
    @Override
    public ConfigData get(String path, Set<String> keys) {
      return remembered("file:" + path, super.get(path, keys));
    }

    @Override
    protected Reader reader(Path path) throws IOException {
      return new StringReader(TextFile.read(path));
    }
  }

  /** Remembers a setting of the worker if it is a secret, because pipelines can refer to it. */
  public static void rememberOwn(String setting, String value) {
    if (LiteralSecrets.isLiteral(setting, value) && value.length() >= LENGTH_MIN) {
      REFERENCES.put(value.strip(), Secrets.HIDDEN);
    }
  }

  /** Returns the text with each resolved value replaced by its reference. */
  public static String hidden(String text) {
    return JAAS_ERROR.matcher(withReferences(text)).replaceAll("$1 '" + Secrets.HIDDEN + "'$2");
  }

  private static String withReferences(String text) {
    // One value may contain another, whose replacement would reveal the rest.
    return REFERENCES.keySet().stream()
        .filter(text::contains)
        .sorted(Comparator.comparingInt(String::length).reversed())
        .reduce(text, (shown, value) -> shown.replace(value, REFERENCES.getOrDefault(value, "")));
  }

  private static ConfigData remembered(String source, ConfigData resolved) {
    resolved
        .data()
        .forEach((key, value) -> {
          if (value.length() >= LENGTH_MIN) {
            REFERENCES.put(value, "${%s:%s}".formatted(source, key));
          }
        });
    return resolved;
  }
}
