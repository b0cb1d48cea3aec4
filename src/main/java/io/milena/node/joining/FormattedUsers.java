package io.milena.node.joining;

import io.milena.common.files.AtomicFileWriter;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.node.disks.DataDirectory;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;

/**
 * The SCRAM credentials that {@code kafka-storage format --add-scram} stores in a data directory
 * for the node's first start (KIP-900). The file contains no passwords.
 */
public final class FormattedUsers {

  private static final String FILE = "bootstrap-users";

  private FormattedUsers() {}

  /** Adds credentials to the file, and creates the data directory if necessary. */
  public static void write(Path data, List<ScramChange> users) throws IOException {
    Files.createDirectories(data, AtomicFileWriter.permissions(data, "rwx------"));
    Properties entries = load(data);
    for (ScramChange user : users) {
      entries.setProperty(
          user.mechanism().mechanismName() + "/" + user.user(),
          ScramCredentialUtils.credentialToString(user.credential().orElseThrow().toKafka()));
    }
    StringWriter text = new StringWriter();
    entries.store(text, "SCRAM credentials for the first start of this node");
    AtomicFileWriter.writeSecret(data.resolve(FILE), text.toString());
  }

  /**
   * Returns the stored credentials, or none after the first start, so that a deleted user does not
   * return.
   *
   * @throws StartupException if the file is unreadable or malformed
   */
  static List<ScramChange> read(Path data) {
    if (DataDirectory.hasServed(data)) {
      return List.of();
    }
    try {
      Properties entries = load(data);
      List<ScramChange> users = new ArrayList<>();
      for (String key : new TreeSet<>(entries.stringPropertyNames())) {
        int slash = key.indexOf('/');
        ScramCredential stored =
            ScramCredentialUtils.credentialFromString(entries.getProperty(key));
        users.add(
            new ScramChange(
                key.substring(slash + 1),
                ScramMechanism.fromMechanismName(key.substring(0, Math.max(slash, 0))),
                Optional.of(
                    new ScramCredentialImage(
                        stored.salt(),
                        stored.storedKey(),
                        stored.serverKey(),
                        stored.iterations()))));
      }
      return Collections.unmodifiableList(users);
    } catch (IOException | IllegalArgumentException unreadable) {
      throw StartupException.wrongConfiguration(
          "Cannot read %s. Delete it and run kafka-storage format again, as the node's user"
              .formatted(data.resolve(FILE)),
          unreadable);
    }
  }

  private static Properties load(Path data) throws IOException {
    Properties entries = new Properties();
    if (Files.exists(data.resolve(FILE))) {
      try (Reader reader = Files.newBufferedReader(data.resolve(FILE))) {
        entries.load(reader);
      }
    }
    return entries;
  }
}
