package io.milena.node.joining;

import io.milena.common.files.TextFile;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.network.sasl.Credentials;
import io.milena.node.certificates.ClientProperties;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import io.milena.security.ScramPasswords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.jspecify.annotations.Nullable;

/**
 * The initial users of a cluster, without which nobody could authenticate to create one. They are
 * read as NAME=PASSWORD lines from the file in {@code milena.users.file}, and are created before
 * the node serves requests. {@link FormattedUsers} adds those of {@code kafka-storage format}.
 */
public final class InitialUsers {

  private static final String SETTING = "milena.users.file";

  private InitialUsers() {}

  /**
   * Returns the initial users, with credentials for both SCRAM mechanisms. In a secured cluster
   * they always include the administrator.
   *
   * @throws StartupException if the file cannot be read
   */
  public static List<ScramChange> of(NodeConfig config) {
    Properties passwords = new Properties();
    if (config.isSecured()) {
      passwords.put(
          SecuredDefaults.ADMINISTRATOR, ClientProperties.password(config.dataDirectory()));
    }
    if (config.akka().hasPath(SETTING)) {
      Path file = Path.of(config.akka().getString(SETTING));
      try {
        passwords.putAll(parse(TextFile.read(file)));
      } catch (IOException | IllegalArgumentException unreadable) {
        throw StartupException.wrongConfiguration(
            SETTING
                + " names "
                + file
                + ", which cannot be read: "
                + (unreadable instanceof IllegalArgumentException
                    ? unreadable.getMessage()
                    : unreadable),
            unreadable);
      }
    }
    List<ScramChange> users = new ArrayList<>();
    new TreeMap<>(passwords)
        .forEach((name, password) -> users.addAll(user(name.toString(), password.toString())));
    for (ScramChange formatted : FormattedUsers.read(config.dataDirectory())) {
      if (!passwords.containsKey(formatted.user())) {
        users.add(formatted);
      }
    }
    return users;
  }

  /**
   * Parses the lines of the file. Unlike in a properties file, a backslash is no escape.
   *
   * @throws IllegalArgumentException for a malformed line, which is not quoted, because it may be a
   *     password
   */
  static Map<String, String> parse(String text) {
    Map<String, String> passwords = new TreeMap<>();
    List<String> lines = text.lines().map(String::strip).toList();
    for (int i = 0; i < lines.size(); i++) {
      String[] parts = lines.get(i).split("=", 2);
      if (lines.get(i).isEmpty() || parts[0].startsWith("#")) {
        continue;
      }
      if (parts.length < 2 || parts[0].isEmpty() || parts[1].isEmpty()) {
        throw new IllegalArgumentException("line %d is not NAME=PASSWORD".formatted(i + 1));
      }
      passwords.put(parts[0].strip(), parts[1].strip());
    }
    return passwords;
  }

  /** Returns the changes that set a user's password for both SCRAM mechanisms. */
  static List<ScramChange> user(String name, String password) {
    return ScramPasswords.MECHANISMS.stream()
        .map(mechanism ->
            new ScramChange(
                name, mechanism, Optional.of(ScramPasswords.credential(mechanism, password))))
        .toList();
  }

  /**
   * Returns the credentials with which new nodes authenticate each other before any has metadata.
   */
  static Credentials credentials(NodeConfig config) {
    List<ScramChange> users = of(config);
    return new Credentials() {
      @Override
      public @Nullable ScramCredential credential(String mechanism, String user) {
        return users.stream()
            .filter(each ->
                each.user().equals(user) && each.mechanism().mechanismName().equals(mechanism))
            .flatMap(each -> each.credential().stream())
            .map(ScramCredentialImage::toKafka)
            .findFirst()
            .orElse(null);
      }

      @Override
      public @Nullable Token token(String id) {
        return null;
      }
    };
  }
}
