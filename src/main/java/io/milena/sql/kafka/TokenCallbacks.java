package io.milena.sql.kafka;

import java.security.Provider;
import java.security.Security;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslClientFactory;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.scram.ScramExtensionsCallback;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a delegation token, which may be replaced at any time, to the SCRAM exchanges of one
 * Kafka client. This class is thread-safe.
 *
 * <p>An exchange requests the secret one round trip after the ID, and a callback does not identify
 * its connection. A SASL provider therefore gives each exchange its own handler with one token.
 * Providers are global, so the provider serves only this class and is removed with its last client.
 */
public abstract class TokenCallbacks implements AuthenticateCallbackHandler {
  private static final Provider PROVIDER = new ExchangeProvider();
  private static final Set<TokenCallbacks> OPEN = new HashSet<>();

  private volatile Map<String, ?> options = Map.of();

  /** Returns the current token for the JAAS options of the client. */
  protected abstract Credentials.Token latest(Map<String, ?> jaasOptions);

  @Override
  public final void configure(
      Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {
    options = jaas.getFirst().getOptions();
    synchronized (OPEN) {
      OPEN.add(this);
      var _ = Security.insertProviderAt(PROVIDER, 1); // This has no effect if it is installed.
    }
  }

  @Override
  public final void handle(Callback[] callbacks) throws UnsupportedCallbackException {
    throw new UnsupportedCallbackException(
        callbacks[0], "Another SCRAM provider precedes Milena's. Remove it from this JVM.");
  }

  @Override
  public final void close() {
    synchronized (OPEN) {
      if (OPEN.remove(this) && OPEN.isEmpty()) {
        Security.removeProvider(PROVIDER.getName());
      }
    }
  }

  /** The callbacks of one authentication. */
  private final class Exchange implements CallbackHandler {
    private Credentials.@Nullable Token token;

    @Override
    public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
      if (token == null) {
        token = latest(options);
      }
      for (Callback callback : callbacks) {
        switch (callback) {
          case NameCallback name -> name.setName(token.id());
          case PasswordCallback password -> password.setPassword(token.hmac().toCharArray());
          case ScramExtensionsCallback extensions ->
              extensions.extensions(Map.of(ScramLoginModule.TOKEN_AUTH_CONFIG, "true"));
          default -> throw new UnsupportedCallbackException(callback);
        }
      }
    }
  }

  private static final class ExchangeProvider extends Provider {
    ExchangeProvider() {
      super("Milena SQL " + UUID.randomUUID(), "1", "SCRAM with tokens that are rotated");
      for (String mechanism : ScramMechanism.mechanismNames()) {
        putService(
            new Service(this, "SaslClientFactory", mechanism, Factory.class.getName(), null, null) {
              @Override
              public Object newInstance(@Nullable Object parameter) {
                return new Factory(new ScramSaslClient.ScramSaslClientFactory());
              }
            });
      }
    }
  }

  private record Factory(SaslClientFactory scram) implements SaslClientFactory {
    @Override
    public @Nullable SaslClient createSaslClient(
        String[] mechanisms,
        String authorizationId,
        String protocol,
        String server,
        Map<String, ?> properties,
        CallbackHandler handler)
        throws SaslException {
      return handler instanceof TokenCallbacks client
          ? scram.createSaslClient(
              mechanisms, authorizationId, protocol, server, properties, client.new Exchange())
          : null;
    }

    @Override
    public String[] getMechanismNames(Map<String, ?> properties) {
      return scram.getMechanismNames(properties);
    }
  }
}
