package io.milena.wire.login;

import java.io.IOException;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.jspecify.annotations.Nullable;

/** Those who may log in by a mechanism. May take milliseconds to answer. Thread-safe. */
interface Users {

  /**
   * Answers what the mechanism's SASL server asks.
   *
   * @param user whom the client says it is; null where the mechanism names nobody
   * @return what is wrong with the client's claim and how to mend it, one clause for the log and
   *     without a secret; null for nothing, or where only the SASL server finds out
   */
  @Nullable String answer(@Nullable String user, Callback callback)
      throws IOException, UnsupportedCallbackException;

  /** Handles the callbacks of one step of an exchange; returns the same as {@link #answer}. */
  default @Nullable String answerAll(@Nullable String user, Callback... callbacks)
      throws IOException, UnsupportedCallbackException {
    String reason = null;
    for (Callback callback : callbacks) {
      String wrong = callback instanceof NameCallback ? null : answer(user, callback);
      reason = wrong == null ? reason : wrong;
    }
    return reason;
  }
}
