package io.milena.node.joining;

import io.milena.common.files.PropertiesFile;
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
        passwords.putAll(PropertiesFile.read(file));
      } catch (IOException | IllegalArgumentException unreadable) {
        throw StartupException.wrongConfiguration(
            SETTING + " names " + file + ", which cannot be read: " + unreadable, unreadable);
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
