package io.milena.node.settings;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.milena.metadata.image.NodeImage;
import io.milena.security.ServerPlugins;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A node's configuration: Kafka's own names for everything Kafka has a name for, at the top level
 * of a HOCON file; what is Milena's own under {@code milena}, and Akka's under {@code akka}.
 *
 * @param dataDirectory where everything is kept
 * @param kafka the settings with Kafka's names, as strings
 * @param listeners for the Kafka protocol
 * @param security what they ask of connections; its certificates are renewed while the node runs
 * @param http where to listen for HTTP, port -1 for not at all
 * @param isHttpAutomatic whether nobody has named that address, so that another port will do
 * @param cluster how the node belongs to a cluster
 * @param akka Akka's settings and Milena's own dispatchers
 */
public record NodeConfig(
    Path dataDirectory,
    Map<String, String> kafka,
    ListenerSettings listeners,
    NodeSecurity security,
    HostPort http,
    boolean isHttpAutomatic,
    ClusterSettings cluster,
    Config akka) {

  /** Every setting of Milena's own and of Akka's: the libraries', and how Milena runs Akka. */
  static final Config DEFAULTS =
      ConfigFactory.parseURL(requireNonNull(NodeConfig.class.getResource("/milena-akka.conf")))
          .withFallback(ConfigFactory.defaultReference(LibraryDefaults.INSTANCE));

  /** Before the address of an HTTP port that speaks TLS. */
  private static final String HTTPS = "https://";

  private static final String AUTO = "auto";

  /**
   * Puts a configuration together.
   *
   * @param options what the command line says; it wins over the file
   * @throws StartupException for a file that is not there or not HOCON, or a value that is not what
   *     it should be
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
                  "--http",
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
            isSecured ? Optional.of(options.dataDirectory()) : Optional.empty()),
        http,
        httpAddress.equals(AUTO),
        ClusterSettings.of(options, akka, listeners),
        akka);
  }

  /**
   * The same with ports that are known by now in place of those that were left open.
   *
   * @param bound the listeners, with the ports they got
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
        akka);
  }

  /** Whether clients log in over TLS and need rights, and nodes join by a token. */
  public boolean isSecured() {
    return akka.getBoolean(SecuredDefaults.SECURE);
  }

  /** Returns the node's plugin path. The caller closes the plugins that it creates there. */
  public ServerPlugins plugins() {
    return ServerPlugins.on(akka.getString(ServerPlugins.PATH_CONFIG));
  }

  /** A setting with Kafka's name, or what to use without it. */
  public String kafka(String name, String otherwise) {
    return kafka.getOrDefault(name, otherwise);
  }

  /**
   * {@code log.dirs}, else {@code log.dir}; empty for the directory in the data directory, which
   * also stands for the data directory itself.
   */
  public List<Path> logDirs() {
    return DataLocation.directories(kafka).stream()
        .map(path ->
            DataLocation.isSame(path, dataDirectory) ? dataDirectory.resolve("partitions") : path)
        .toList();
  }

  /** A whole number with Kafka's name. */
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

  /** A whole number with Kafka's name. */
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
