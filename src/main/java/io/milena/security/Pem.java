package io.milena.security;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Encodes and decodes keys and certificates in PEM format (RFC 7468). */
public final class Pem {

  private static final int LINE_CHARACTERS = 64;

  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z ]+)-----([^-]*)-----END \\1-----");

  private Pem() {}

  public static String of(PrivateKey key) {
    return block("PRIVATE KEY", key.getEncoded());
  }

  /** Returns the concatenated PEM blocks of the certificates. */
  public static String of(List<X509Certificate> certificates) {
    StringBuilder text = new StringBuilder();
    try {
      for (X509Certificate each : certificates) {
        text.append(block("CERTIFICATE", each.getEncoded()));
      }
    } catch (CertificateException impossible) {
      throw new IllegalStateException("Cannot encode a parsed certificate", impossible);
    }
    return text.toString();
  }

  /**
   * Returns the certificates in a text, in order. Other content is ignored.
   *
   * @throws GeneralSecurityException if a certificate is malformed
   */
  public static List<X509Certificate> certificates(String text) throws GeneralSecurityException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509Certificate> found = new ArrayList<>();
    for (byte[] each : blocks("CERTIFICATE", text)) {
      found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(each)));
    }
    return found;
  }

  /**
   * Parses the private key of a {@link CertificateAuthority}.
   *
   * @throws GeneralSecurityException if the key is missing or malformed
   */
  public static PrivateKey key(String text) throws GeneralSecurityException {
    List<byte[]> found = blocks("PRIVATE KEY", text);
    if (found.isEmpty()) {
      throw new GeneralSecurityException("it contains no PRIVATE KEY block");
    }
    return KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(found.getFirst()));
  }

  /**
   * Parses an unencrypted RSA or EC key in PKCS #8, PKCS #1 or SEC 1 format.
   *
   * @throws GeneralSecurityException if the key is missing or malformed, or has another type
   */
  public static PrivateKey anyKey(String text) throws GeneralSecurityException {
    for (String type : List.of("RSA", "EC")) {
      for (byte[] key : blocks(type + " PRIVATE KEY", text)) {
        return KeyFactory.getInstance(type)
            .generatePrivate(new PKCS8EncodedKeySpec(CertificateSigner.toPkcs8(type, key)));
      }
    }
    for (byte[] key : blocks("PRIVATE KEY", text)) {
      try {
        return KeyFactory.getInstance("RSA").generatePrivate(new PKCS8EncodedKeySpec(key));
      } catch (InvalidKeySpecException _) {
        try {
          return key(text);
        } catch (InvalidKeySpecException neither) {
          throw new GeneralSecurityException("it is neither an RSA nor an ECDSA key", neither);
        }
      }
    }
    throw new GeneralSecurityException("it contains no unencrypted private key in PEM format");
  }

  private static String block(String description, byte[] bytes) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(
            description,
            Base64.getMimeEncoder(LINE_CHARACTERS, new byte[] {'\n'}).encodeToString(bytes),
            description);
  }

  private static List<byte[]> blocks(String description, String text)
      throws GeneralSecurityException {
    List<byte[]> found = new ArrayList<>();
    Matcher matcher = BLOCK.matcher(text);
    while (matcher.find()) {
      if (matcher.group(1).equals(description)) {
        try {
          found.add(Base64.getMimeDecoder().decode(matcher.group(2)));
        } catch (IllegalArgumentException malformed) {
          throw new GeneralSecurityException(
              "a " + description + " block is not valid Base64", malformed);
        }
      }
    }
    return found;
  }
}
