package io.milena.network.sasl;

import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/** The result of evaluating a client's SASL token. */
sealed interface Outcome {

  /** The mechanism sends a challenge and needs another token. */
  @SuppressWarnings("ArrayRecordComponent") // Passed on, never compared.
  record Challenge(byte[] token) implements Outcome {}

  /**
   * The client is authenticated.
   *
   * @param expiresMs when its credential expires, in milliseconds since the epoch, or null if it
   *     never does
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Accepted(
      byte[] token, KafkaPrincipal principal, @Nullable Long expiresMs, Revocation revocation)
      implements Outcome {}

  /**
   * Authentication failed.
   *
   * @param message the error message for the client, or null for the generic one
   * @param reason the log message, which names the user, the problem and the remedy
   */
  record Rejected(@Nullable String message, String reason) implements Outcome {}
}
