package io.milena.security;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/**
 * Issues X.509 certificates (RFC 5280) with keys on the elliptic curve P-256.
 *
 * @param certificate the CA certificate, which clients add to their trust store
 * @param key the signing key
 */
public record CertificateAuthority(X509Certificate certificate, PrivateKey key) {

  /** The common name in the certificates that nodes issue for themselves. */
  public static final String NODE_NAME = "Milena node";

  /**
   * A private key with its certificate chain.
   *
   * @param chain the certificate of the key, followed by the CA certificate
   */
  public record Identity(PrivateKey key, List<X509Certificate> chain) {}

  /** Creates a CA with a self-signed certificate. */
  public static CertificateAuthority create(String name, Instant now, Duration validity) {
    return ofKeys(new X500Principal("CN=" + name), newKeys(), now, validity);
  }

  /**
   * Returns the same CA with a new validity period. Both the old and the new CA certificate
   * validate everything that it has issued or will issue.
   */
  public CertificateAuthority renewed(Instant now, Duration validity) {
    return ofKeys(
        certificate.getSubjectX500Principal(),
        new KeyPair(certificate.getPublicKey(), key),
        now,
        validity);
  }

  private static CertificateAuthority ofKeys(
      X500Principal name, KeyPair keys, Instant now, Duration validity) {
    return new CertificateAuthority(
        CertificateSigner.signAuthority(name, keys, now, validity), keys.getPrivate());
  }

  /**
   * Generates a key and issues a certificate for it that is valid for server and client
   * authentication.
   *
   * @param name the common name, which is only informational
   * @param hosts the host names and IP addresses for hostname verification (subject alternative
   *     names)
   */
  public Identity issue(String name, Collection<String> hosts, Instant now, Duration validity) {
    KeyPair keys = newKeys();
    X509Certificate issued =
        CertificateSigner.signNode(
            this, new X500Principal("CN=" + name), keys.getPublic(), hosts, now, validity);
    return new Identity(keys.getPrivate(), List.of(issued, certificate));
  }

  /**
   * Prefers BoringSSL, because the JDK precomputes tables before it generates its first key, which
   * takes a tenth of a node's startup time.
   */
  static Provider provider() {
    return BoringSsl.provider().orElseGet(() -> Security.getProvider("SunEC"));
  }

  private static KeyPair newKeys() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", provider());
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
