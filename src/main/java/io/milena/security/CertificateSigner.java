package io.milena.security;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x9.ECNamedCurveTable;
import org.bouncycastle.asn1.x9.X9ECParameters;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Builds and signs the certificates of a {@link CertificateAuthority} with Bouncy Castle.
 *
 * <p>No other class refers to Bouncy Castle, so a node that starts with valid certificates does not
 * load it. The library only encodes certificates and is not registered as a JCA provider.
 */
final class CertificateSigner {

  /** Certificates are backdated by this much, to tolerate clock skew between machines. */
  private static final Duration CLOCK_SKEW = Duration.ofDays(1);

  private static final int SERIAL_BITS = 127;
  private static final int KEY_ID_BYTES = 20;

  private CertificateSigner() {}

  /** Returns the P-256 keys that a seed determines. The JDK cannot compute a public key. */
  static KeyPair keysOf(byte[] seed) {
    X9ECParameters curve = ECNamedCurveTable.getByName("secp256r1");
    BigInteger secret =
        new BigInteger(1, seed).mod(curve.getN().subtract(BigInteger.ONE)).add(BigInteger.ONE);
    var point = curve.getG().multiply(secret).normalize();
    try {
      AlgorithmParameters named = AlgorithmParameters.getInstance("EC");
      named.init(new ECGenParameterSpec("secp256r1"));
      ECParameterSpec parameters = named.getParameterSpec(ECParameterSpec.class);
      KeyFactory factory = KeyFactory.getInstance("EC");
      return new KeyPair(
          factory.generatePublic(
              new ECPublicKeySpec(
                  new ECPoint(
                      point.getAffineXCoord().toBigInteger(),
                      point.getAffineYCoord().toBigInteger()),
                  parameters)),
          factory.generatePrivate(new ECPrivateKeySpec(secret, parameters)));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("Every JDK must support P-256", impossible);
    }
  }

  /** Converts an RSA key from PKCS #1, or an EC key from SEC 1. The JDK reads only PKCS #8. */
  static byte[] toPkcs8(String type, byte[] key) throws GeneralSecurityException {
    try {
      ASN1Primitive parsed = ASN1Primitive.fromByteArray(key);
      AlgorithmIdentifier algorithm =
          type.equals("RSA")
              ? new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE)
              : new AlgorithmIdentifier(
                  X9ObjectIdentifiers.id_ecPublicKey,
                  ECPrivateKey.getInstance(parsed).getParametersObject());
      return new PrivateKeyInfo(algorithm, parsed).getEncoded();
    } catch (IOException | RuntimeException malformed) {
      throw new GeneralSecurityException("its %s key is malformed".formatted(type), malformed);
    }
  }

  /** Returns a self-signed CA certificate. */
  static X509Certificate signAuthority(
      X500Principal name, KeyPair keys, Instant now, Duration validity) {
    try {
      return sign(
          builder(name, name, keys.getPublic(), now, validity)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
              .addExtension(
                  Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))
              .addExtension(
                  Extension.subjectKeyIdentifier,
                  false,
                  new SubjectKeyIdentifier(keyId(keys.getPublic()))),
          keys.getPrivate());
    } catch (IOException | GeneralSecurityException | OperatorCreationException failure) {
      throw new IllegalStateException("Cannot create the CA certificate " + name, failure);
    }
  }

  /** Returns a certificate for server and client authentication that is valid for the hosts. */
  static X509Certificate signNode(
      CertificateAuthority authority,
      X500Principal subject,
      PublicKey key,
      Collection<String> hosts,
      Instant now,
      Duration validity) {
    X509Certificate issuer = authority.certificate();
    KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    GeneralName[] names =
        hosts.stream().map(CertificateSigner::alternativeName).toArray(GeneralName[]::new);
    try {
      return sign(
          builder(issuer.getSubjectX500Principal(), subject, key, now, validity)
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
              .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names))
              .addExtension(
                  Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(keyId(key)))
              .addExtension(
                  Extension.authorityKeyIdentifier,
                  false,
                  new AuthorityKeyIdentifier(keyId(issuer.getPublicKey()))),
          authority.key());
    } catch (IOException | GeneralSecurityException | OperatorCreationException failure) {
      throw new IllegalStateException("Cannot issue a certificate for " + hosts, failure);
    }
  }

  /**
   * Passes the names as principals, which preserves their encoding. Some verifiers compare the
   * issuer name with the CA's subject name byte by byte.
   */
  private static X509v3CertificateBuilder builder(
      X500Principal issuer, X500Principal subject, PublicKey key, Instant now, Duration validity) {
    BigInteger serial = new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(0);
    return new JcaX509v3CertificateBuilder(
        issuer,
        serial,
        Date.from(now.minus(CLOCK_SKEW)),
        Date.from(now.plus(validity)),
        subject,
        key);
  }

  private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
      throws GeneralSecurityException, OperatorCreationException {
    JcaContentSignerBuilder signer =
        new JcaContentSignerBuilder("SHA256withECDSA").setProvider(CertificateAuthority.provider());
    return new JcaX509CertificateConverter().getCertificate(builder.build(signer.build(key)));
  }

  /**
   * Returns the key identifier that verifiers use to find the issuer's key (RFC 7093, method 4).
   * Existing CA certificates contain this value, so Bouncy Castle's default would not match them.
   */
  private static byte[] keyId(PublicKey key) throws GeneralSecurityException {
    byte[] hash = MessageDigest.getInstance("SHA-256").digest(key.getEncoded());
    return Arrays.copyOf(hash, KEY_ID_BYTES);
  }

  private static GeneralName alternativeName(String host) {
    boolean isAddress = host.contains(":") || host.matches("[0-9]+(\\.[0-9]+){3}");
    return isAddress
        ? new GeneralName(
            GeneralName.iPAddress, new DEROctetString(InetAddress.ofLiteral(host).getAddress()))
        : new GeneralName(GeneralName.dNSName, host);
  }
}
