package io.milena.node.settings;

import io.milena.security.ServerPlugins;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.utils.Utils;

/**
 * Reads a Kafka broker configuration file ({@code server.properties}) in the syntax of {@link
 * Properties}, and applies the configuration providers that it specifies (KIP-297). In addition,
 * {@code ${NAME}} and {@code ${env:NAME}} are replaced by the environment variable, if it is set.
 */
final class PropertiesFile {

  private static final String PROVIDERS = "config.providers";
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{(?:env:)?([A-Za-z_]\\w*)}");

  private PropertiesFile() {}

  /** Returns whether the name of a file indicates a properties file. All other files are HOCON. */
  static boolean isPropertiesFile(Path file) {
    return file.toString().matches("(?is).*\\.properties");
  }

  /**
   * Returns the settings in a file, with whitespace stripped from the values.
   *
   * @throws StartupException if the file cannot be read
   */
  static Map<String, String> read(Path file, Map<String, String> environment) {
    Properties properties = load(file);
    properties.replaceAll((_, value) -> substitute(value.toString(), environment));
    Map<String, String> settings = new TreeMap<>();
    resolve(file, properties)
        .forEach((name, value) -> settings.put(name.toString(), value.toString().strip()));
    settings.keySet().removeIf(name -> name.startsWith(PROVIDERS));
    return settings;
  }

  /** Returns whether a file specifies configuration providers. */
  static boolean usesProviders(Path file) {
    return load(file).containsKey(PROVIDERS);
  }

  private static Properties load(Path file) {
    try {
      return Utils.mkProperties(io.milena.common.files.PropertiesFile.read(file));
    } catch (IOException | IllegalArgumentException failure) {
      throw unreadable(file, failure);
    }
  }

  private static String substitute(String value, Map<String, String> environment) {
    return VARIABLE
        .matcher(value)
        .replaceAll(found ->
            Matcher.quoteReplacement(environment.getOrDefault(found.group(1), found.group())));
  }

  private static Map<?, ?> resolve(Path file, Properties properties) {
    if (!properties.containsKey(PROVIDERS)) {
      return properties;
    }
    try (ServerPlugins plugins =
        ServerPlugins.on(properties.getProperty(ServerPlugins.PATH_CONFIG, ""))) {
      return plugins.call(() -> new AbstractConfig(new ConfigDef(), properties, false).originals());
    } catch (KafkaException failure) {
      throw unreadable(file, failure);
    }
  }

  private static StartupException unreadable(Path file, Exception failure) {
    return StartupException.wrongConfiguration(
        "configuration file " + file + " cannot be read: " + failure.getMessage(), failure);
  }
}
