package io.milena.network.sasl;

import io.milena.common.Clock;
import io.milena.security.ServerPlugins;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.SaslExtensions;
import org.apache.kafka.common.security.auth.SaslExtensionsCallback;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler;
import org.jspecify.annotations.Nullable;

/**
 * Obtains the OAuth token with which a joining node authenticates, from {@code
 * sasl.login.callback.handler.class} (KIP-255). The token is reused until it nearly expires.
 */
final class OAuthLogin implements AuthenticateCallbackHandler {

  private static final long EXPIRY_MARGIN_MS = 10_000;

  private final Map<String, String> settings;
  private final List<AppConfigurationEntry> jaas;
  private final ServerPlugins plugins;
  private final Clock clock;

  private @Nullable OAuthBearerToken token;
  private SaslExtensions extensions = SaslExtensions.empty();

  /**
   * Creates a token source.
   *
   * @param settings the settings of the listener and mechanism, without their prefixes
   */
  OAuthLogin(
      Map<String, String> settings,
      List<AppConfigurationEntry> jaas,
      ServerPlugins plugins,
      Clock clock) {
    this.settings = settings;
    this.jaas = jaas;
    this.plugins = plugins;
    this.clock = clock;
  }

  /**
   * Obtains a token unless the current one is still valid. Blocks.
   *
   * @throws IOException if the handler provides none
   */
  synchronized void refresh() throws IOException {
    if (token != null && token.lifetimeMs() - clock.wallClockMs() > EXPIRY_MARGIN_MS) {
      return;
    }
    String setting = SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS;
    String className =
        settings.getOrDefault(setting, OAuthBearerUnsecuredLoginCallbackHandler.class.getName());
    OAuthBearerTokenCallback issued = new OAuthBearerTokenCallback();
    try (ServerPlugins scope = plugins.newScope()) {
      Map<String, Object> configs = scope.securityConfigs(settings);
      AuthenticateCallbackHandler handler =
          scope.create(
              setting,
              className,
              AuthenticateCallbackHandler.class,
              created ->
                  created.configure(configs, OAuthBearerLoginModule.OAUTHBEARER_MECHANISM, jaas));
      extensions = scope.call(() -> request(handler, issued));
    } catch (KafkaException failure) {
      throw new IOException(
          "%s provided no OAuth token: %s".formatted(className, failure.getMessage()), failure);
    }
    token = issued.token();
    if (token == null) {
      throw new IOException(
          "%s provided no OAuth token: %s".formatted(className, issued.errorDescription()));
    }
  }

  private static SaslExtensions request(
      AuthenticateCallbackHandler handler, OAuthBearerTokenCallback issued)
      throws IOException, UnsupportedCallbackException {
    handler.handle(new Callback[] {issued});
    SaslExtensionsCallback optional = new SaslExtensionsCallback();
    try {
      handler.handle(new Callback[] {optional});
    } catch (UnsupportedCallbackException _) {
      return SaslExtensions.empty();
    }
    return Objects.requireNonNullElse(optional.extensions(), SaslExtensions.empty());
  }

  @Override
  public synchronized void handle(Callback[] callbacks) throws UnsupportedCallbackException {
    for (Callback callback : callbacks) {
      switch (callback) {
        case OAuthBearerTokenCallback request -> request.token(token);
        case SaslExtensionsCallback request -> request.extensions(extensions);
        default -> throw new UnsupportedCallbackException(callback);
      }
    }
  }

  @Override
  public void configure(
      Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

  @Override
  public void close() {}
}
