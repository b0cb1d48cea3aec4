package io.milena.node.settings;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeRole;
import io.milena.security.ServerPlugins;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A node's configuration. Settings that Kafka also has use Kafka's names, at the top level of a
 * HOCON file. Milena's own settings are under {@code milena}, and Akka's under {@code akka}.
 *
 * @param dataDirectory the directory that stores the node's data
 * @param kafka the settings with Kafka's names, as strings
 * @param listeners the Kafka listeners
 * @param security the TLS configuration of the listeners, whose certificates are reloaded while the
 *     node runs
 * @param http the address of the HTTP listener; port -1 disables it
 * @param isHttpAutomatic whether that address is a default, so that another port may be used
 * @param cluster the cluster membership settings
 * @param akka Akka's settings and Milena's own dispatchers
 * @param files the files from which the settings were read
 */
public record NodeConfig(
    Path dataDirectory,
    Map<String, String> kafka,
    ListenerSettings listeners,
    NodeSecurity security,
    HostPort http,
    boolean isHttpAutomatic,
    ClusterSettings cluster,
    Config akka,
    ConfigFiles files) {

  /**
   * The defaults of all Milena and Akka settings: Milena's values for Akka, with the libraries'
   * defaults as a fallback.
   */
  static final Config DEFAULTS =
      ConfigFactory.parseURL(requireNonNull(NodeConfig.class.getResource("/milena-akka.conf")))
          .withFallback(ConfigFactory.defaultReference(LibraryDefaults.INSTANCE));

  /** The prefix of an HTTP address that enables TLS. */
  private static final String HTTPS = "https://";

  private static final String AUTO = "auto";

  /**
   * Loads the configuration.
   *
   * @param options the command line, which overrides the files
   * @throws StartupException if a file is missing or malformed, or if a value is invalid
   */
  public static NodeConfig load(StartOptions options) {
    Sources sources = Sources.of(options, System.getenv());
    Config akka = sources.merged().withFallback(DEFAULTS).resolve();
    boolean isSecured = akka.getBoolean(SecuredDefaults.SECURE);
    ListenerSettings listeners =
        ListenerSettings.of(sources.kafka(), isSecured ? Optional.empty() : options.kafka());
    Map<String, String> kafka = ControllerQuorum.withListenerSecurity(sources.kafka(), listeners);
    String httpAddress = options.http().orElseGet(() -> akka.getString("milena.http"));
    HostPort http =
        switch (httpAddress) {
          case "off" -> new HostPort("", -1);
          case AUTO -> HttpPortSettings.automatic(akka);
          default ->
              HostPort.parse(
                  options.http().isPresent() ? "--http" : "milena.http",
                  httpAddress.startsWith(HTTPS)
                      ? httpAddress.substring(HTTPS.length())
                      : httpAddress);
        };
    boolean isHttpEncrypted = http.port() >= 0 && (isSecured || httpAddress.startsWith(HTTPS));
    return new NodeConfig(
        options.dataDirectory(),
        kafka,
        listeners,
        NodeSecurity.of(
            kafka,
            listeners,
            isHttpEncrypted,
            isSecured ? Optional.of(options.dataDirectory()) : Optional.empty(),
            ClusterSettings.certificateName(akka)),
        http,
        httpAddress.equals(AUTO),
        ClusterSettings.of(options, akka, listeners),
        akka,
        new ConfigFiles(options, sources));
  }

  /**
   * Returns a copy in which dynamically assigned ports are replaced by those that were actually
   * bound.
   *
   * @param bound the listeners with their actual ports
   */
  public NodeConfig at(ListenerSettings bound, NodeImage.ClusterAddress clusterAddress) {
    return new NodeConfig(
        dataDirectory,
        kafka,
        bound,
        security,
        http,
        isHttpAutomatic,
        cluster.at(clusterAddress.port()),
        akka,
        files);
  }

  /**
   * Returns whether {@code milena.secure} is set: clients authenticate over TLS and need ACLs, and
   * nodes join with a token.
   */
  public boolean isSecured() {
    return akka.getBoolean(SecuredDefaults.SECURE);
  }

  /** Returns whether the node has {@code process.roles=controller}. */
  public boolean isControllerOnly() {
    return NodeRole.of(kafka) == NodeRole.CONTROLLER;
  }

  /**
   * Returns the controllers' listener if this node is a broker that joins through it. Such a node
   * never bootstraps a cluster.
   *
   * @throws StartupException if the node cannot use that listener
   */
  public Optional<KafkaListener> controllerListenerToJoin() {
    return ControllerQuorum.listenerToJoin(kafka, listeners, cluster.join());
  }

  /** Returns the node's plugin path. The caller closes the plugins that it creates there. */
  public ServerPlugins plugins() {
    return ServerPlugins.on(akka.getString(ServerPlugins.PATH_CONFIG));
  }

  /** Returns a setting by its Kafka name, or the given default. */
  public String kafka(String name, String otherwise) {
    return kafka.getOrDefault(name, otherwise);
  }

  /**
   * Returns {@code log.dirs}, or else {@code log.dir}. An empty list stands for the {@code
   * partitions} directory in the data directory, and so does an entry that is the data directory
   * itself.
   */
  public List<Path> logDirs() {
    return DataLocation.directories(kafka).stream()
        .map(path ->
            DataLocation.isSame(path, dataDirectory) ? dataDirectory.resolve("partitions") : path)
        .toList();
  }

  /** Returns an integer setting by its Kafka name, or the given default. */
  public int kafkaInt(String name, int otherwise) {
    String value = kafka.get(name);
    if (value == null) {
      return otherwise;
    }
    try {
      return Integer.parseInt(value.trim());
    } catch (NumberFormatException notANumber) {
      throw StartupException.wrongConfiguration(
          name + " is '" + value + "': it must be a whole number", notANumber);
    }
  }

  /** Returns a long setting by its Kafka name, or the given default. */
  public long kafkaLong(String name, long otherwise) {
    String value = kafka.get(name);
    if (value == null) {
      return otherwise;
    }
    try {
      return Long.parseLong(value.trim());
    } catch (NumberFormatException notANumber) {
      throw StartupException.wrongConfiguration(
          name + " is '" + value + "': it must be a whole number", notANumber);
    }
  }
}
