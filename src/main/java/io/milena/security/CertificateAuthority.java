package io.milena.security;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

  /** Matches the DER field {@code [1] BIT STRING} with an uncompressed point, in hexadecimal. */
  private static final Pattern PUBLIC_KEY_FIELD = Pattern.compile("a144034200(.{130})$");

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
   * Creates a CA whose key depends only on a seed, so that all holders of the seed accept each
   * other's certificates. It does not expire.
   *
   * @param seed 32 secret and uniformly distributed bytes
   */
  static CertificateAuthority derivedFrom(byte[] seed) {
    return ofKeys(
        new X500Principal("CN=Milena cluster port"),
        CertificateSigner.keysOf(seed),
        Instant.EPOCH,
        Duration.between(Instant.EPOCH, Instant.parse("9999-01-01T00:00:00Z")));
  }

  /** Returns whether the CA's certificate is intact and belongs to its key. */
  public boolean isIntact() {
    return hasIssued(new Identity(key, List.of(certificate)));
  }

  /**
   * Returns whether this CA has signed a whole chain, and the first certificate belongs to the key.
   */
  public boolean hasIssued(Identity identity) {
    try {
      for (X509Certificate each : identity.chain()) {
        if (each.getIssuerX500Principal().equals(certificate.getSubjectX500Principal())) {
          each.verify(certificate.getPublicKey());
        } else if (!each.getPublicKey().equals(certificate.getPublicKey())) {
          return false; // Only the certificate of an intermediate CA has another issuer.
        }
      }
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(identity.key());
      byte[] signed = signature.sign();
      PublicKey certified = identity.chain().getFirst().getPublicKey();
      signature.initVerify(certified);
      return signature.verify(signed) && !containsOtherPublicKey(identity.key(), certified);
    } catch (GeneralSecurityException mismatch) {
      return false;
    }
  }

  /**
   * A private key may end with its public key (RFC 5915). Signing ignores that copy, but secrets
   * are derived from the whole encoding.
   */
  private static boolean containsOtherPublicKey(PrivateKey key, PublicKey expected) {
    Matcher copy = PUBLIC_KEY_FIELD.matcher(HexFormat.of().formatHex(key.getEncoded()));
    return copy.find() && !HexFormat.of().formatHex(expected.getEncoded()).endsWith(copy.group(1));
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
    return issue(name, newKeys(), hosts, now, validity);
  }

  /** Issues a certificate for an existing key. */
  public Identity issue(
      String name, KeyPair keys, Collection<String> hosts, Instant now, Duration validity) {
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
