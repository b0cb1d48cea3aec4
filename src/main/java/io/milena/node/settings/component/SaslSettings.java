package io.milena.node.settings.component;

import io.milena.common.Clock;
import io.milena.network.sasl.Credentials;
import io.milena.network.sasl.PeerAuthenticator;
import io.milena.network.sasl.RequestAuthenticator;
import io.milena.network.sasl.SaslConfig;
import io.milena.network.settings.ListenAddress;
import io.milena.node.settings.KafkaListener;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SingleSignOnSettings;
import io.milena.node.settings.StartupException;
import io.milena.security.PrincipalPlugin;
import io.milena.security.ServerPlugins;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.jspecify.annotations.Nullable;

/** Builds the authentication settings of the listeners from the node's configuration. */
public final class SaslSettings {

  private SaslSettings() {}

  /**
   * Returns the address of a listener, with the authentication of its clients.
   *
   * @throws StartupException for invalid settings of the listener
   */
  public static ListenAddress address(
      NodeConfig config, KafkaListener listener, Credentials credentials, ServerPlugins plugins) {
    try {
      return listener.isSasl()
          ? config
              .security()
              .address(
                  listener,
                  SaslConfig.authenticator(
                      listener.name(),
                      config.kafka(),
                      SingleSignOnSettings.of(config),
                      credentials,
                      plugins,
                      Clock.system()),
                  null)
          : config
              .security()
              .address(
                  listener, null, PrincipalPlugin.of(listener.name(), config.kafka(), plugins));
    } catch (ConfigException wrong) {
      throw invalidListener(listener, wrong);
    }
  }

  /**
   * Returns the authentication of HTTP clients, or null if their identity does not matter. It
   * admits the users of the listener for clients or, if only another listener uses SASL, of that.
   *
   * @throws StartupException for invalid settings of the listener
   */
  public static @Nullable RequestAuthenticator ofHttp(
      NodeConfig config, boolean hasAuthorizer, Credentials credentials, ServerPlugins plugins) {
    KafkaListener clients = config.listeners().clientListener();
    KafkaListener listener =
        Stream.concat(Stream.of(clients), config.listeners().all().stream())
            .filter(KafkaListener::isSasl)
            .findFirst()
            .orElse(clients);
    try {
      PrincipalPlugin principals = PrincipalPlugin.of(clients.name(), config.kafka(), plugins);
      return hasAuthorizer || principals != null || isAuthenticationRequired(config)
          ? SaslConfig.ofRequests(
              listener.name(),
              clients.isSasl(),
              config.kafka(),
              SingleSignOnSettings.of(config),
              credentials,
              plugins,
              principals,
              Clock.system())
          : null;
    } catch (ConfigException wrong) {
      throw invalidListener(listener, wrong);
    }
  }

  /**
   * Returns whether any listener requires SASL authentication or a client certificate. If so, the
   * HTTP port requires authentication too.
   */
  public static boolean isAuthenticationRequired(NodeConfig config) {
    return config.listeners().all().stream().anyMatch(KafkaListener::isSasl)
        || config.security().requiresCertificates();
  }

  /**
   * Returns how this node authenticates to the cluster that it joins, or null if it does not need
   * to.
   *
   * @throws StartupException if the settings of the inter-node listener are invalid
   */
  public static @Nullable PeerAuthenticator ofJoiningNode(NodeConfig config) {
    Optional<KafkaListener> ofControllers = config.controllerListenerToJoin();
    KafkaListener listener = ofControllers.orElse(config.listeners().betweenNodes());
    Map<String, String> settings = new HashMap<>(config.kafka());
    if (ofControllers.isPresent() || config.isControllerOnly()) {
      settings.compute(
          BrokerSecurityConfigs.SASL_MECHANISM_INTER_BROKER_PROTOCOL_CONFIG,
          (_, _) -> config.kafka().get("sasl.mechanism.controller.protocol"));
    }
    try {
      return listener.isSasl()
          ? SaslConfig.ofJoiningNode(listener.name(), settings, config.plugins())
          : null;
    } catch (ConfigException wrong) {
      throw invalidListener(listener, wrong);
    }
  }

  private static StartupException invalidListener(KafkaListener listener, ConfigException wrong) {
    return StartupException.wrongConfiguration(
        "listener %s: %s".formatted(listener.name(), wrong.getMessage()), wrong);
  }
}
