package io.milena.cli;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigException;

/** Reads the client settings that a secured node writes to its data directory. */
public final class ImplicitClientSettings {

  /** The name of the file in the data directory. */
  public static final String FILE_NAME = "client.properties";

  private static final String LOGIN = "sasl.jaas.config";

  private static final List<String> KEYS =
      List.of(
          "security.protocol",
          "sasl.mechanism",
          LOGIN,
          "ssl.truststore.type",
          "ssl.truststore.location");

  /**
   * Matches the only login module that a node writes. Allowing others would allow loading any
   * class.
   */
  private static final Pattern SCRAM_LOGIN =
      Pattern.compile(
          "\\s*org\\.apache\\.kafka\\.common\\.security\\.scram\\.ScramLoginModule\\s+required"
              + "(\\s+(username|password)=\"([^\"\\\\\r\n]|\\\\.)*+\"){2}\\s*;\\s*");

  private ImplicitClientSettings() {}

  /**
   * Returns the settings that a node writes, from a file that the user did not specify explicitly.
   * Other settings are dropped, because some make a client load classes, and {@code
   * config.providers} can read any file.
   *
   * @throws ConfigException if the file uses a login module other than SCRAM
   */
  public static Map<String, String> known(Properties file) {
    Map<String, String> known = new HashMap<>();
    for (String key : KEYS) {
      Optional.ofNullable(file.getProperty(key)).ifPresent(value -> known.put(key, value));
    }
    String login = known.get(LOGIN);
    if (login != null && !SCRAM_LOGIN.matcher(login).matches()) {
      throw new ConfigException(
          LOGIN + " is not a username and a password for Kafka's ScramLoginModule");
    }
    return known;
  }
}
