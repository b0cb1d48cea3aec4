package io.milena.network.sasl;

import java.security.NoSuchAlgorithmException;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCredentialCallback;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the credentials of SCRAM users and of delegation tokens, which also authenticate with
 * SCRAM (KIP-48).
 */
record ScramUsers(ScramMechanism mechanism, Credentials credentials) implements Users {

  @Override
  public @Nullable String handleCallback(@Nullable String user, Callback callback)
      throws UnsupportedCallbackException {
    String name = String.valueOf(user);
    switch (callback) {
      case DelegationTokenCredentialCallback token -> {
        Credentials.Token known = credentials.token(name);
        if (known == null) {
          return "the delegation token does not exist or has expired: create a new one with"
              + " kafka-delegation-tokens.sh";
        }
        token.scramCredential(credential(known));
        token.tokenOwner(known.owner());
        token.tokenExpiryTimestamp(known.expiresMs());
      }
      case ScramCredentialCallback password -> {
        ScramCredential known = credentials.credential(mechanism.mechanismName(), name);
        if (known == null) {
          return missing(mechanism.mechanismName());
        }
        password.scramCredential(known);
      }
      default -> throw new UnsupportedCallbackException(callback);
    }
    return null;
  }

  static String missing(String mechanism) {
    return "no such user has a %s credential: create the user with bin/milena users create"
        .formatted(mechanism);
  }

  /**
   * Derives a token's SCRAM credential for each authentication, because nodes do not store token
   * secrets.
   */
  private ScramCredential credential(Credentials.Token token) {
    try {
      return new ScramFormatter(mechanism)
          .generateCredential(token.hmac(), mechanism.minIterations());
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
