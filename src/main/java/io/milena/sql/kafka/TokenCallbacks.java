package io.milena.sql.kafka;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.apache.kafka.common.security.scram.ScramExtensionsCallback;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a delegation token to the SCRAM exchanges of one Kafka client. An exchange requests the
 * secret one round trip after the ID, and nothing identifies its connection. A new token is
 * therefore adopted only between exchanges. This class is thread-safe.
 */
public final class TokenCallbacks {

  /** An exchange that takes longer is assumed to have lost its connection. */
  private static final Duration EXCHANGE_TIMEOUT = Duration.ofSeconds(5);

  private final Supplier<Credentials.Token> latest;
  private Credentials.@Nullable Token token;
  private long adoptedNanos;
  private int openExchanges;

  /** Creates the callbacks for a token that may be replaced at any time. */
  public TokenCallbacks(Supplier<Credentials.Token> latest) {
    this.latest = latest;
  }

  /** Fills in the callbacks of a SCRAM client. */
  public synchronized void handle(Callback... callbacks) throws UnsupportedCallbackException {
    for (Callback callback : callbacks) {
      switch (callback) {
        case NameCallback name -> name.setName(beginExchange().id());
        case PasswordCallback password -> {
          openExchanges = Math.max(0, openExchanges - 1);
          password.setPassword(requireNonNull(token).hmac().toCharArray());
        }
        case ScramExtensionsCallback extensions ->
            extensions.extensions(Map.of(ScramLoginModule.TOKEN_AUTH_CONFIG, "true"));
        default -> throw new UnsupportedCallbackException(callback);
      }
    }
  }

  private Credentials.Token beginExchange() {
    if (openExchanges == 0 || System.nanoTime() - adoptedNanos > EXCHANGE_TIMEOUT.toNanos()) {
      token = latest.get();
      adoptedNanos = System.nanoTime();
      openExchanges = 0;
    }
    openExchanges++;
    return requireNonNull(token);
  }
}
