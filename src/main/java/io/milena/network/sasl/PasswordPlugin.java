package io.milena.network.sasl;

import io.milena.security.ServerPlugins;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;

/**
 * Obtains the user and the password of a joining node from {@code
 * sasl.client.callback.handler.class} (KIP-86). A node rarely joins, so the plugin is created for
 * each call.
 */
final class PasswordPlugin implements CallbackHandler {
  static final String CONFIG = SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS;

  private final String mechanism;
  private final Map<String, String> settings;
  private final List<AppConfigurationEntry> jaas;
  private final ServerPlugins plugins;

  /**
   * Creates a handler.
   *
   * @param settings the settings of the listener and mechanism, without their prefixes
   */
  PasswordPlugin(
      String mechanism,
      Map<String, String> settings,
      List<AppConfigurationEntry> jaas,
      ServerPlugins plugins) {
    this.mechanism = mechanism;
    this.settings = settings;
    this.jaas = jaas;
    this.plugins = plugins;
  }

  @Override
  public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
    String className = settings.getOrDefault(CONFIG, "");
    Optional<UnsupportedCallbackException> unsupported;
    try (ServerPlugins scope = plugins.newScope()) {
      Map<String, Object> configs = scope.securityConfigs(settings);
      CallbackHandler plugin =
          scope.create(
              CONFIG,
              className,
              AuthenticateCallbackHandler.class,
              created -> created.configure(configs, mechanism, jaas));
      unsupported = scope.call(() -> Subject.callAs(subject(), () -> request(plugin, callbacks)));
    } catch (KafkaException failure) {
      throw new IOException(
          "%s provided no credentials: %s".formatted(className, failure.getMessage()), failure);
    }
    if (unsupported.isPresent()) {
      throw unsupported.get(); // SCRAM then continues without extensions.
    }
  }

  private static Optional<UnsupportedCallbackException> request(
      CallbackHandler plugin, Callback[] callbacks) throws IOException {
    try {
      plugin.handle(callbacks);
      return Optional.empty();
    } catch (UnsupportedCallbackException unsupported) {
      return Optional.of(unsupported);
    }
  }

  /** Plugins find the configured credentials where Kafka's login modules put them. */
  private Subject subject() {
    Subject subject = new Subject();
    for (AppConfigurationEntry entry : jaas) {
      if (entry.getOptions().get("username") instanceof String user) {
        subject.getPublicCredentials().add(user);
      }
      if (entry.getOptions().get("password") instanceof String password) {
        subject.getPrivateCredentials().add(password);
      }
    }
    return subject;
  }
}
