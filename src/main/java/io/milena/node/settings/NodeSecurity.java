package io.milena.node.settings;

import io.milena.security.PrincipalPlugin;
import io.milena.wire.ListenAddress;
import io.milena.wire.ListenerSecurity;
import io.milena.wire.PeerSecurity;
import io.milena.wire.login.Logins;
import io.milena.wire.transport.TlsContext;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a node's listeners ask of their connections, and what the node does at those of others, by
 * Kafka's settings. Certificates are taken over while the node runs. Thread-safe.
 */
public final class NodeSecurity {

  private static final Logger LOG = LoggerFactory.getLogger(NodeSecurity.class);

  /** By listener, of those that are encrypted. */
  private volatile Map<String, TlsContext> tls = Map.of();

  private volatile @Nullable TlsContext ofNodes;

  /** Where a secured node has its certificates. */
  private final Optional<Path> directory;

  private final ListenerSettings listeners;
  private final Set<String> controllers;
  private final boolean isHttpEncrypted;

  /** In place of a listener's name, as in {@code listener.name.http.ssl.client.auth}. */
  static final String HTTP = "HTTP";

  private static final String CLIENT_AUTH = BrokerSecurityConfigs.SSL_CLIENT_AUTH_CONFIG;

  /** Why a listener's new certificates were refused, which is said once. */
  private final Map<String, String> refused = new HashMap<>();

  private Map<String, String> settings;

  private NodeSecurity(
      Map<String, String> settings,
      ListenerSettings listeners,
      boolean isHttpEncrypted,
      Optional<Path> directory) {
    this.listeners = listeners;
    this.controllers = ListenerSettings.controllerNames(settings);
    this.isHttpEncrypted = isHttpEncrypted;
    this.directory = directory;
    this.settings = withClientAuthOfKafka(settings);
    if (!this.settings.equals(settings)) {
      LOG.warn(
          "As in Kafka, {} applies only to SSL listeners. To request certificates on a SASL_SSL"
              + " listener, set listener.name.NAME.{}",
          CLIENT_AUTH,
          CLIENT_AUTH);
    }
  }

  /**
   * Kafka applies {@code ssl.client.auth} to a SASL_SSL listener only with the listener's prefix
   * (KIP-684). A node with {@code milena.secure} has no such file to be compatible with.
   */
  private Map<String, String> withClientAuthOfKafka(Map<String, String> given) {
    Map<String, String> applied = new HashMap<>(given);
    if (directory.isEmpty() && !given.getOrDefault(CLIENT_AUTH, "none").equalsIgnoreCase("none")) {
      listeners.all().stream()
          .filter(each -> each.protocol() == SecurityProtocol.SASL_SSL)
          .forEach(each ->
              applied.putIfAbsent(
                  new ListenerName(each.name()).configPrefix() + CLIENT_AUTH, "none"));
    }
    return applied;
  }

  /**
   * Reads the certificates, unless a secured node is yet to make them: then {@link #load} does.
   *
   * @param kafka settings by Kafka's names
   * @param isHttpEncrypted whether the HTTP port speaks TLS
   * @param secured the data directory, if the node is secured
   * @throws StartupException for what is wrong with them
   */
  static NodeSecurity of(
      Map<String, String> kafka,
      ListenerSettings listeners,
      boolean isHttpEncrypted,
      Optional<Path> secured) {
    NodeSecurity security =
        new NodeSecurity(
            kafka, listeners, isHttpEncrypted, secured.map(SecuredDefaults::directory));
    if (secured.isEmpty() || SecuredDefaults.hasCertificates(secured.get(), listeners)) {
      security.load();
    }
    return security;
  }

  /**
   * Reads the certificates anew.
   *
   * @throws StartupException for what is wrong with them
   */
  public synchronized void load() {
    Map<String, TlsContext> read = new HashMap<>();
    String betweenNodes = listeners.betweenNodes().name();
    Stream<String> encrypted =
        listeners.all().stream()
            .filter(each -> isEncrypted(each.protocol()))
            .map(KafkaListener::name);
    try {
      Stream.concat(encrypted, isHttpEncrypted ? Stream.of(HTTP) : Stream.empty())
          .distinct()
          .forEach(name ->
              read.put(
                  name,
                  TlsContext.ofListener(
                      name, settings, directory.isEmpty() && name.equals(betweenNodes))));
      ofNodes =
          directory
              .map(own ->
                  TlsContext.ofNodes(
                      own.resolve(SecuredDefaults.NODE), own.resolve(SecuredDefaults.AUTHORITY)))
              .orElse(null);
    } catch (ConfigException wrong) {
      throw StartupException.wrongConfiguration(String.valueOf(wrong.getMessage()), wrong);
    }
    tls = Map.copyOf(read);
  }

  public static boolean isEncrypted(SecurityProtocol protocol) {
    return protocol == SecurityProtocol.SSL || protocol == SecurityProtocol.SASL_SSL;
  }

  /**
   * Where a listener listens, with what it asks of its connections.
   *
   * @param logins has clients log in; null where they need not
   * @param principals the custom principal builder of a listener without SASL, if any
   */
  ListenAddress address(
      KafkaListener listener, @Nullable Logins logins, @Nullable PrincipalPlugin principals) {
    return new ListenAddress(
        listener.name(),
        listener.bind().host(),
        listener.bind().port(),
        new ListenerSecurity(
            tls.get(listener.name()), logins, principals, controllers.contains(listener.name())));
  }

  /** What encrypts the HTTP port, where it is encrypted. */
  public @Nullable TlsContext http() {
    return isHttpEncrypted ? tls.get(HTTP) : null;
  }

  /** Whether any listener lets in only who shows a certificate. */
  boolean requiresCertificates() {
    return tls.values().stream().anyMatch(TlsContext::requiresCertificates);
  }

  /** What this node does at the listeners of other nodes. */
  public PeerSecurity betweenNodes() {
    return new PeerSecurity(
        directory.isPresent() ? ofNodes : tls.get(listeners.betweenNodes().name()));
  }

  /** By which the nodes of a secured cluster know each other, at every port; null in any other. */
  public @Nullable TlsContext ofNodes() {
    return ofNodes;
  }

  /** Whether there are certificates that may have to be renewed. */
  public boolean hasCertificates() {
    return !tls.isEmpty();
  }

  /** Why a listener could not take these settings over, if one could not; reads files. */
  public synchronized Optional<String> refusal(Map<String, String> proposed) {
    try {
      tls.values().forEach(context -> context.check(withClientAuthOfKafka(proposed)));
      return Optional.empty();
    } catch (ConfigException wrong) {
      return Optional.of(String.valueOf(wrong.getMessage()));
    }
  }

  /** Takes over what AlterConfigs has changed; reads files. */
  public synchronized void change(Map<String, String> newest) {
    settings = withClientAuthOfKafka(newest);
    renew();
  }

  /** Takes over certificates whose files have changed; looks at each file. */
  public synchronized void renew() {
    tls.forEach(
        (listener, context) -> renew("listener " + listener, () -> context.renew(settings)));
    Optional.ofNullable(ofNodes).ifPresent(context -> renew("TLS between nodes", context::renew));
  }

  private void renew(String user, BooleanSupplier renewal) {
    try {
      if (renewal.getAsBoolean()) {
        refused.remove(user);
        LOG.info("{} has new certificates, for connections from now on", user);
      }
    } catch (ConfigException wrong) {
      String reason = String.valueOf(wrong.getMessage());
      if (!reason.equals(refused.put(user, reason))) {
        LOG.warn("{} goes on with the certificates it has: {}", user, reason);
      }
    }
  }
}
