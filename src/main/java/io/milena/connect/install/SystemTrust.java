package io.milena.connect.install;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Makes this JVM trust the operating system's CAs in addition to its own. The Java runtime in a
 * release archive does not contain the CA of a company's repository or proxy, whereas the operating
 * system's bundle usually does.
 */
final class SystemTrust {

  private SystemTrust() {}

  /**
   * Replaces the default TLS context, unless the user has configured a trust store or key store.
   */
  static void install() throws IOException, GeneralSecurityException {
    Optional<Path> bundle =
        Stream.of(
                System.getenv("SSL_CERT_FILE"),
                "/etc/ssl/certs/ca-certificates.crt",
                "/etc/pki/tls/certs/ca-bundle.crt",
                "/etc/ssl/cert.pem")
            .filter(Objects::nonNull)
            .map(Path::of)
            .filter(Files::isRegularFile)
            .findFirst();
    if (bundle.isEmpty()
        || System.getProperty("javax.net.ssl.trustStore") != null
        || System.getProperty("javax.net.ssl.keyStore") != null) {
      return;
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null);
    List<Certificate> trusted =
        new ArrayList<>(
            List.of(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers()));
    try (InputStream pem = Files.newInputStream(bundle.get())) {
      trusted.addAll(CertificateFactory.getInstance("X.509").generateCertificates(pem));
    }
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (Certificate certificate : trusted) {
      store.setCertificateEntry("ca-" + store.size(), certificate);
    }
    factory.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, factory.getTrustManagers(), null);
    SSLContext.setDefault(context);
  }
}
