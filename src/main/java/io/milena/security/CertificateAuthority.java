package io.milena.security;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Security;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/**
 * Issues X.509 certificates (RFC 5280) with keys on the elliptic curve P-256. The JDK can parse and
 * verify certificates, but has no public API to create them.
 *
 * @param certificate the CA certificate, which clients add to their trust store
 * @param key the signing key
 */
public record CertificateAuthority(X509Certificate certificate, PrivateKey key) {

  /** Certificates are backdated by this much, to tolerate clock skew between machines. */
  private static final Duration CLOCK_SKEW = Duration.ofDays(1);

  private static final int SERIAL_BITS = 127;
  private static final int KEY_ID_BYTES = 20;

  private static final byte[] ECDSA_WITH_SHA256 =
      Der.value(Der.SEQUENCE, Der.identifier(1, 2, 840, 10045, 4, 3, 2));
  private static final byte[] TRUE = Der.value(Der.BOOLEAN, new byte[] {-1});

  /** The first byte of a bit string is the number of unused bits in its last byte. */
  private static final byte[] MAY_SIGN_CERTIFICATES =
      Der.value(Der.BIT_STRING, new byte[] {1, 0b0000_0110});

  private static final byte[] MAY_SIGN = Der.value(Der.BIT_STRING, new byte[] {7, (byte) 0x80});

  private static final byte[] IS_AUTHORITY = Der.value(Der.SEQUENCE, TRUE);

  private static final byte[] FOR_SERVERS_AND_CLIENTS =
      Der.value(
          Der.SEQUENCE,
          Der.identifier(1, 3, 6, 1, 5, 5, 7, 3, 1),
          Der.identifier(1, 3, 6, 1, 5, 5, 7, 3, 2));

  private static final int SUBJECT_KEY_ID = 14;
  private static final int KEY_USAGE = 15;
  private static final int SUBJECT_NAMES = 17;
  private static final int BASIC_CONSTRAINTS = 19;
  private static final int AUTHORITY_KEY_ID = 35;
  private static final int EXTENDED_KEY_USAGE = 37;

  /** The first context-specific tag. */
  private static final int TAG_0 = 0x80;

  private static final int DNS_NAME = TAG_0 + 2;
  private static final int IP_ADDRESS = TAG_0 + 7;
  private static final int CONSTRUCTED = 0x20;

  /**
   * A private key with its certificate chain.
   *
   * @param chain the certificate of the key, followed by the CA certificate
   */
  public record Identity(PrivateKey key, List<X509Certificate> chain) {}

  /** Creates a CA with a self-signed certificate. */
  public static CertificateAuthority create(String name, Instant now, Duration life) {
    return ofKeys(new X500Principal("CN=" + name), newKeys(), now, life);
  }

  /**
   * Returns the same CA with a new validity period. Both the old and the new CA certificate
   * validate everything that it has issued or will issue.
   */
  public CertificateAuthority renewed(Instant now, Duration life) {
    return ofKeys(
        certificate.getSubjectX500Principal(),
        new KeyPair(certificate.getPublicKey(), key),
        now,
        life);
  }

  private static CertificateAuthority ofKeys(
      X500Principal name, KeyPair keys, Instant now, Duration life) {
    byte[] extensions =
        Der.value(
            Der.SEQUENCE,
            extension(BASIC_CONSTRAINTS, true, IS_AUTHORITY),
            extension(KEY_USAGE, true, MAY_SIGN_CERTIFICATES),
            extension(SUBJECT_KEY_ID, false, Der.value(Der.OCTET_STRING, id(keys.getPublic()))));
    return new CertificateAuthority(
        sign(name, keys.getPrivate(), name, keys.getPublic(), now, life, extensions),
        keys.getPrivate());
  }

  /**
   * Generates a key and issues a certificate for it that is valid for server and client
   * authentication.
   *
   * @param name the common name, which is only informational
   * @param hosts the host names and IP addresses for hostname verification (subject alternative
   *     names)
   */
  public Identity issue(String name, Collection<String> hosts, Instant now, Duration life) {
    KeyPair keys = newKeys();
    byte[] names =
        Der.value(
            Der.SEQUENCE, hosts.stream().map(CertificateAuthority::host).toArray(byte[][]::new));
    byte[] extensions =
        Der.value(
            Der.SEQUENCE,
            extension(KEY_USAGE, true, MAY_SIGN),
            extension(EXTENDED_KEY_USAGE, false, FOR_SERVERS_AND_CLIENTS),
            extension(SUBJECT_NAMES, false, names),
            extension(SUBJECT_KEY_ID, false, Der.value(Der.OCTET_STRING, id(keys.getPublic()))),
            extension(
                AUTHORITY_KEY_ID,
                false,
                Der.value(Der.SEQUENCE, Der.value(TAG_0, id(certificate.getPublicKey())))));
    X509Certificate issued =
        sign(
            certificate.getSubjectX500Principal(),
            key,
            new X500Principal("CN=" + name),
            keys.getPublic(),
            now,
            life,
            extensions);
    return new Identity(keys.getPrivate(), List.of(issued, certificate));
  }

  /**
   * Prefers BoringSSL, because the JDK precomputes tables before it generates its first key, which
   * takes a tenth of a node's startup time.
   */
  private static Provider provider() {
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

  private static X509Certificate sign(
      X500Principal issuer,
      PrivateKey issuersKey,
      X500Principal subject,
      PublicKey subjectsKey,
      Instant now,
      Duration life,
      byte[] extensions) {
    byte[] toSign =
        Der.value(
            Der.SEQUENCE,
            Der.value(TAG_0 + CONSTRUCTED, Der.integer(BigInteger.TWO)), // X.509 version 3
            Der.integer(new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(0)),
            ECDSA_WITH_SHA256,
            issuer.getEncoded(),
            Der.value(Der.SEQUENCE, Der.time(now.minus(CLOCK_SKEW)), Der.time(now.plus(life))),
            subject.getEncoded(),
            subjectsKey.getEncoded(),
            Der.value(TAG_0 + CONSTRUCTED + 3, extensions));
    try {
      Signature signature = Signature.getInstance("SHA256withECDSA", provider());
      signature.initSign(issuersKey);
      signature.update(toSign);
      byte[] signed =
          Der.value(
              Der.SEQUENCE,
              toSign,
              ECDSA_WITH_SHA256,
              Der.value(Der.BIT_STRING, new byte[1], signature.sign()));
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(signed));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * @param number the last arc of the object identifier, after 2.5.29
   * @param isCritical whether a verifier that does not recognize the extension must reject the
   *     certificate
   */
  private static byte[] extension(int number, boolean isCritical, byte[] value) {
    return Der.value(
        Der.SEQUENCE,
        Der.identifier(2, 5, 29, number),
        isCritical ? TRUE : new byte[0],
        Der.value(Der.OCTET_STRING, value));
  }

  /**
   * Returns the key identifier that verifiers use to find the issuer's key (RFC 7093, method 4).
   */
  private static byte[] id(PublicKey key) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(key.getEncoded());
      return Arrays.copyOf(hash, KEY_ID_BYTES);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static byte[] host(String host) {
    boolean isAddress = host.contains(":") || host.matches("[0-9]+(\\.[0-9]+){3}");
    return isAddress
        ? Der.value(IP_ADDRESS, InetAddress.ofLiteral(host).getAddress())
        : Der.value(DNS_NAME, host.getBytes(StandardCharsets.US_ASCII));
  }
}
