package io.milena.security;

import io.milena.common.files.PemFile;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;

/** Encodes keys and certificates in PEM format, and decodes the keys that {@link PemFile} finds. */
public final class Pem {

  private static final int LINE_CHARACTERS = 64;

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
   * Parses the private key of a {@link CertificateAuthority}.
   *
   * @throws GeneralSecurityException if the key is missing or malformed
   */
  public static PrivateKey key(String text) throws GeneralSecurityException {
    List<byte[]> found = PemFile.blocks("PRIVATE KEY", text);
    if (found.isEmpty()) {
      throw new GeneralSecurityException("it contains no PRIVATE KEY block");
    }
    return KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(found.getFirst()));
  }

  /**
   * Reads a key as {@link #anyKey(String)} does.
   *
   * @throws IOException also if the content is invalid, with the file's name and the remedy
   */
  public static PrivateKey anyKey(Path file) throws IOException {
    try {
      return anyKey(PemFile.read(file, "pkey"));
    } catch (GeneralSecurityException invalid) {
      throw new IOException(file + " is invalid: " + invalid.getMessage(), invalid);
    }
  }

  /**
   * Parses an unencrypted RSA or EC key in PKCS #8, PKCS #1 or SEC 1 format.
   *
   * @throws GeneralSecurityException if the key is missing or malformed, or has another type
   */
  public static PrivateKey anyKey(String text) throws GeneralSecurityException {
    if (text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED")) {
      throw new GeneralSecurityException(
          "its key is encrypted. Decrypt it with 'openssl pkey -in FILE'");
    }
    for (String type : List.of("RSA", "EC")) {
      for (byte[] key : PemFile.blocks(type + " PRIVATE KEY", text)) {
        return KeyFactory.getInstance(type)
            .generatePrivate(new PKCS8EncodedKeySpec(CertificateSigner.toPkcs8(type, key)));
      }
    }
    for (byte[] key : PemFile.blocks("PRIVATE KEY", text)) {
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
}
