package io.milena.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The key from which the HMACs of delegation tokens are derived ({@code
 * delegation.token.secret.key}).
 */
public final class TokenSecret {

  private static final String ALGORITHM = "HmacSHA512";

  private final Supplier<String> key;

  /**
   * @param key the key, or an empty string if delegation tokens are disabled
   */
  public TokenSecret(String key) {
    this(() -> key);
  }

  /** Creates a secret whose key can change, which invalidates the earlier tokens. */
  public TokenSecret(Supplier<String> key) {
    this.key = key;
  }

  /** Returns whether delegation tokens are enabled. */
  public boolean isEnabled() {
    return !key.get().isEmpty();
  }

  /**
   * Returns the HMAC of a token, which its bearers use as their password. It is computed as in
   * Kafka.
   */
  public byte[] hmac(String tokenId) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key.get().getBytes(UTF_8), ALGORITHM));
      return mac.doFinal(tokenId.getBytes(UTF_8));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
