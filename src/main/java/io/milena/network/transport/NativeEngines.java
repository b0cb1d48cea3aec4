package io.milena.network.transport;

import io.milena.security.BoringSsl;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.jspecify.annotations.Nullable;

/**
 * Creates {@link BoringSsl} engines for a listener's connections, from the keys and settings that
 * Kafka's SSL factory has loaded. This class is thread-safe.
 */
final class NativeEngines {
  private static final List<String> PROTOCOLS = List.of("TLSv1.2", "TLSv1.3");

  /** BoringSSL always enables all of these, regardless of the configuration. */
  private static final List<String> SUITES_OF_TLS_1_3 =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /**
   * The cipher suite that each key algorithm requires. Conscrypt selects keys by TLS 1.2 suites,
   * even for TLS 1.3.
   */
  private static final Map<String, String> SUITE_OF_KEY =
      Map.of(
          "EC",
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "RSA",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");

  private final SSLContext context;
  private final String[] protocols;
  private final String[] suites;

  private NativeEngines(SSLContext context, SSLEngine model) {
    this.context = context;
    this.protocols = model.getEnabledProtocols();
    List<String> known = List.of(context.getServerSocketFactory().getSupportedCipherSuites());
    this.suites =
        Stream.of(model.getEnabledCipherSuites()).filter(known::contains).toArray(String[]::new);
  }

  /**
   * Returns a factory, or empty if BoringSSL is unavailable or cannot honor the settings.
   *
   * @param read the JDK engine factory that was configured from the settings
   */
  static Optional<NativeEngines> of(DefaultSslEngineFactory read, Map<String, Object> settings)
      throws GeneralSecurityException {
    SSLEngine model = read.createServerSslEngine("", 0);
    if (!canReplace(model, read.keystore()) || BoringSsl.provider().isEmpty()) {
      return Optional.empty();
    }
    KeyManagerFactory keys =
        KeyManagerFactory.getInstance(
            String.valueOf(settings.get(SslConfigs.SSL_KEYMANAGER_ALGORITHM_CONFIG)));
    keys.init(read.keystore(), keyPassword(settings));
    SSLContext context = SSLContext.getInstance("TLS", BoringSsl.provider().orElseThrow());
    context.init(keys.getKeyManagers(), new TrustManager[0], null);
    return Optional.of(new NativeEngines(context, model));
  }

  private static boolean canReplace(SSLEngine model, KeyStore keys)
      throws GeneralSecurityException {
    // Conscrypt does not report why it rejects a client certificate, and prints a stack trace for
    // each one.
    if (model.getNeedClientAuth() || model.getWantClientAuth()) {
      return false;
    }
    List<String> suites = List.of(model.getEnabledCipherSuites());
    for (String alias : Collections.list(keys.aliases())) {
      Certificate[] chain = keys.getCertificateChain(alias);
      if (chain != null
          && !suites.contains(
              SUITE_OF_KEY.getOrDefault(chain[0].getPublicKey().getAlgorithm(), ""))) {
        return false;
      }
    }
    return suites.containsAll(SUITES_OF_TLS_1_3)
        && PROTOCOLS.containsAll(List.of(model.getEnabledProtocols()));
  }

  private static char @Nullable [] keyPassword(Map<String, Object> settings) {
    return Stream.of(SslConfigs.SSL_KEY_PASSWORD_CONFIG, SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG)
        .map(settings::get)
        .filter(Objects::nonNull)
        .findFirst()
        .map(password -> ((Password) password).value().toCharArray())
        .orElse(null);
  }

  /**
   * Returns a server engine for one connection, or empty if the limit on native engines is reached.
   */
  Optional<NativeEngine> accepted() {
    Optional<NativeEngine> opened = NativeEngine.open(context);
    opened
        .map(NativeEngine::engine)
        .ifPresent(engine -> {
          engine.setUseClientMode(false);
          engine.setEnabledProtocols(protocols);
          engine.setEnabledCipherSuites(suites);
        });
    return opened;
  }
}
