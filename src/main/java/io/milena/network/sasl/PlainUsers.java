package io.milena.network.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

/**
 * Checks PLAIN passwords against the users in {@code sasl.jaas.config} and, optionally, against
 * SCRAM credentials.
 *
 * <p>A SCRAM check is deliberately slow and takes milliseconds. An HMAC of each verified password
 * is therefore cached, under a key that exists only in this process.
 */
final class PlainUsers implements Users {

  /** Longer passwords are rejected, because SCRAM hashes a password at least 4096 times. */
  private static final int PASSWORD_CHARACTERS_MAX = 1_024;

  /** The maximum number of users with a cached password. The oldest entry is evicted first. */
  private static final int REMEMBERED_MAX = 10_000;

  private static final String HMAC = "HmacSHA256";

  private final Map<String, String> passwords;
  private final Map<ScramMechanism, Users> scramUsers;
  private final SecretKeySpec key;
  private final Map<String, Remembered> remembered =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Remembered> eldest) {
          return size() > REMEMBERED_MAX;
        }
      };

  /**
   * A verified password.
   *
   * @param storedKey the stored key of the credential that it matched, which detects a password
   *     change
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Remembered(byte[] storedKey, byte[] hmac) {}

  /**
   * Creates a checker.
   *
   * @param passwords the passwords from {@code sasl.jaas.config}, by user
   * @param scramUsers the SCRAM users that are also accepted, by mechanism
   */
  PlainUsers(Map<String, String> passwords, Map<ScramMechanism, Users> scramUsers) {
    this.passwords = Map.copyOf(passwords);
    this.scramUsers = Map.copyOf(scramUsers);
    byte[] random = new byte[32];
    new SecureRandom().nextBytes(random);
    this.key = new SecretKeySpec(random, HMAC);
  }

  @Override
  public @Nullable String handleCallback(@Nullable String user, Callback callback)
      throws IOException, UnsupportedCallbackException {
    if (!(callback instanceof PlainAuthenticateCallback claim) || user == null) {
      throw new UnsupportedCallbackException(callback);
    }
    String password = new String(claim.password());
    String configured = passwords.get(user);
    if (configured != null) {
      claim.authenticated(
          MessageDigest.isEqual(configured.getBytes(UTF_8), password.getBytes(UTF_8)));
    } else if (scramUsers.isEmpty()) {
      return "unknown user: add user_NAME=\"PASSWORD\" to the listener's PLAIN"
          + " sasl.jaas.config";
    } else {
      boolean isKnown = false;
      for (Map.Entry<ScramMechanism, Users> users : scramUsers.entrySet()) {
        ScramMechanism mechanism = users.getKey();
        ScramCredentialCallback lookup = new ScramCredentialCallback();
        var _ = users.getValue().handleCallback(user, lookup);
        ScramCredential credential = lookup.scramCredential();
        if (credential != null && !claim.authenticated()) {
          isKnown = true;
          claim.authenticated(verifyPassword(mechanism, credential, user, password));
        }
      }
      if (!isKnown) {
        return ScramUsers.missing(ScramMechanism.SCRAM_SHA_256.mechanismName());
      }
    }
    return claim.authenticated() ? null : SaslExchange.WRONG_PASSWORD;
  }

  private boolean verifyPassword(
      ScramMechanism mechanism, ScramCredential credential, String user, String password) {
    if (password.length() > PASSWORD_CHARACTERS_MAX) {
      return false;
    }
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(key);
      byte[] hmac = mac.doFinal(password.getBytes(UTF_8));
      Remembered known;
      synchronized (remembered) {
        known = remembered.get(user);
      }
      if (known != null
          && MessageDigest.isEqual(known.storedKey(), credential.storedKey())
          && MessageDigest.isEqual(known.hmac(), hmac)) {
        return true;
      }
      ScramFormatter scram = new ScramFormatter(mechanism);
      byte[] salted = scram.saltedPassword(password, credential.salt(), credential.iterations());
      byte[] storedKey = scram.storedKey(scram.clientKey(salted));
      if (!MessageDigest.isEqual(storedKey, credential.storedKey())) {
        return false;
      }
      synchronized (remembered) {
        remembered.put(user, new Remembered(storedKey, hmac));
      }
      return true;
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
