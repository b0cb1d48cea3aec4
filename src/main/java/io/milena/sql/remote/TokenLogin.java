package io.milena.sql.remote;

import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.TokenCallbacks;
import io.milena.sql.recovery.RunDirectory;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import javax.security.auth.Subject;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.spi.LoginModule;

/**
 * Authenticates a Kafka client of a remote job with the token in the job's {@link RunDirectory}.
 * The client creates this class by its name.
 *
 * <p>Flink loads the classes of each job separately, but SASL providers are global. Kafka's {@code
 * ScramLoginModule} would register the classes of the first job for all later ones, which could
 * then not pass their token. The clients therefore use {@link NoLoginModule}.
 */
public final class TokenLogin extends TokenCallbacks {

  private static final String DIRECTORY = "directory";

  /** Returns the settings of clients that use the token of a run. */
  static Map<String, String> settings(Map<String, String> client, RunDirectory run) {
    return Credentials.withTokenHandler(
        client,
        NoLoginModule.class,
        TokenLogin.class,
        Map.of(DIRECTORY, run.path().toAbsolutePath().toString()));
  }

  @Override
  protected Credentials.Token latest(Map<String, ?> jaasOptions) {
    String directory = String.valueOf(jaasOptions.get(DIRECTORY));
    return Objects.requireNonNull(
        new RunDirectory(Path.of(directory)).readAccess().token(),
        "There is no token in " + directory);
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
