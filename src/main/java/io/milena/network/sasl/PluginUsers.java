package io.milena.network.sasl;

import io.milena.security.ServerPlugins;
import java.io.IOException;
import java.util.stream.Stream;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates with a custom {@code sasl.server.callback.handler.class} (KIP-86). Calls are
 * serialized, because Kafka never shares a handler between threads.
 */
record PluginUsers(AuthenticateCallbackHandler handler, ServerPlugins plugins) implements Users {

  @Override
  public @Nullable String handleCallback(@Nullable String user, Callback callback)
      throws IOException, UnsupportedCallbackException {
    return handleCallbacks(user, new NameCallback("username", user), callback);
  }

  @Override
  public synchronized @Nullable String handleCallbacks(@Nullable String user, Callback... callbacks)
      throws IOException, UnsupportedCallbackException {
    try {
      return plugins.call(() -> {
        handler.handle(callbacks);
        return reason(callbacks);
      });
    } catch (KafkaException failure) {
      // The OAUTHBEARER server relies on this to detect handlers that ignore extensions.
      if (failure.getCause() instanceof UnsupportedCallbackException unsupported) {
        throw unsupported;
      }
      if (failure instanceof AuthenticationException) {
        throw failure;
      }
      throw new IOException(
          "callback handler %s failed: %s"
              .formatted(handler.getClass().getName(), failure.getMessage()),
          failure);
    }
  }

  private @Nullable String reason(Callback[] callbacks) {
    return Stream.of(callbacks)
            .anyMatch(
                each -> each instanceof PlainAuthenticateCallback claim && !claim.authenticated())
        ? "callback handler %s rejected the credentials".formatted(handler.getClass().getName())
        : null;
  }
}
