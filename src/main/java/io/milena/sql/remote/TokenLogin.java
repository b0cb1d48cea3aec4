package io.milena.sql.remote;

import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.TokenCallbacks;
import io.milena.sql.recovery.RunDirectory;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.spi.LoginModule;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslClientFactory;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a Kafka client of a remote job with the token in the job's {@link RunDirectory}.
 * The client creates this class by its name.
 *
 * <p>Flink loads the classes of each job separately, but SASL providers are global. Kafka's {@code
 * ScramLoginModule} would register the classes of the first job for all later ones, which could
 * then not pass their token. Each handler therefore registers a provider that serves only itself.
 */
public final class TokenLogin implements AuthenticateCallbackHandler {

  private static final String DIRECTORY = "directory";

  private final String providerName = "Milena SQL " + UUID.randomUUID();
  private final TokenCallbacks token = new TokenCallbacks(this::readToken);
  private String directory = "";

  /** Returns the settings of clients that use the token of a run. */
  static Map<String, String> settings(Map<String, String> client, RunDirectory run) {
    return Credentials.withTokenHandler(
        client,
        NoLoginModule.class,
        TokenLogin.class,
        Map.of(DIRECTORY, run.path().toAbsolutePath().toString()));
  }

  @Override
  public void configure(
      Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {
    directory = String.valueOf(jaas.getFirst().getOptions().get(DIRECTORY));
    var _ =
        Security.insertProviderAt(new OwnProvider(providerName, mechanism, new Factory(this)), 1);
  }

  @Override
  public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
    token.handle(callbacks);
  }

  private Credentials.Token readToken() {
    return Objects.requireNonNull(
        new RunDirectory(Path.of(directory)).readAccess().token(),
        "There is no token in " + directory);
  }

  @Override
  public void close() {
    Security.removeProvider(providerName);
  }

  private static final class OwnProvider extends Provider {
    OwnProvider(String name, String mechanism, Factory factory) {
      super(name, "1", "SCRAM for one Kafka client of a Milena SQL job");
      putService(
          new Service(this, "SaslClientFactory", mechanism, Factory.class.getName(), null, null) {
            @Override
            public Object newInstance(@Nullable Object parameter) {
              return factory;
            }
          });
    }
  }

  private record Factory(TokenLogin owner, SaslClientFactory scram) implements SaslClientFactory {
    Factory(TokenLogin owner) {
      this(owner, new ScramSaslClient.ScramSaslClientFactory());
    }

    @Override
    public @Nullable SaslClient createSaslClient(
        String[] mechanisms,
        String authorizationId,
        String protocol,
        String server,
        Map<String, ?> properties,
        CallbackHandler handler)
        throws SaslException {
      return owner.equals(handler)
          ? scram.createSaslClient(
              mechanisms, authorizationId, protocol, server, properties, handler)
          : null;
    }

    @Override
    public String[] getMechanismNames(Map<String, ?> properties) {
      return scram.getMechanismNames(properties);
    }
  }

  /** Kafka requires a login module, although the handler supplies the credentials. */
  public static final class NoLoginModule implements LoginModule {
    @Override
    public void initialize(
        Subject subject, CallbackHandler handler, Map<String, ?> state, Map<String, ?> options) {}

    @Override
    public boolean login() {
      return true;
    }

    @Override
    public boolean commit() {
      return true;
    }

    @Override
    public boolean abort() {
      return true;
    }

    @Override
    public boolean logout() {
      return true;
    }
  }
}
