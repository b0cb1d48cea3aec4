package io.milena.node.settings.component;

import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.config.ListenerSetting;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.node.settings.ListenerSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSecurity;
import io.milena.security.AclAuthorizer;
import io.milena.security.PluginAuthorizer;
import io.milena.security.PrincipalPlugin;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.policy.AlterConfigPolicy;
import org.apache.kafka.server.policy.CreateTopicPolicy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the plugin and listener settings before a node writes anything. */
public final class PluginSettings {

  private static final Logger LOG = LoggerFactory.getLogger(PluginSettings.class);

  /** The interface that the class of each setting must implement. */
  private static final Map<String, Class<?>> INTERFACES =
      Map.of(
          RegisteredSettings.CREATE_TOPIC_POLICY,
          CreateTopicPolicy.class,
          RegisteredSettings.ALTER_CONFIG_POLICY,
          AlterConfigPolicy.class,
          PluginAuthorizer.CONFIG,
          Authorizer.class,
          PrincipalPlugin.CONFIG,
          KafkaPrincipalBuilder.class,
          "sasl.server.callback.handler.class",
          AuthenticateCallbackHandler.class,
          "sasl.client.callback.handler.class",
          AuthenticateCallbackHandler.class,
          "sasl.login.callback.handler.class",
          AuthenticateCallbackHandler.class,
          "sasl.oauthbearer.jwt.validator.class",
          JwtValidator.class);

  private PluginSettings() {}

  /**
   * Loads every configured plugin class, and reports settings of listeners that do not exist.
   *
   * @throws ConfigException for a class that cannot be loaded, or a protection that would not apply
   */
  public static void check(NodeConfig config) {
    Set<String> listeners = new HashSet<>(ListenerSettings.controllerNames(config.kafka()));
    listeners.add(NodeSecurity.HTTP);
    config.listeners().all().forEach(each -> listeners.add(each.name()));
    config
        .kafka()
        .forEach((name, value) -> {
          listeners.forEach(listener -> checkSeparators(name, listener));
          Optional<ListenerSetting> prefixed = ListenerSetting.parse(name);
          if (prefixed.isPresent() && !applies(name, prefixed.get(), listeners)) {
            return;
          }
          Class<?> type = INTERFACES.get(prefixed.map(ListenerSetting::name).orElse(name));
          if (type != null
              && !value.isBlank()
              && !AclAuthorizer.CLASS_NAMES.contains(value.strip())) {
            var _ = config.plugins().load(name, value, type);
          }
        });
  }

  /**
   * Rejects a setting that was meant for a listener such as MY_EXT but spells it {@code my.ext}. An
   * environment variable with a single underscore produces this spelling.
   */
  private static void checkSeparators(String name, String listener) {
    String expected = "listener.name." + listener.toLowerCase(Locale.ROOT) + ".";
    if (!name.toLowerCase(Locale.ROOT).startsWith(expected)
        && name.startsWith(expected.replaceAll("[-_]", "."))) {
      throw new ConfigException(
          "Setting %s does not apply to listener %s. Rename it to %s. In an environment variable, write _ as __ and - as ___"
              .formatted(name, listener, expected + name.substring(expected.length())));
    }
  }

  private static boolean applies(String name, ListenerSetting setting, Set<String> listeners) {
    String listener = setting.listener();
    if (!listeners.contains(listener.toUpperCase(Locale.ROOT))) {
      LOG.warn("Setting {} is ignored, because this node has no listener {}", name, listener);
      return false;
    }
    if (listener.equals(listener.toLowerCase(Locale.ROOT))) {
      return true;
    }
    String problem =
        "Setting %s has no effect: write the listener name in lower case".formatted(name);
    if (ConfigDefinitions.isProtection(setting.name())) {
      throw new ConfigException(problem);
    }
    LOG.warn("{}", problem);
    return false;
  }
}
