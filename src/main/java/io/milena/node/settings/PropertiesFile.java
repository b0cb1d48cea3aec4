package io.milena.node.settings;

import io.milena.security.ServerPlugins;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;

/**
 * A configuration file as Kafka's brokers have them, {@code server.properties}: by the rules of
 * {@link Properties}, with the configuration providers it names (KIP-297). Besides, {@code ${NAME}}
 * and {@code ${env:NAME}} stand for a variable of the environment, if there is one.
 */
final class PropertiesFile {

  private static final String PROVIDERS = "config.providers";
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{(?:env:)?([A-Za-z_]\\w*)}");

  private PropertiesFile() {}

  /** Whether a file is one by its name; others are HOCON. */
  static boolean isOne(Path file) {
    return file.toString().endsWith(".properties");
  }

  /**
   * Its settings, without the white space around values.
   *
   * @throws StartupException for a file that cannot be read
   */
  static Map<String, String> read(Path file, Map<String, String> environment) {
    Properties properties = new Properties();
    try (InputStream bytes = Files.newInputStream(file)) {
      properties.load(bytes);
    } catch (IOException | IllegalArgumentException failure) {
      throw unreadable(file, failure);
    }
    properties.replaceAll((_, value) -> substitute(value.toString(), environment));
    Map<String, String> settings = new TreeMap<>();
    resolve(file, properties)
        .forEach((name, value) -> settings.put(name.toString(), value.toString().strip()));
    settings.keySet().removeIf(name -> name.startsWith(PROVIDERS));
    return settings;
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
