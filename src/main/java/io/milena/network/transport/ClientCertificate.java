package io.milena.network.transport;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificate with which a client has authenticated. Its connection may stay open only while a
 * new one would be accepted. This class is not thread-safe.
 */
public final class ClientCertificate {

  /** Why a connection ends, as a clause for the log. */
  public static final String WITHDRAWN =
      "its certificate has expired, or its issuer is no longer in the trust store";

  private final TlsContext context;
  private final X509Certificate[] chain;

  private @Nullable X509TrustManager verifiedBy;
  private long expiresMs = Long.MAX_VALUE;

  ClientCertificate(TlsContext context, X509Certificate[] chain) {
    this.context = context;
    this.chain = chain;
  }

  /** Returns the certificate of a session's client, or null if it has none or is a node. */
  static @Nullable ClientCertificate of(TlsContext context, SSLSession session) {
    if (context.clientIssuers().isEmpty()) {
      return null;
    }
    try {
      var chain = session.getPeerCertificates();
      return new ClientCertificate(
          context, Arrays.copyOf(chain, chain.length, X509Certificate[].class));
    } catch (SSLPeerUnverifiedException _) {
      return null;
    }
  }

  /**
   * Returns whether the chain has expired or is no longer trusted. It is verified only by the first
   * call, which a resumed TLS session needs, and after each reload of the trust store.
   *
   * @param nowMs the time in milliseconds since the epoch
   */
  public boolean isWithdrawn(long nowMs) {
    Optional<X509TrustManager> issuers = context.clientIssuers();
    if (issuers.isEmpty() || nowMs > expiresMs) {
      return true;
    }
    if (issuers.get().equals(verifiedBy)) {
      return false;
    }
    try {
      issuers.get().checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
    } catch (CertificateException | RuntimeException _) { // An empty trust store is unchecked.
      return true;
    }
    verifiedBy = issuers.get();
    expiresMs =
        Stream.of(chain)
            .mapToLong(certificate -> certificate.getNotAfter().toInstant().toEpochMilli())
            .filter(timeMs -> timeMs >= nowMs) // Clients also send what the path does not need.
            .min()
            .orElse(Long.MAX_VALUE);
    return false;
  }
}
