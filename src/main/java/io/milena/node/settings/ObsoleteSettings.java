package io.milena.node.settings;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Map;

/**
 * Rejects the former names of renamed settings. An unknown setting only causes a warning, so a node
 * would otherwise start with the default in place of the configured value.
 */
final class ObsoleteSettings {

  private static final Map<String, String> NEW_NAMES =
      Map.of(
          "milena.cluster.copy", "milena.cluster.copy-id",
          "milena.cluster.silence.timeout", "milena.cluster.session.timeout",
          "milena.http-port.connections-max", "milena.http-port.max-connections",
          "milena.http-port.head-timeout", "milena.http-port.request-header-timeout",
          "milena.http-port.hosts", "milena.http-port.allowed-hosts",
          "milena.http-port.stall-timeout", "milena.http-port.write-timeout");

  private ObsoleteSettings() {}

  /**
   * Checks that the configuration uses no former name.
   *
   * @throws StartupException if it does; the message gives the new names
   */
  static void reject(Config config) {
    List<String> found =
        NEW_NAMES.keySet().stream()
            .filter(config::hasPath)
            .sorted()
            .map(name -> name + " has been renamed to " + NEW_NAMES.get(name))
            .toList();
    if (!found.isEmpty()) {
      throw StartupException.wrongConfiguration(
          String.join("; ", found) + ": update the configuration");
    }
  }
}
