package io.milena.common.files;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads PEM (RFC 7468). The JDK's decoder is still a preview, and a starting node must not load
 * Bouncy Castle's.
 */
public final class PemFile {

  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z ]+)-----([^-]*+)(-----END \\1-----)?");

  private PemFile() {}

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
   * Reads the certificates in a file, of which there is at least one.
   *
   * @throws IOException also if the content is invalid, with the file's name and the remedy
   */
  public static List<X509Certificate> certificates(Path file) throws IOException {
    String text = read(file, "x509");
    try {
      List<X509Certificate> found = certificates(text);
      if (found.isEmpty()) {
        throw new IOException(
            file
                + " contains no certificate in PEM format"
                + (text.contains("BEGIN PKCS7")
                    ? ": convert it with 'openssl pkcs7 -print_certs -in FILE'"
                    : ", which begins with -----BEGIN CERTIFICATE-----"));
      }
      return found;
    } catch (GeneralSecurityException invalid) {
      throw new IOException(file + " is corrupt: " + invalid.getMessage(), invalid);
    }
  }

  /**
   * Returns the text of a file.
   *
   * @param converter the command of OpenSSL that converts the expected content from DER
   */
  public static String read(Path file, String converter) throws IOException {
    try {
      return TextFile.read(file);
    } catch (TextFile.NotTextException binary) {
      throw new IOException(
          "%s is not PEM text in UTF-8: convert DER with 'openssl %s -inform DER -in FILE', and PKCS #12 with 'openssl pkcs12 -noenc -in FILE'"
              .formatted(file, converter),
          binary);
    }
  }

  /**
   * Returns the decoded blocks that have a label, such as {@code PRIVATE KEY}.
   *
   * @throws GeneralSecurityException if one of them is malformed
   */
  public static List<byte[]> blocks(String label, String text) throws GeneralSecurityException {
    List<byte[]> found = new ArrayList<>();
    Matcher matcher = BLOCK.matcher(text);
    while (matcher.find()) {
      if (matcher.group(1).equals(label)) {
        if (matcher.group(3) == null) {
          throw new GeneralSecurityException("a " + label + " block is incomplete");
        }
        try {
          found.add(Base64.getMimeDecoder().decode(matcher.group(2)));
        } catch (IllegalArgumentException malformed) {
          throw new GeneralSecurityException(
              "a " + label + " block is not valid Base64", malformed);
        }
      }
    }
    return found;
  }
}
