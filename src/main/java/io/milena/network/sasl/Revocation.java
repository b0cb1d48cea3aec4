package io.milena.network.sasl;

import java.util.Arrays;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

/** Detects that the credential of a session has been changed or deleted. Thread-safe. */
@FunctionalInterface
public interface Revocation {

  /** For a credential that the cluster does not store, such as a Kerberos ticket. */
  Revocation NEVER = () -> false;

  /** Returns whether the session must end. It reads only memory. */
  boolean isRevoked();

  /**
   * Watches the passwords of a user, or a delegation token. The call must precede the verification
   * of the client's secret, so that a change during the authentication is detected too.
   *
   * @param name the name of the user, or the ID of the token
   */
  static Revocation of(Credentials credentials, String name) {
    byte[] sha256 = storedKey(credentials, ScramMechanism.SCRAM_SHA_256, name);
    byte[] sha512 = storedKey(credentials, ScramMechanism.SCRAM_SHA_512, name);
    boolean isToken = credentials.token(name) != null;
    return () ->
        !Arrays.equals(sha256, storedKey(credentials, ScramMechanism.SCRAM_SHA_256, name))
            || !Arrays.equals(sha512, storedKey(credentials, ScramMechanism.SCRAM_SHA_512, name))
            || isToken != (credentials.token(name) != null);
  }

  private static byte @Nullable [] storedKey(
      Credentials credentials, ScramMechanism mechanism, String user) {
    ScramCredential credential = credentials.credential(mechanism.mechanismName(), user);
    return credential == null ? null : credential.storedKey();
  }
}
