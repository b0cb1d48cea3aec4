package io.milena.node.certificates;

import io.milena.files.AtomicFileWriter;
import io.milena.node.settings.SecuredDefaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigException;

/**
 * {@code DIR/client.properties}: how clients on this machine log in as the administrator, for the
 * owner of the directory only. It is written where there is none, and its values may be edited.
 */
public final class ClientProperties {

  /** Name of the file. */
  public static final String NAME = "client.properties";

  private static final String LOGIN = "sasl.jaas.config";

  private static final List<String> KEYS =
      List.of(
          "security.protocol",
          "sasl.mechanism",
          LOGIN,
          "ssl.truststore.type",
          "ssl.truststore.location");

  /** The only module that a node writes: another could be any class. */
  private static final Pattern SCRAM_LOGIN =
      Pattern.compile(
          "\\s*org\\.apache\\.kafka\\.common\\.security\\.scram\\.ScramLoginModule\\s+required"
              + "(\\s+(username|password)=\"([^\"\\\\\r\n]|\\\\.)*+\"){2}\\s*;\\s*");

  private ClientProperties() {}

  /**
   * Of a file that nobody has named, the settings that a node writes. No others: clients load
   * classes by some, and read any file by {@code config.providers}.
   *
   * @throws ConfigException if it logs in otherwise than by SCRAM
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

  /**
   * The administrator's password as the cluster begins. Each node can tell it: so the file is
   * written on every machine, and no password goes from one to another.
   */
  public static String password(Path dataDirectory) {
    return new NodeCertificates(dataDirectory).derive("administrator");
  }

  static void write(Path dataDirectory) throws IOException {
    Path file = dataDirectory.resolve(NAME);
    if (Files.exists(file)) {
      return;
    }
    AtomicFileWriter.writeSecret(
        file,
        """
        # Logs in as the administrator: keep it to yourself. bin/milena uses it by itself, Kafka's tools with --command-config.
        security.protocol=SASL_SSL
        sasl.mechanism=SCRAM-SHA-512
        sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="%s" password="%s";
        ssl.truststore.type=PEM
        ssl.truststore.location=%s
        """
            .formatted(
                SecuredDefaults.ADMINISTRATOR,
                password(dataDirectory),
                SecuredDefaults.directory(dataDirectory)
                    .resolve(SecuredDefaults.TRUSTED)
                    .toString()
                    .replace("\\", "\\\\")));
  }
}
