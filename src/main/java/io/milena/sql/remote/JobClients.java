package io.milena.sql.remote;

import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SslConfigs;

/** Derives the settings of the Kafka clients in Flink's processes from the server's own. */
final class JobClients {

  private static final String PEM = "PEM";

  private JobClients() {}

  static boolean needsToken(Map<String, String> server) {
    return Credentials.protocol(server).startsWith("SASL");
  }

  /** Returns settings that need none of the server's files, and that lack its password. */
  static Map<String, String> of(Map<String, String> server, String jobId) {
    Map<String, String> settings =
        needsToken(server)
            ? Credentials.withTokenHandler(server, JobLogin.class, Map.of(JobLogin.JOB, jobId))
            : new HashMap<>(server);
    try {
      inline(settings, "ssl.truststore.", JobClients::certificates, "certificates");
      inline(settings, "ssl.keystore.", JobClients::identity, "key", "certificate.chain");
    } catch (IOException | GeneralSecurityException failure) {
      throw new StatementException("Cannot read the server's certificates: " + failure, failure);
    }
    return settings;
  }

  @FunctionalInterface
  private interface Export {
    String toPem(KeyStore store, char[] keyPassword) throws GeneralSecurityException;
  }

  /**
   * Replaces the file of a store with its content, in which Kafka finds the parts that it needs.
   */
  private static void inline(
      Map<String, String> settings, String prefix, Export export, String... parts)
      throws IOException, GeneralSecurityException {
    String location = settings.remove(prefix + "location");
    if (location == null || location.isEmpty()) {
      return;
    }
    String password = settings.remove(prefix + "password");
    String text;
    if (PEM.equals(settings.put(prefix + "type", PEM))) {
      text = Files.readString(Path.of(location));
    } else {
      String ofKey = parts.length > 1 ? settings.remove(SslConfigs.SSL_KEY_PASSWORD_CONFIG) : null;
      text =
          export.toPem(
              KeyStore.getInstance(
                  new File(location), password == null ? null : password.toCharArray()),
              Objects.requireNonNullElse(ofKey == null ? password : ofKey, "").toCharArray());
    }
    Stream.of(parts).forEach(part -> settings.put(prefix + part, text));
  }

  private static String certificates(KeyStore store, char[] unused)
      throws GeneralSecurityException {
    StringBuilder text = new StringBuilder();
    for (String alias : Collections.list(store.aliases())) {
      text.append(pem("CERTIFICATE", store.getCertificate(alias).getEncoded()));
    }
    return text.toString();
  }

  private static String identity(KeyStore store, char[] password) throws GeneralSecurityException {
    for (String alias : Collections.list(store.aliases())) {
      if (store.isKeyEntry(alias)) {
        StringBuilder text =
            new StringBuilder(pem("PRIVATE KEY", store.getKey(alias, password).getEncoded()));
        for (Certificate certificate : store.getCertificateChain(alias)) {
          text.append(pem("CERTIFICATE", certificate.getEncoded()));
        }
        return text.toString();
      }
    }
    throw new KeyStoreException("the key store has no key");
  }

  private static String pem(String label, byte[] content) {
    return "-----BEGIN "
        + label
        + "-----\n"
        + Base64.getEncoder().encodeToString(content)
        + "\n-----END "
        + label
        + "-----\n";
  }
}
