package io.milena.node.joining;

import com.typesafe.config.ConfigUtil;
import io.milena.common.files.AtomicFileWriter;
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
 * Saves the identity and address options of a node's first start in {@code DIR/milena.conf}. {@code
 * bin/milena} reads that file on every start, so the options need not be repeated. All other
 * options apply to one start only.
 */
public final class FirstStart {

  private static final Logger LOG = LoggerFactory.getLogger(FirstStart.class);

  private static final String FILE = "milena.conf";

  /** The settings that are saved if they are specified with {@code -o}. */
  private static final Set<String> SAVED =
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
   * Determines what to save. Must be called before the node starts.
   *
   * @param isSecured whether the listeners use TLS
   * @return empty if the node has run before, the file already exists, or there is nothing to save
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
          if (SAVED.contains(name)) {
            settings.put(name, value);
          }
        });
    settings.putAll(options.savedTierSettings());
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
    // Do not save "--join none": a node whose directory was emptied must not bootstrap again
    // unasked.
    settings.remove("milena.cluster.join", ClusterSettings.JOIN_NONE);
    return settings;
  }

  /**
   * Writes the file. Called when the node is ready.
   *
   * @param nodeId the node's ID. It is saved if the node joined a cluster, which may have assigned
   *     it, so that a replacement that is started with this file takes over the node's replicas.
   */
  public void save(int nodeId) {
    if (settings.containsKey("milena.cluster.join") && !settings.containsKey("broker.id")) {
      settings.putIfAbsent("node.id", Integer.toString(nodeId));
    }
    StringBuilder text = new StringBuilder();
    text.append("# This node's addresses, saved from its first start. You may edit this file. It")
        .append(" overrides config/milena.conf; --config and the command line override it.\n");
    settings.forEach((name, value) ->
        text.append(name).append(" = ").append(ConfigUtil.quoteString(value)).append('\n'));
    try {
      AtomicFileWriter.write(file, text.toString());
    } catch (IOException failure) {
      LOG.warn(
          "Cannot write {} ({}): specify this node's addresses again on the next start",
          file,
          failure.toString());
    }
  }
}
