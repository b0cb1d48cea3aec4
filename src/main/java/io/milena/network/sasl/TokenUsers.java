package io.milena.network.sasl;

import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidatorException;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerExtensionsValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;
import org.jspecify.annotations.Nullable;

/**
 * Validates signed tokens from an OAuth provider (KIP-768). It replaces Kafka's callback handler,
 * which logs the tokens that it rejects.
 */
record TokenUsers(JwtValidator validator) implements Users {

  private static final int REASON_CHARACTERS_MAX = 500;

  @Override
  public @Nullable String handleCallback(@Nullable String user, Callback callback)
      throws UnsupportedCallbackException {
    switch (callback) {
      case OAuthBearerValidatorCallback claim -> {
        try {
          claim.token(validator.validate(claim.tokenValue()));
        } catch (JwtValidatorException e) {
          claim.error("invalid_token", null, null);
          return reason(String.valueOf(e.getMessage()), claim.tokenValue());
        }
      }
      case OAuthBearerExtensionsValidatorCallback claim ->
          claim.inputExtensions().map().keySet().forEach(claim::valid);
      default -> throw new UnsupportedCallbackException(callback);
    }
    return null;
  }

  private static String reason(String message, String token) {
    String harmless = message.replace(token, "(the token)");
    return harmless.length() > REASON_CHARACTERS_MAX
        ? harmless.substring(0, REASON_CHARACTERS_MAX) + "..."
        : harmless;
  }
}
