package io.milena.network;

import io.milena.security.CertificateAuthority;
import io.milena.security.CertificateAuthority.Identity;
import io.milena.security.Pem;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A test CA that issues certificates for localhost, in the files that Kafka's SSL settings refer
 * to.
 */
public final class TestCertificates {
  public static final String PASSWORD = "of-a-test";

  private static final Duration VALIDITY = Duration.ofDays(1);

  private final Path directory;
  private final CertificateAuthority authority;

  /**
   * Creates a CA.
   *
   * @param directory the directory for the generated files
   */
  public TestCertificates(Path directory, String name) throws Exception {
    this.directory = directory;
    this.authority = CertificateAuthority.create(name, Instant.now(), VALIDITY);
    KeyStore trusted = emptyStore();
    trusted.setCertificateEntry("authority", authority.certificate());
    write(trusted, trustStore());
  }

  /** Returns the path of the trust store that contains this CA. */
  public Path trustStore() {
    return directory.resolve(authority.certificate().getSubjectX500Principal().getName() + ".p12");
  }

  /** Returns settings that trust this CA. */
  public Map<String, String> trusting() {
    return Map.of(
        "ssl.truststore.location",
        trustStore().toString(),
        "ssl.truststore.password",
        PASSWORD,
        "ssl.truststore.type",
        "PKCS12");
  }

  /** Returns settings that trust this CA and use a new certificate for localhost issued by it. */
  public Map<String, String> of(String subject) throws Exception {
    Map<String, String> settings = new HashMap<>(trusting());
    settings.put("ssl.keystore.location", keyStore(subject).toString());
    settings.put("ssl.keystore.password", PASSWORD);
    settings.put("ssl.keystore.type", "PKCS12");
    return settings;
  }

  /**
   * Atomically writes a key store with a key and a new certificate for localhost, and returns its
   * path.
   */
  public Path keyStore(String subject) throws Exception {
    return keyStore(subject, Instant.now().plus(VALIDITY));
  }

  public Path keyStore(String subject, Instant expires) throws Exception {
    Identity issued = issue(subject, expires);
    KeyStore store = emptyStore();
    store.setKeyEntry(
        "key", issued.key(), PASSWORD.toCharArray(), issued.chain().toArray(Certificate[]::new));
    Path file = directory.resolve(subject + ".p12");
    write(store, file);
    return file;
  }

  /** Returns settings with a key, its new certificate and the CA certificate as PEM text. */
  public Map<String, String> pem(String subject) {
    Identity issued = issue(subject, Instant.now().plus(VALIDITY));
    return Map.of(
        "ssl.keystore.type", "PEM",
        "ssl.keystore.key", Pem.of(issued.key()),
        "ssl.keystore.certificate.chain", Pem.of(issued.chain()),
        "ssl.truststore.type", "PEM",
        "ssl.truststore.certificates", Pem.of(List.of(authority.certificate())));
  }

  private Identity issue(String subject, Instant expires) {
    return authority.issue(
        subject, Set.of("localhost", "127.0.0.1"), expires.minus(VALIDITY), VALIDITY);
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  private static void write(KeyStore store, Path file)
      throws GeneralSecurityException, IOException {
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    try (OutputStream out = Files.newOutputStream(fresh)) {
      store.store(out, PASSWORD.toCharArray());
    }
    Files.move(fresh, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
  }
}
