package io.milena.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigSyntax;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import com.typesafe.config.ConfigValueType;
import io.milena.common.files.TextFile;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.NodeRole;
import io.milena.tier.TierSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The merged configuration files and command line. Later files override earlier ones, and the
 * command line overrides all files.
 *
 * @param merged all settings, each at its path
 * @param kafka the settings with Kafka's names, as strings
 * @param origins the file or the option from which each setting has its value, by name
 */
record Sources(Config merged, Map<String, String> kafka, Map<String, String> origins) {

  private static final String JOIN = "milena.cluster.join";
  private static final String VOTERS = "milena.metadata.voters";

  /** The token is passed in the environment, because other users can see a command line. */
  private static final String TOKEN_VARIABLE = "MILENA_TOKEN";

  /** A service sets this variable, which the previous release ignores after a rollback. */
  private static final String KEYS_VARIABLE = "MILENA_KEYS";

  /**
   * Kafka's default, which applies with a properties file. Otherwise a node listens on loopback
   * only.
   */
  private static final String KAFKAS_LISTENERS = "PLAINTEXT://:9092";

  /**
   * Reads and merges the sources.
   *
   * @throws StartupException if a file is missing or cannot be read
   */
  static Sources of(StartOptions options, Map<String, String> environment) {
    List<Config> sources = new ArrayList<>();
    for (Path path : options.configFiles()) {
      if (!Files.isRegularFile(path)) {
        throw StartupException.wrongConfiguration(
            "configuration file " + path + " does not exist: check --config");
      }
      sources.add(
          PropertiesFile.isPropertiesFile(path)
              ? properties(path, environment)
              : withTierUrl(parse(path)));
    }
    sources.add(overrides(options));
    Config merged = ConfigFactory.empty();
    for (Config source : sources) {
      merged = source.withFallback(merged);
    }
    merged = merged.resolve();
    // In one HOCON file, a later milena.tier.* setting silently replaces the string milena.tier.
    if (merged.hasPath(TierSettings.ROOT)
        && !merged.hasPathOrNull(TierConfigs.URL)
        && !merged.hasPath(TierSettings.RESTORE_FROM)) {
      throw StartupException.wrongConfiguration(
          "there are milena.tier.* settings, but no bucket: set milena.tier.url=s3://BUCKET/PREFIX,"
              + " or remove them");
    }
    Map<String, String> kafka = new TreeMap<>();
    for (Config source : sources) {
      kafka.putAll(kafkaSettings(source.resolveWith(merged)));
    }
    if (options.configFiles().stream().anyMatch(PropertiesFile::isPropertiesFile)) {
      if (!kafka.containsKey("listeners") && !kafka.getOrDefault("host.name", "").isBlank()) {
        throw StartupException.wrongConfiguration(
            ("host.name is not supported, so the node would listen on all interfaces: set"
                    + " listeners=PLAINTEXT://%s:%s instead")
                .formatted(kafka.get("host.name"), kafka.getOrDefault("port", "9092")));
      }
      kafka.putIfAbsent("listeners", KAFKAS_LISTENERS);
    }
    List<String> others = ControllerQuorum.names(kafka);
    if (!others.isEmpty() && !merged.hasPath(JOIN)) {
      merged = merged.withValue(JOIN, ConfigValueFactory.fromAnyRef(String.join(",", others)));
    }
    if (NodeRole.of(kafka) == NodeRole.CONTROLLER
        && !merged.hasPath(VOTERS)
        && others.size() > NodeConfig.DEFAULTS.getInt(VOTERS)) {
      merged = merged.withValue(VOTERS, ConfigValueFactory.fromAnyRef(others.size()));
    }
    String token = environment.get(TOKEN_VARIABLE);
    if (token != null && !token.isBlank()) {
      merged = merged.withValue(ClusterSettings.TOKEN, ConfigValueFactory.fromAnyRef(token));
    }
    String keys = environment.getOrDefault(KEYS_VARIABLE, "");
    if (!keys.isBlank() && !merged.hasPath(SecuredDefaults.KEY_DIRECTORY)) {
      merged = merged.withValue(SecuredDefaults.KEY_DIRECTORY, ConfigValueFactory.fromAnyRef(keys));
    }
    if (merged.hasPath(SecuredDefaults.SECURE) && merged.getBoolean(SecuredDefaults.SECURE)) {
      SecuredDefaults.apply(options, kafka);
    }
    return new Sources(merged, kafka, origins(options, sources));
  }

  private static Map<String, String> origins(StartOptions options, List<Config> sources) {
    Map<String, String> origins = new TreeMap<>();
    for (Config source : sources) {
      addOrigins("", source.root(), origins);
    }
    options.overrides().keySet().forEach(name -> origins.put(name, "the command line"));
    options.kafka().ifPresent(_ -> origins.put(ListenerSettings.LISTENERS, "--kafka"));
    options.http().ifPresent(_ -> origins.put("milena.http", "--http"));
    options.join().ifPresent(_ -> origins.put(JOIN, "--join"));
    options.cluster().ifPresent(_ -> origins.put("milena.cluster.host", "--cluster"));
    options.cluster().ifPresent(_ -> origins.put("milena.cluster.port", "--cluster"));
    return origins;
  }

  private static void addOrigins(String prefix, ConfigObject object, Map<String, String> origins) {
    object.forEach((key, value) -> {
      if (value instanceof ConfigObject nested) {
        addOrigins(prefix + key + ".", nested, origins);
      } else {
        ConfigOrigin origin = value.origin();
        origins.put(
            prefix + key,
            origin.filename() == null || origin.lineNumber() < 0
                ? origin.description()
                : origin.filename() + ":" + origin.lineNumber());
      }
    });
  }

  /**
   * Reads a properties file. Kafka's names are quoted, because Kafka has both {@code a.b} and
   * {@code a.b.c}, which cannot both be paths in one HOCON tree.
   */
  private static Config properties(Path path, Map<String, String> environment) {
    Map<String, String> settings = new HashMap<>();
    PropertiesFile.read(path, environment)
        .forEach((name, value) ->
            settings.put(
                isKafkas(name) ? ConfigUtil.quoteString(name) : StartOptions.fullName(name),
                value));
    return ConfigFactory.parseMap(settings, path.toString());
  }

  /**
   * Expands the short name of the bucket's URL, which cannot be a path beside its other settings.
   */
  private static Config withTierUrl(Config file) {
    Config resolved = file.resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
    return resolved.hasPath(TierSettings.ROOT)
            && resolved.getValue(TierSettings.ROOT).valueType() == ConfigValueType.STRING
        ? resolved.withValue(TierConfigs.URL, resolved.getValue(TierSettings.ROOT))
        : file;
  }

  private static boolean isKafkas(String name) {
    return !name.startsWith("akka.") && !name.startsWith("milena.");
  }

  private static Config parse(Path path) {
    try {
      // The parser would replace invalid bytes. A pipe can be read only once.
      if (Files.isRegularFile(path)) {
        TextFile.requireUtf8(path);
      }
      return ConfigFactory.parseFile(
          path.toFile(), ConfigParseOptions.defaults().setSyntax(ConfigSyntax.CONF));
    } catch (IOException | ConfigException failure) {
      throw StartupException.wrongConfiguration(
          "configuration file " + path + " cannot be read: " + failure.getMessage(), failure);
    }
  }

  private static Config overrides(StartOptions options) {
    Config config = ConfigFactory.empty();
    for (Map.Entry<String, String> entry : options.overrides().entrySet()) {
      try {
        config =
            ConfigFactory.parseMap(
                    Map.of(
                        ConfigUtil.joinPath(ConfigUtil.splitPath(entry.getKey())),
                        entry.getValue()),
                    "-o " + entry.getKey())
                .withFallback(config);
      } catch (ConfigException failure) {
        throw StartupException.wrongConfiguration(
            "-o " + entry.getKey() + ": " + failure.getMessage(), failure);
      }
    }
    return config;
  }

  private static Map<String, String> kafkaSettings(Config source) {
    Map<String, String> settings = new TreeMap<>();
    for (Map.Entry<String, ConfigValue> entry : source.entrySet()) {
      String name = String.join(".", ConfigUtil.splitPath(entry.getKey()));
      if (isKafkas(name)) {
        settings.put(name, text(entry.getValue()));
      }
    }
    return settings;
  }

  private static String text(ConfigValue value) {
    Object plain = value.unwrapped();
    if (plain instanceof List<?> list) {
      return String.join(",", list.stream().map(String::valueOf).toList());
    }
    return String.valueOf(plain);
  }
}
