package io.milena.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.milena.common.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * The cluster membership settings of a node, from {@code milena.cluster}, {@code milena.metadata}
 * and {@code milena.balance}.
 *
 * @param address the address advertised to other nodes; port 0 selects a free port
 * @param bindHost the interface to listen on for other nodes; empty for all interfaces
 * @param join the Kafka listeners through which a node without data discovers or bootstraps its
 *     cluster; empty for a node that bootstraps a cluster alone
 * @param copy the new cluster ID, if this cluster was copied from another's directories
 * @param secret the secret with which nodes authenticate each other, and which joining nodes must
 *     have too; empty to generate one, which is then sent to joining nodes
 * @param voters the target number of voters in the metadata quorum
 * @param voterTimeout how long a restarted node waits for absent voters
 * @param sessionTimeout the time without progress after which the metadata leader fences a node
 * @param balance the settings of load-based leader balancing
 */
public record ClusterSettings(
    HostPort address,
    String bindHost,
    List<HostPort> join,
    Optional<Uuid> copy,
    Optional<String> secret,
    int voters,
    Duration voterTimeout,
    Duration sessionTimeout,
    BalanceSettings balance) {

  /**
   * The default cluster port is the port of the inter-node Kafka listener plus this offset; see
   * {@link #defaultPort}.
   */
  public static final int PORT_OFFSET = 10_000;

  /** The setting that gives a copied cluster its new ID. */
  public static final String COPY = "milena.cluster.copy-id";

  /** The setting for a cluster secret that is not sent to joining nodes. */
  public static final String SECRET = "milena.cluster.secret";

  /** The setting for the token with which a new node joins a secured cluster. */
  public static final String TOKEN = "milena.cluster.token";

  /** The setting for the CA with which a new node bootstraps or joins a secured cluster. */
  public static final String CA_DIRECTORY = "milena.cluster.ca-directory";

  /** The setting with the step of a rotation to the CA in {@link #CA_DIRECTORY}. */
  public static final String CA_ROTATION = "milena.cluster.ca-rotation";

  /** The setting for the CA that a rotation replaces, if the node does not keep its key. */
  public static final String PREVIOUS_CA_DIRECTORY = "milena.cluster.previous-ca-directory";

  /** The setting that makes the removal of a secured node revoke the keys on its disk. */
  public static final String REVOKE_REMOVED = "milena.cluster.revoke-on-removal";

  /** The setting for a certificate from an external CA, which the node uses for all traffic. */
  public static final String CERTIFICATE_DIRECTORY = "milena.cluster.certificate-directory";

  /** The setting for the name that distinguishes nodes among the certificates of that CA. */
  public static final String CERTIFICATE_NAME = "milena.cluster.certificate-name";

  /**
   * The members of an idle metadata quorum exchange heartbeats every 0.4 s, and some may be late.
   */
  private static final Duration SESSION_TIMEOUT_MIN = Duration.ofSeconds(1);

  /** A value for the join addresses that makes a new node bootstrap a cluster immediately. */
  public static final String JOIN_NONE = "none";

  public ClusterSettings {
    join = List.copyOf(join);
  }

  /** Returns a copy with the port that was actually bound. */
  ClusterSettings at(int port) {
    return new ClusterSettings(
        address.withPort(port),
        bindHost,
        join,
        copy,
        secret,
        voters,
        voterTimeout,
        sessionTimeout,
        balance);
  }

  /**
   * Reads the settings.
   *
   * @param merged the configuration, including the defaults
   * @throws StartupException if a value is invalid
   */
  static ClusterSettings of(StartOptions options, Config merged, ListenerSettings listeners) {
    KafkaListener kafka = listeners.betweenNodes();
    String bindHost = kafka.bind().host();
    String host = kafka.bind().isWildcard() ? kafka.connectAddress().host() : bindHost;
    int port = freeOfListeners(defaultPort(kafka.bind().port()), listeners);
    if (merged.hasPath("milena.cluster.host")) {
      bindHost = merged.getString("milena.cluster.host");
      host = bindHost;
    }
    if (merged.hasPath("milena.cluster.port")) {
      port = readInt(merged, "milena.cluster.port", 0, 65_535);
    }
    if (options.cluster().isPresent()) {
      HostPort given = HostPort.parse("--cluster", options.cluster().get());
      bindHost = given.host();
      host = given.host();
      port = given.port();
    }
    return new ClusterSettings(
        new HostPort(host, port).connectAddress(),
        new HostPort(bindHost, port).isWildcard() ? "" : bindHost,
        joinAddresses(options, merged),
        copy(merged),
        merged.hasPath(SECRET) ? Optional.of(merged.getString(SECRET)) : Optional.empty(),
        readInt(merged, "milena.metadata.voters", 1, 99),
        duration(merged, "milena.metadata.voter-timeout"),
        sessionTimeout(merged),
        BalanceSettings.of(merged));
  }

  /**
   * Returns the value of {@link #CERTIFICATE_NAME}, or empty if the nodes issue their certificates.
   *
   * @throws StartupException if the settings for an external CA are incomplete or contradictory
   */
  static Optional<String> certificateName(Config merged) {
    if (!merged.hasPath(CERTIFICATE_DIRECTORY) && !merged.hasPath(CERTIFICATE_NAME)) {
      return Optional.empty();
    }
    if (!merged.getBoolean(SecuredDefaults.SECURE)
        || !merged.hasPath(CERTIFICATE_DIRECTORY)
        || !merged.hasPath(CERTIFICATE_NAME)
        || !merged.getString(CERTIFICATE_NAME).matches("[^*\\s]+")) {
      throw StartupException.wrongConfiguration(
          "certificates from an external CA require --secure, %s, and %s with a DNS name or URI that only this cluster's nodes have in their certificates, without a wildcard"
              .formatted(CERTIFICATE_DIRECTORY, CERTIFICATE_NAME));
    }
    if (merged.hasPath(CA_DIRECTORY) || merged.hasPath(CA_ROTATION)) {
      throw StartupException.wrongConfiguration(
          "a node with %s has no CA of its own: remove %s and %s"
              .formatted(CERTIFICATE_DIRECTORY, CA_DIRECTORY, CA_ROTATION));
    }
    return Optional.of(merged.getString(CERTIFICATE_NAME));
  }

  static boolean readBoolean(Config merged, String setting) {
    try {
      return merged.getBoolean(setting);
    } catch (ConfigException.WrongType | ConfigException.BadValue wrong) {
      throw StartupException.wrongConfiguration(
          setting + " is " + merged.getValue(setting).unwrapped() + ": it must be true or false",
          wrong);
    }
  }

  /** Returns the default cluster port for a Kafka port. */
  public static int defaultPort(int kafkaPort) {
    if (kafkaPort == 0) {
      return 0;
    }
    return kafkaPort + PORT_OFFSET > 65_535 ? kafkaPort - PORT_OFFSET : kafkaPort + PORT_OFFSET;
  }

  /**
   * Skips the ports of Kafka listeners, because it is common to have listeners on both 9092 and
   * 19092.
   */
  private static int freeOfListeners(int port, ListenerSettings listeners) {
    Set<Integer> taken =
        listeners.all().stream().map(each -> each.bind().port()).collect(Collectors.toSet());
    int free = port;
    while (free != 0 && taken.contains(free)) {
      free++;
    }
    return free;
  }

  private static List<HostPort> joinAddresses(StartOptions options, Config merged) {
    String setting = options.join().isPresent() ? "--join" : "milena.cluster.join";
    String value =
        options.join().orElseGet(() -> merged.hasPath(setting) ? merged.getString(setting) : "");
    if (value.trim().equals(JOIN_NONE)) {
      return List.of();
    }
    return Stream.of(value.split(",", -1))
        .map(String::trim)
        .filter(part -> !part.isEmpty())
        .map(part -> HostPort.parse(setting, part))
        .toList();
  }

  private static Optional<Uuid> copy(Config merged) {
    if (!merged.hasPath(COPY)) {
      return Optional.empty();
    }
    String id = merged.getString(COPY);
    try {
      return Optional.of(Uuid.fromString(id));
    } catch (IllegalArgumentException notAnId) {
      throw StartupException.wrongConfiguration(
          "%s is %s: it must be a cluster id, such as %s".formatted(COPY, id, Uuid.randomUuid()),
          notAnId);
    }
  }

  /** Reads an integer from {@code min} to {@code max}. */
  public static int readInt(Config merged, String setting, int min, int max) {
    String range = ": it must be a whole number from " + min + " to " + max;
    try {
      int value = merged.getInt(setting);
      if (value < min || value > max) {
        throw StartupException.wrongConfiguration(setting + " is " + value + range);
      }
      return value;
    } catch (ConfigException.WrongType | ConfigException.BadValue wrong) {
      throw StartupException.wrongConfiguration(
          setting + " is " + merged.getValue(setting).unwrapped() + range, wrong);
    }
  }

  /** Reads a size from 1 to {@code max} bytes. */
  public static long readBytes(Config merged, String setting, long max) {
    String message =
        "%s is %s: it must be a size, such as 10 MiB, from 1 to %d bytes"
            .formatted(setting, merged.getValue(setting).unwrapped(), max);
    try {
      long bytes = merged.getBytes(setting);
      if (bytes < 1 || bytes > max) {
        throw StartupException.wrongConfiguration(message);
      }
      return bytes;
    } catch (ConfigException | IllegalArgumentException wrong) {
      throw StartupException.wrongConfiguration(message, wrong);
    }
  }

  private static Duration sessionTimeout(Config merged) {
    String setting = "milena.cluster.session.timeout";
    Duration value = duration(merged, setting);
    if (value.compareTo(SESSION_TIMEOUT_MIN) < 0) {
      throw StartupException.wrongConfiguration(
          "%s is %d ms: it must be at least %d ms, because idle nodes send heartbeats every 400 ms"
              .formatted(setting, value.toMillis(), SESSION_TIMEOUT_MIN.toMillis()));
    }
    return value;
  }

  private static Duration duration(Config merged, String setting) {
    try {
      return Durations.ofMillis(merged.getDuration(setting, TimeUnit.MILLISECONDS));
    } catch (ConfigException.WrongType | ConfigException.BadValue wrong) {
      throw StartupException.wrongConfiguration(
          setting
              + " is "
              + merged.getValue(setting).unwrapped()
              + ": write it as a duration, such as 3600 ms",
          wrong);
    }
  }
}
