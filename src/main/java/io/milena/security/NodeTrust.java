package io.milena.security;

import io.milena.metadata.config.NodeRevocations;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Decides which certificates from a trusted CA belong to the nodes of a secured cluster.
 *
 * @param nodeName the subject alternative name that they must have, if the CA also issues others
 * @param revocations returns the current state
 */
public record NodeTrust(Optional<String> nodeName, Supplier<NodeRevocations> revocations) {
  /** Accepts every certificate from the CA. */
  public static final NodeTrust ANY = new NodeTrust(Optional.empty(), () -> NodeRevocations.NONE);

  /** Why a peer is not admitted, as a clause for the log. */
  public static final String REVOKED =
      "its certificate belongs to a node that was removed from the cluster. Such a node must join"
          + " again with an empty data directory and a token";

  private static final List<Integer> DNS_NAME_AND_URI = List.of(2, 6);

  /** Returns the ID of a certificate's key, which a renewal does not change. */
  public static String keyId(X509Certificate certificate) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      return HexFormat.of().formatHex(digest.digest(certificate.getPublicKey().getEncoded()));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns whether the verified peer of a connection may act as a node now. */
  public boolean admits(SSLSession session) {
    try {
      return admits((X509Certificate) session.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException unknown) {
      return false;
    }
  }

  private boolean admits(X509Certificate certificate) {
    NodeRevocations current = revocations.get();
    return current.equals(NodeRevocations.NONE)
        || current.admits(keyId(certificate), names(certificate));
  }

  /** Returns the DNS names and URIs of a certificate, or none if they are malformed. */
  public static List<String> names(X509Certificate certificate) {
    Collection<List<?>> names;
    try {
      names = certificate.getSubjectAlternativeNames();
    } catch (CertificateParsingException _) {
      return List.of();
    }
    return names == null
        ? List.of()
        : names.stream()
            .filter(name -> DNS_NAME_AND_URI.contains((Integer) name.getFirst()))
            .map(name -> String.valueOf(name.get(1)))
            .toList();
  }

  /**
   * Returns the trust manager for connections between nodes. A server must also call {@link
   * #admits}: it completes the handshake with a node that is not admitted yet, which may join.
   */
  public X509TrustManager manager(KeyStore authorities) throws GeneralSecurityException {
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(authorities);
    return new Manager((X509TrustManager) factory.getTrustManagers()[0], this);
  }

  private record Manager(X509TrustManager issuers, NodeTrust trust) implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      issuers.checkClientTrusted(chain, type);
      requireName(chain[0]);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      issuers.checkServerTrusted(chain, type);
      requireName(chain[0]);
      if (!trust.admits(chain[0])) {
        throw new CertificateException(REVOKED);
      }
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return issuers.getAcceptedIssuers();
    }

    /** A wildcard does not match, because its holder need not be related to the nodes. */
    private void requireName(X509Certificate certificate) throws CertificateException {
      if (trust.nodeName.isPresent() && !names(certificate).contains(trust.nodeName.get())) {
        throw new CertificateException("the certificate lacks the name of the cluster's nodes");
      }
    }
  }
}
