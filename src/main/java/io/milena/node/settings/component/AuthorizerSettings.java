package io.milena.node.settings.component;

import io.milena.broker.security.TokenHandlers;
import io.milena.common.Clock;
import io.milena.node.settings.ListenerSettings;
import io.milena.node.settings.StartupException;
import io.milena.security.AclAuthorizer;
import io.milena.security.AclRules;
import io.milena.security.Authorizer;
import io.milena.security.PluginAuthorizer;
import io.milena.security.ServerPlugins;
import io.milena.security.TokenSecret;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Builds the authorizer and the delegation token settings from the node's effective configuration.
 */
public final class AuthorizerSettings {

  private AuthorizerSettings() {}

  /**
   * Returns the built-in authorizer, or empty if there is none or a custom one.
   *
   * @throws StartupException for a super user that is not a principal
   */
  public static Optional<AclAuthorizer> builtIn(Map<String, String> values, Clock clock) {
    return AclAuthorizer.CLASS_NAMES.contains(
            values.getOrDefault(PluginAuthorizer.CONFIG, "").strip())
        ? Optional.of(
            new AclAuthorizer(
                superUsers(values.getOrDefault("super.users", "")),
                Boolean.parseBoolean(
                    values.getOrDefault("allow.everyone.if.no.acl.found", "").strip()),
                clock))
        : Optional.empty();
  }

  /**
   * Creates the configured authorizer.
   *
   * @param staticConfig of the node, with its ID
   * @throws org.apache.kafka.common.config.ConfigException if a custom one cannot be used
   */
  public static Authorizer create(
      Map<String, String> staticConfig,
      ListenerSettings listeners,
      ServerPlugins plugins,
      Clock clock) {
    if (staticConfig.getOrDefault(PluginAuthorizer.CONFIG, "").isBlank()) {
      return Authorizer.NONE;
    }
    Optional<AclAuthorizer> builtIn = builtIn(staticConfig, clock);
    return builtIn.isPresent()
        ? builtIn.get()
        : PluginAuthorizer.create(
            staticConfig, listeners.protocols(), listeners.clientListener().name(), plugins, clock);
  }

  private static Set<KafkaPrincipal> superUsers(String setting) {
    try {
      return AclRules.superUsers(setting);
    } catch (IllegalArgumentException wrong) {
      throw StartupException.wrongConfiguration(
          "super.users: " + wrong.getMessage() + "; separate multiple principals with semicolons",
          wrong);
    }
  }

  /**
   * Returns the settings of delegation tokens.
   *
   * @param otherwise the key to use if {@code delegation.token.secret.key} is not set; empty to
   *     disable tokens
   */
  public static TokenHandlers.Settings tokens(
      Map<String, String> values, Supplier<String> otherwise) {
    String key = values.getOrDefault("delegation.token.secret.key", "");
    return new TokenHandlers.Settings(
        key.isEmpty() ? new TokenSecret(otherwise) : new TokenSecret(key),
        Long.parseLong(Objects.requireNonNull(values.get("delegation.token.max.lifetime.ms"))),
        Long.parseLong(Objects.requireNonNull(values.get("delegation.token.expiry.time.ms"))));
  }
}
