package io.milena.node.settings;

import io.milena.common.Clock;
import io.milena.wire.login.Credentials;
import io.milena.wire.login.Logins;
import io.milena.wire.login.PeerLogin;
import io.milena.wire.login.RequestLogins;
import io.milena.wire.login.SaslConfig;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/** How one logs in to the Kafka listeners of nodes, from the node's configuration. */
public final class SaslSettings {

  private SaslSettings() {}

  /**
   * How clients log in to a listener; null where they need not.
   *
   * @throws StartupException for what is wrong with its settings
   */
  public static @Nullable Logins logins(
      NodeConfig config, KafkaListener listener, Credentials credentials) {
    try {
      return listener.isSasl()
          ? SaslConfig.logins(listener.name(), config.kafka(), credentials, Clock.system())
          : null;
    } catch (ConfigException wrong) {
      throw refusal(listener, wrong);
    }
  }

  /**
   * How clients of the HTTP port log in: as those of the Kafka listener that is for clients. Null
   * where nobody is asked who they are.
   *
   * @param hasAuthorizer whether it matters who somebody is
   * @throws StartupException for what is wrong with the listener's settings
   */
  public static @Nullable RequestLogins ofHttp(
      NodeConfig config, boolean hasAuthorizer, Credentials credentials) {
    KafkaListener listener = config.listeners().ofClients();
    try {
      return hasAuthorizer || isLoginRequired(config)
          ? SaslConfig.ofRequests(
              listener.name(), listener.isSasl(), config.kafka(), credentials, Clock.system())
          : null;
    } catch (ConfigException wrong) {
      throw refusal(listener, wrong);
    }
  }

  /**
   * Whether any listener serves only who has logged in, or has a certificate: then so does the HTTP
   * port.
   */
  public static boolean isLoginRequired(NodeConfig config) {
    return config.listeners().all().stream().anyMatch(KafkaListener::isSasl)
        || config.security().requiresCertificates();
  }

  /**
   * How this node logs in to the nodes of a cluster that it is to join; null where it need not.
   *
   * @throws StartupException for what is wrong with the settings of the listener between nodes
   */
  public static @Nullable PeerLogin ofNewcomer(NodeConfig config) {
    KafkaListener listener = config.listeners().betweenNodes();
    try {
      return listener.isSasl() ? SaslConfig.ofNewcomer(listener.name(), config.kafka()) : null;
    } catch (ConfigException wrong) {
      throw refusal(listener, wrong);
    }
  }

  private static StartupException refusal(KafkaListener listener, ConfigException wrong) {
    return StartupException.wrongConfiguration(
        "listener %s: %s".formatted(listener.name(), wrong.getMessage()), wrong);
  }
}
