package io.milena.network.sasl;

import java.io.IOException;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.jspecify.annotations.Nullable;

/**
 * The source of credentials for one SASL mechanism. Calls may take milliseconds. Implementations
 * are thread-safe.
 */
interface Users {

  /**
   * Handles a callback from the mechanism's SASL server.
   *
   * @param user the user name that the client claims, or null if the mechanism has none
   * @return the problem with the client's credentials and its remedy, as a clause for the log that
   *     contains no secrets; or null if there is none or only the SASL server can detect it
   */
  @Nullable String handleCallback(@Nullable String user, Callback callback)
      throws IOException, UnsupportedCallbackException;

  /**
   * Handles the callbacks of one step of an exchange; returns the same as {@link #handleCallback}.
   */
  default @Nullable String handleCallbacks(@Nullable String user, Callback... callbacks)
      throws IOException, UnsupportedCallbackException {
    String reason = null;
    for (Callback callback : callbacks) {
      String wrong = callback instanceof NameCallback ? null : handleCallback(user, callback);
      reason = wrong == null ? reason : wrong;
    }
    return reason;
  }
}
