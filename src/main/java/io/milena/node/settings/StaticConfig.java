package io.milena.node.settings;

import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.config.TierConfigs;
import io.milena.replication.actor.LogDirectories;
import io.milena.tier.TierSettings;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigException;

/**
 * Builds a node's static configuration from its files and command line, under Kafka's names. Admin
 * tools display it.
 */
public final class StaticConfig {

  private StaticConfig() {}

  public static Map<String, String> of(NodeConfig config, int nodeId, LogDirectories directories) {
    Map<String, String> settings = new HashMap<>(config.kafka());
    settings.put("node.id", Integer.toString(nodeId));
    settings.put("broker.id", Integer.toString(nodeId));
    settings.putAll(config.listeners().described());
    settings.put(
        "log.dirs",
        directories.paths().stream().map(StaticConfig::absolute).collect(Collectors.joining(",")));
    settings.computeIfPresent(
        CordonedDirs.CONFIG, (_, _) -> String.join(",", cordoned(config).entries()));
    TierSettings.of(config.akka())
        .ifPresent(tier -> {
          settings.put(TierConfigs.URL, tier.url());
          settings.put(TierConfigs.SYSTEM_ENABLE, "true");
        });
    return Map.copyOf(settings);
  }

  /**
   * Returns the static value of {@code cordoned.log.dirs}, with absolute paths.
   *
   * @throws StartupException for an entry that is not a log directory of the node
   */
  public static CordonedDirs cordoned(NodeConfig config) {
    CordonedDirs cordoned =
        new CordonedDirs(
            CordonedDirs.parse(config.kafka().get(CordonedDirs.CONFIG)).entries().stream()
                .map(entry -> entry.equals(CordonedDirs.ALL) ? entry : absolute(Path.of(entry)))
                .toList());
    List<Path> directories =
        config.logDirs().isEmpty()
            ? List.of(config.dataDirectory().resolve("partitions"))
            : config.logDirs();
    try {
      cordoned.validate(directories.stream().map(StaticConfig::absolute).toList());
    } catch (ConfigException invalid) {
      throw StartupException.wrongConfiguration(String.valueOf(invalid.getMessage()), invalid);
    }
    return cordoned;
  }

  private static String absolute(Path path) {
    return path.toAbsolutePath().normalize().toString();
  }
}
