package io.milena.network.sasl;

import org.apache.kafka.common.security.scram.ScramCredential;
import org.jspecify.annotations.Nullable;

/** An in-memory view of the cluster's user credentials. Implementations are thread-safe. */
public interface Credentials {

  /** The credentials of a cluster without users. */
  Credentials NONE =
      new Credentials() {
        @Override
        public @Nullable ScramCredential credential(String mechanism, String user) {
          return null;
        }

        @Override
        public @Nullable Token token(String id) {
          return null;
        }
      };

  /**
   * Returns a user's SCRAM credential, or null if there is none.
   *
   * @param mechanism {@code SCRAM-SHA-256} or {@code SCRAM-SHA-512}
   */
  @Nullable ScramCredential credential(String mechanism, String user);

  /** Returns the currently valid delegation token with this ID, or null. */
  @Nullable Token token(String id);

  /**
   * A delegation token (KIP-48).
   *
   * @param owner the name of the user that the token's bearer authenticates as
   * @param hmac the token's Base64-encoded secret, which serves as the password for its ID
   * @param expiresMs the expiry time, in milliseconds since the epoch
   */
  record Token(String owner, String hmac, long expiresMs) {

    /** Omits the secret, because the result may be logged. */
    @Override
    public String toString() {
      return "Token[owner=" + owner + "]";
    }
  }
}
