package io.milena.node.joining;

import com.typesafe.config.ConfigUtil;
import io.milena.files.AtomicFileWriter;
import io.milena.node.disks.DataDirectory;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the command line of a node's first start says of where the node is: kept as {@code
 * DIR/milena.conf}, which bin/milena reads at every start, so that the node comes back there
 * without being told again. What it says of how the node works holds for that start only.
 */
public final class FirstStart {

  private static final Logger LOG = LoggerFactory.getLogger(FirstStart.class);

  private static final String FILE = "milena.conf";

  /** Settings that are kept where {@code -o} gives them. */
  private static final Set<String> KEPT =
      Set.of(
          "node.id",
          "broker.id",
          "broker.rack",
          "listeners",
          "advertised.listeners",
          "listener.security.protocol.map",
          "inter.broker.listener.name",
          "security.inter.broker.protocol",
          "controller.listener.names",
          "milena.http",
          SecuredDefaults.SECURE,
          "milena.cluster.host",
          "milena.cluster.port",
          "milena.cluster.join");

  private final Path file;
  private final Map<String, String> settings;

  private FirstStart(Path file, Map<String, String> settings) {
    this.file = file;
    this.settings = settings;
  }

  /**
   * Looks before the node starts.
   *
   * @param isSecured whether its listeners are encrypted
   * @return empty where the node has served before, has a file already, or there is nothing to keep
   */
  public static Optional<FirstStart> of(StartOptions options, boolean isSecured) {
    Path file = options.dataDirectory().resolve(FILE);
    Map<String, String> settings =
        settings(options, isSecured ? SecuredDefaults.PROTOCOL : "PLAINTEXT");
    return settings.isEmpty()
            || Files.exists(file)
            || DataDirectory.hasServed(options.dataDirectory())
        ? Optional.empty()
        : Optional.of(new FirstStart(file, settings));
  }

  private static Map<String, String> settings(StartOptions options, String protocol) {
    Map<String, String> settings = new LinkedHashMap<>();
    options
        .overrides()
        .forEach((name, value) -> {
          if (KEPT.contains(name)) {
            settings.put(name, value);
          }
        });
    options.kafka().ifPresent(address -> settings.put("listeners", protocol + "://" + address));
    options.http().ifPresent(address -> settings.put("milena.http", address));
    options
        .cluster()
        .map(address -> HostPort.parse("--cluster", address))
        .ifPresent(address -> {
          settings.put("milena.cluster.host", address.host());
          settings.put("milena.cluster.port", Integer.toString(address.port()));
        });
    options.join().ifPresent(addresses -> settings.put("milena.cluster.join", addresses));
    // Founding is for once: whoever empties the directory is to think again.
    settings.remove("milena.cluster.join", ClusterSettings.JOIN_NONE);
    return settings;
  }

  /** The node serves: from now on it is found there. */
  public void keep() {
    StringBuilder text = new StringBuilder();
    text.append("# Where this node is, from the command line of its first start; yours to edit. It")
        .append(" wins over config/milena.conf, --config and the command line over it.\n");
    settings.forEach((name, value) ->
        text.append(name).append(" = ").append(ConfigUtil.quoteString(value)).append('\n'));
    try {
      AtomicFileWriter.write(file, text.toString());
    } catch (IOException failure) {
      LOG.warn(
          "{} cannot be written ({}): the next start must name this node's addresses again",
          file,
          failure.toString());
    }
  }
}
