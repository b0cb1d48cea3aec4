package io.milena.security;

import java.net.InetAddress;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.security.auth.SaslAuthenticationContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.auth.SslAuthenticationContext;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The custom {@code principal.builder.class} of a listener (KIP-189). Thread-safe: as in Kafka,
 * where each connection has its own builder, an instance is never shared between threads.
 */
public final class PrincipalPlugin {

  /** The name of the setting. */
  public static final String CONFIG = BrokerSecurityConfigs.PRINCIPAL_BUILDER_CLASS_CONFIG;

  private final String listener;
  private final Class<? extends KafkaPrincipalBuilder> type;
  private final Map<String, Object> configs;
  private final ServerPlugins plugins;

  private PrincipalPlugin(
      String listener,
      Class<? extends KafkaPrincipalBuilder> type,
      Map<String, Object> configs,
      ServerPlugins plugins) {
    this.listener = listener;
    this.type = type;
    this.configs = configs;
    this.plugins = plugins;
  }

  /**
   * Returns the builder of a listener, or null if the listener uses Kafka's default.
   *
   * @throws ConfigException if the class cannot be loaded, created or configured
   */
  public static @Nullable PrincipalPlugin of(
      String listener, Map<String, String> settings, ServerPlugins plugins) {
    Map<String, String> own =
        ServerPlugins.withOverrides(settings, new ListenerName(listener).configPrefix());
    String name = own.getOrDefault(CONFIG, "").strip();
    if (name.isEmpty() || name.equals(DefaultKafkaPrincipalBuilder.class.getName())) {
      return null;
    }
    PrincipalPlugin plugin =
        new PrincipalPlugin(
            listener,
            plugins.load(CONFIG, name, KafkaPrincipalBuilder.class),
            plugins.securityConfigs(own),
            plugins);
    try {
      return plugin.withBuilder(_ -> plugin);
    } catch (KafkaException failure) {
      throw plugins.failure(CONFIG, name, failure);
    }
  }

  /**
   * Returns the principal of a client that does not use SASL.
   *
   * @throws KafkaException if the builder rejects the client or fails
   */
  public KafkaPrincipal build(InetAddress client, Optional<SSLSession> session) {
    return build(
        session.isPresent()
            ? new SslAuthenticationContext(session.get(), client, listener)
            : new PlaintextAuthenticationContext(client, listener));
  }

  /**
   * Returns the principal of a client that has completed SASL authentication.
   *
   * @throws KafkaException if the builder rejects the client or fails
   */
  public KafkaPrincipal build(InetAddress client, Optional<SSLSession> session, SaslServer server) {
    SecurityProtocol protocol =
        session.isPresent() ? SecurityProtocol.SASL_SSL : SecurityProtocol.SASL_PLAINTEXT;
    return build(new SaslAuthenticationContext(server, protocol, client, listener, session));
  }

  private KafkaPrincipal build(AuthenticationContext context) {
    return withBuilder(builder ->
        Objects.requireNonNull(builder.build(context), "the builder returned no principal"));
  }

  byte[] serialize(KafkaPrincipal principal) {
    return withBuilder(builder -> builder.serialize(principal));
  }

  KafkaPrincipal deserialize(byte[] bytes) {
    return withBuilder(builder -> Objects.requireNonNull(builder.deserialize(bytes)));
  }

  private <T> T withBuilder(Function<KafkaPrincipalBuilder, T> use) {
    return plugins.call(() -> {
      KafkaPrincipalBuilder builder = Utils.newInstance(type);
      try {
        if (builder instanceof Configurable configurable) {
          configurable.configure(configs);
        }
        return use.apply(builder);
      } finally {
        if (builder instanceof AutoCloseable closeable) {
          Utils.closeQuietly(closeable, "principal builder");
        }
      }
    });
  }
}
