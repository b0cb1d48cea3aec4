package io.milena.node.settings;

import io.milena.metadata.config.NodeRevocations;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.sasl.ListenerAuthenticator;
import io.milena.network.settings.ListenAddress;
import io.milena.network.settings.ListenerSecurity;
import io.milena.network.transport.TlsContext;
import io.milena.security.CertificateAuthority;
import io.milena.security.ClusterSecret;
import io.milena.security.NodeTrust;
import io.milena.security.PrincipalPlugin;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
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
 * The TLS configuration of a node's listeners and of its connections to other nodes, according to
 * Kafka's settings. Certificates are reloaded while the node runs. This class is thread-safe.
 */
public final class NodeSecurity {

  private static final Logger LOG = LoggerFactory.getLogger(NodeSecurity.class);

  /** The TLS context of each encrypted listener, by listener name. */
  private volatile Map<String, TlsContext> tls = Map.of();

  private volatile @Nullable TlsContext ofNodes;

  /** The certificate directory of a secured node. */
  private final Optional<Path> directory;

  private final NodeTrust trust;
  private volatile NodeRevocations revocations = NodeRevocations.NONE;

  private final ListenerSettings listeners;
  private final Set<String> controllers;
  private final boolean isHttpEncrypted;

  /** The listener name of the HTTP port, as in {@code listener.name.http.ssl.client.auth}. */
  public static final String HTTP = "HTTP";

  private static final String CLIENT_AUTH = BrokerSecurityConfigs.SSL_CLIENT_AUTH_CONFIG;

  /**
   * The last reason why each listener's new certificates were rejected, so that it is logged only
   * once.
   */
  private final Map<String, String> rejectionReasons = new HashMap<>();

  private Map<String, String> settings;

  private NodeSecurity(
      Map<String, String> settings,
      ListenerSettings listeners,
      boolean isHttpEncrypted,
      Optional<Path> directory,
      Optional<String> nodeName) {
    this.trust = new NodeTrust(nodeName, this::revocations);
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
   * Loads the certificates. If a secured node has not created them yet, {@link #load} must be
   * called later.
   *
   * @param kafka the settings under Kafka's names
   * @param isHttpEncrypted whether the HTTP port uses TLS
   * @param secured the data directory, if the node is secured
   * @param nodeName the name in the certificates of nodes, if they come from an external CA
   * @throws StartupException if the certificates or TLS settings are invalid
   */
  static NodeSecurity of(
      Map<String, String> kafka,
      ListenerSettings listeners,
      boolean isHttpEncrypted,
      Optional<Path> secured,
      Optional<String> nodeName) {
    NodeSecurity security =
        new NodeSecurity(
            kafka, listeners, isHttpEncrypted, secured.map(SecuredDefaults::directory), nodeName);
    if (secured.isEmpty() || SecuredDefaults.hasCertificates(secured.get(), listeners)) {
      security.load();
    }
    return security;
  }

  /**
   * Loads or reloads the certificates.
   *
   * @throws StartupException if the certificates or TLS settings are invalid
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
                      own.resolve(SecuredDefaults.NODE),
                      own.resolve(SecuredDefaults.AUTHORITY),
                      restrictionsOf(betweenNodes),
                      trust))
              .orElse(null);
    } catch (ConfigException wrong) {
      String message = String.valueOf(wrong.getMessage());
      // Only the failure to load a store has a cause.
      boolean mayBeOwnFile =
          directory
              .filter(own -> wrong.getCause() != null || message.contains(own.toString()))
              .isPresent();
      throw StartupException.wrongConfiguration(
          mayBeOwnFile ? message + SecuredDefaults.REMEDY : message, wrong);
    }
    tls = Map.copyOf(read);
  }

  /** Returns the TLS versions and cipher suites that are configured for a listener. */
  private Map<String, String> restrictionsOf(String listener) {
    String prefix = new ListenerName(listener).configPrefix();
    Map<String, String> restrictions = new HashMap<>();
    for (String name : TlsContext.RESTRICTIONS) {
      String value = settings.getOrDefault(prefix + name, settings.get(name));
      if (value != null) {
        restrictions.put(name, value);
      }
    }
    return restrictions;
  }

  public static boolean isEncrypted(SecurityProtocol protocol) {
    return protocol == SecurityProtocol.SSL || protocol == SecurityProtocol.SASL_SSL;
  }

  /**
   * Returns the bind address of a listener together with its security requirements.
   *
   * @param authenticator authenticates clients; null if the listener does not use SASL
   * @param principals the custom principal builder of a listener without SASL, if any
   */
  public ListenAddress address(
      KafkaListener listener,
      @Nullable ListenerAuthenticator authenticator,
      @Nullable PrincipalPlugin principals) {
    return new ListenAddress(
        listener.name(),
        listener.bind().host(),
        listener.bind().port(),
        new ListenerSecurity(
            tls.get(listener.name()),
            authenticator,
            principals,
            controllers.contains(listener.name())));
  }

  /** Returns the bind address of a listener for a server that accepts only node certificates. */
  public ListenAddress addressForNodes(KafkaListener listener) {
    return new ListenAddress(
        listener.name(),
        listener.bind().host(),
        listener.bind().port(),
        new ListenerSecurity(Objects.requireNonNull(ofNodes), null, null, false));
  }

  /** Returns the TLS context of the HTTP port, or null if it is not encrypted. */
  public @Nullable TlsContext http() {
    return isHttpEncrypted ? tls.get(HTTP) : null;
  }

  /**
   * Returns the TLS context of the JMX port: that of the client listener, or else of another
   * encrypted listener. Returns null if no listener is encrypted.
   */
  public @Nullable TlsContext jmx() {
    return Stream.concat(Stream.of(listeners.clientListener()), listeners.all().stream())
        .map(listener -> tls.get(listener.name()))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns when the certificate chain of each encrypted listener expires, by listener name. The
   * certificate that a secured node presents to other nodes is listed as {@code inter-node}.
   */
  public Map<String, Instant> expiries() {
    Map<String, Instant> expiries = new HashMap<>();
    tls.forEach((name, context) -> context.expiry().ifPresent(end -> expiries.put(name, end)));
    Optional.ofNullable(ofNodes)
        .flatMap(TlsContext::expiry)
        .ifPresent(end -> expiries.put("inter-node", end));
    return expiries;
  }

  /** Returns whether any listener requires a client certificate. */
  public boolean requiresCertificates() {
    return tls.values().stream().anyMatch(TlsContext::requiresCertificates);
  }

  /** Returns whether a listener requires a client certificate. */
  public boolean requiresCertificates(KafkaListener listener) {
    TlsContext context = tls.get(listener.name());
    return context != null && context.requiresCertificates();
  }

  /** Returns the security configuration for connections to other nodes. */
  public PeerSecurity betweenNodes() {
    return new PeerSecurity(
        directory.isPresent() ? ofNodes : tls.get(listeners.betweenNodes().name()));
  }

  /**
   * Returns the TLS context with which the nodes of a secured cluster authenticate each other on
   * every port, or null if the cluster is not secured.
   */
  public @Nullable TlsContext ofNodes() {
    return ofNodes;
  }

  /**
   * Returns the TLS context of the cluster port, or null if it is not encrypted.
   *
   * <p>A node that is not secured uses a CA that it derives from the cluster secret. The
   * certificates of the inter-node listener would not identify nodes: clients often have the same
   * issuer, and a listener's certificate need not be valid for client authentication.
   */
  public synchronized @Nullable TlsContext clusterPort(ClusterSecret secret) {
    if (directory.isPresent()) {
      return Objects.requireNonNull(ofNodes);
    }
    KafkaListener betweenNodes = listeners.betweenNodes();
    if (!isEncrypted(betweenNodes.protocol())) {
      return null;
    }

    CertificateAuthority authority = secret.authority();
    try {
      return TlsContext.ofNodes(authority, restrictionsOf(betweenNodes.name()));
    } catch (ConfigException restricted) {
      LOG.warn(
          "The cluster port uses the default TLS versions and cipher suites, because {}",
          String.valueOf(restricted.getMessage()));
      return TlsContext.ofNodes(authority, Map.of());
    }
  }

  /** Returns the revocations that this node enforces. */
  public NodeRevocations revocations() {
    return revocations;
  }

  /** Enforces revocations from now on, also for open connections. */
  public void revoke(NodeRevocations newest) {
    revocations = newest;
  }

  /** Returns whether there are certificates that may need to be reloaded. */
  public boolean hasCertificates() {
    return !tls.isEmpty();
  }

  /**
   * Validates proposed settings, and returns the reason if a listener could not apply them. Blocks
   * on file I/O.
   */
  public synchronized Optional<String> validate(Map<String, String> proposed) {
    try {
      tls.values().forEach(context -> context.check(withClientAuthOfKafka(proposed)));
      return Optional.empty();
    } catch (ConfigException wrong) {
      return Optional.of(String.valueOf(wrong.getMessage()));
    }
  }

  /** Applies a dynamic configuration change. Blocks on file I/O. */
  public synchronized void change(Map<String, String> newest) {
    settings = withClientAuthOfKafka(newest);
    renew();
  }

  /** Checks every certificate file, and reloads those that have changed. */
  public synchronized void renew() {
    tls.forEach(
        (listener, context) -> renew("listener " + listener, () -> context.renew(settings)));
    Optional.ofNullable(ofNodes).ifPresent(context -> renew("TLS between nodes", context::renew));
  }

  /** Returns why the last {@link #renew} has rejected a certificate file, if it has. */
  public synchronized Optional<String> rejection() {
    return rejectionReasons.entrySet().stream()
        .min(Map.Entry.comparingByKey())
        .map(each ->
            "the certificates of %s cannot be reloaded: %s"
                .formatted(each.getKey(), each.getValue()));
  }

  private void renew(String user, BooleanSupplier renewal) {
    try {
      if (renewal.getAsBoolean()) {
        LOG.info("Reloaded the certificates of {}; new connections use them", user);
      }
      rejectionReasons.remove(user);
    } catch (ConfigException wrong) {
      String reason = String.valueOf(wrong.getMessage());
      if (!reason.equals(rejectionReasons.put(user, reason))) {
        LOG.warn(
            "Cannot reload the certificates of {}, so the current ones remain in use: {}",
            user,
            reason);
      }
    }
  }
}
