package io.milena.security;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.regex.Pattern;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A single-use token with which a new node joins a secured cluster. The cluster stores it as a
 * delegation token of {@link #OWNER}. It cannot be used for client authentication, and is consumed
 * when a node presents it.
 *
 * @param id the ID of the delegation token
 * @param secret the HMAC of the delegation token, in Base64
 * @param fingerprint the fingerprint of the CA that the node must find at the cluster's listeners,
 *     so that it cannot be redirected to another cluster
 */
public record JoinToken(String id, String secret, String fingerprint) {

  /** The owner of the delegation tokens that serve as join tokens. */
  public static final KafkaPrincipal OWNER = new KafkaPrincipal("Node", "joining");

  /** The token ID in the request of a node that has the cluster's CA instead of a token. */
  public static final String AUTHORITY_ID = "";

  /** Separates the parts of a token. No part contains it. */
  private static final String SEPARATOR = ".";

  /**
   * Parses the result of {@link #text}.
   *
   * @throws IllegalArgumentException if the text is not a join token
   */
  public static JoinToken parse(String text) {
    String[] parts = text.strip().split(Pattern.quote(SEPARATOR), -1);
    if (parts.length != 3) {
      throw new IllegalArgumentException(
          "it has %d parts instead of 3: copy the whole token that 'bin/milena token' printed"
              .formatted(parts.length));
    }
    return new JoinToken(parts[0], parts[1], parts[2]);
  }

  /** Returns the secret part of the token with the given HMAC. */
  public static String secretOf(byte[] hmac) {
    return encoded(hmac);
  }

  /** Returns whether a presented secret matches the HMAC of a delegation token. */
  public static boolean isProvedBy(String shown, byte[] hmac) {
    return MessageDigest.isEqual(
        shown.getBytes(StandardCharsets.UTF_8), encoded(hmac).getBytes(StandardCharsets.UTF_8));
  }

  private static String encoded(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** Returns the SHA-256 fingerprint of a certificate, in Base64. */
  public static String fingerprint(X509Certificate certificate) {
    try {
      return encoded(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns the token in the form that an operator copies to the new node. */
  public String text() {
    return String.join(SEPARATOR, id, secret, fingerprint);
  }

  @Override
  public String toString() {
    return "(a token to join)";
  }
}
