package io.milena.node.certificates;

import io.milena.cli.ImplicitClientSettings;
import io.milena.common.files.AtomicFileWriter;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.CertificateAuthority;
import io.milena.security.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file {@code DIR/client.properties}, with which clients on this machine authenticate as the
 * administrator. Only the owner of the directory can read it. It is created if it is missing, and
 * its values may be edited.
 */
public final class ClientProperties {

  private static final String PASSWORD_PURPOSE = "administrator";

  private static final Pattern DEFAULT_TRUST_STORE =
      Pattern.compile("(?m)^ssl\\.truststore\\.location=(/[^\\\\\r\n]*/security/trusted\\.pem)$");

  /** Matches the login setting, including its continuation lines. */
  private static final Pattern LOGIN =
      Pattern.compile("(?m)^sasl\\.jaas\\.config\\b(.*\\\\\\R)*.*");

  private ClientProperties() {}

  /**
   * Returns the administrator's initial password. Every node can derive it, so the file can be
   * written on every machine without sending the password between them.
   */
  public static String password(Path dataDirectory) {
    return new NodeCertificates(dataDirectory).derive(PASSWORD_PURPOSE);
  }

  /** Returns the versions of that password, of which each removal of a node adds one. */
  private static List<String> passwords(Path dataDirectory) throws IOException {
    NodeCertificates certificates = new NodeCertificates(dataDirectory);
    return certificates.revocations().versions(certificates.authorityId(), password(dataDirectory));
  }

  /** Creates the file, or updates the values in it that the node has written. */
  static void write(Path dataDirectory) throws IOException {
    Path file = dataDirectory.resolve(ImplicitClientSettings.FILE_NAME);
    if (Files.exists(file)) {
      updateMovedTrustStore(file, dataDirectory);
      String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
      if (passwords(dataDirectory).stream().skip(1).anyMatch(old -> text.contains(login(old)))) {
        resetLogin(dataDirectory);
      }
      return;
    }
    String trustStore = "ssl.truststore.location=" + trustStore(dataDirectory);
    new KeyDirectory(dataDirectory)
        .write(file, text(passwords(dataDirectory).getFirst(), trustStore));
  }

  /** Sets the login to the password that the current CA yields, and keeps the other settings. */
  static void resetLogin(Path dataDirectory) throws IOException {
    Path file = dataDirectory.resolve(ImplicitClientSettings.FILE_NAME);
    String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    new KeyDirectory(dataDirectory)
        .write(file, LOGIN.matcher(text).replaceAll(login(passwords(dataDirectory).getFirst())));
  }

  private static String login(String password) {
    return "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
        .formatted(SecuredDefaults.ADMINISTRATOR, password);
  }

  /** Writes a file that contains the CA certificate itself, so that it works on any machine. */
  static void writePortable(Path directory, CertificateAuthority authority) throws IOException {
    AtomicFileWriter.writeSecret(
        directory.resolve(ImplicitClientSettings.FILE_NAME),
        text(
            NodeCertificates.derive(authority, PASSWORD_PURPOSE),
            "ssl.truststore.certificates="
                + Pem.of(List.of(authority.certificate())).strip().replace("\n", " ")));
  }

  private static String text(String password, String trustStore) {
    return """
    # The administrator's credentials: keep this file private. bin/milena finds it in a data directory; otherwise pass it with --command-config.
    security.protocol=SASL_SSL
    sasl.mechanism=SCRAM-SHA-512
    %s
    ssl.truststore.type=PEM
    %s
    """
        .formatted(login(password), trustStore);
  }

  /**
   * The path in the file is absolute, so it breaks when the data directory is moved or restored
   * elsewhere.
   */
  private static void updateMovedTrustStore(Path file, Path dataDirectory) throws IOException {
    String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    Matcher location = DEFAULT_TRUST_STORE.matcher(text);
    if (location.find() && Files.notExists(Path.of(location.group(1)))) {
      new KeyDirectory(dataDirectory)
          .write(file, text.replace(location.group(1), trustStore(dataDirectory)));
    }
  }

  /** Returns the path of the cluster's trust store, escaped for a properties file. */
  private static String trustStore(Path dataDirectory) {
    return SecuredDefaults.directory(dataDirectory)
        .resolve(SecuredDefaults.TRUSTED)
        .toString()
        .replace("\\", "\\\\");
  }
}
