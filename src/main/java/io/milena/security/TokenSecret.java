package io.milena.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The key from which the HMACs of delegation tokens are derived ({@code
 * delegation.token.secret.key}).
 */
public final class TokenSecret {

  private static final String ALGORITHM = "HmacSHA512";

  private final byte[] key;

  /**
   * @param key the key, or an empty string if delegation tokens are disabled
   */
  public TokenSecret(String key) {
    this.key = key.getBytes(UTF_8);
  }

  /** Returns whether delegation tokens are enabled. */
  public boolean isEnabled() {
    return key.length > 0;
  }

  /**
   * Returns the HMAC of a token, which its bearers use as their password. It is computed as in
   * Kafka.
   */
  public byte[] hmac(String tokenId) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key, ALGORITHM));
      return mac.doFinal(tokenId.getBytes(UTF_8));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
