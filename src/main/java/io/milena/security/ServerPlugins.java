package io.milena.security;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.utils.Utils;

/**
 * Loads implementations of the server-side plugin interfaces of {@code kafka-clients}, and closes
 * them when the node stops. Thread-safe.
 *
 * <p>All jars share one class loader, whose parent is the node's. That matches Kafka's {@code libs}
 * directory: plugins can share classes and static state, and the node's own libraries take
 * precedence.
 */
public final class ServerPlugins implements AutoCloseable {

  /** The setting that lists the directories and jars to load plugins from, separated by commas. */
  public static final String PATH_CONFIG = "milena.server.plugin.path";

  /** The environment variable with further plugins, in the syntax of Java's class path. */
  private static final String CLASS_PATH_VARIABLE = "MILENA_PLUGIN_CLASSPATH";

  /** A node that restarts within its process must not load its plugins a second time. */
  private static final Map<List<Path>, ClassLoader> LOADERS = new ConcurrentHashMap<>();

  private final List<Path> path;
  private final Queue<AutoCloseable> instances = new ConcurrentLinkedQueue<>();

  private ServerPlugins(List<Path> path) {
    this.path = path;
  }

  /**
   * Returns the plugins on a path, followed by those in {@code MILENA_PLUGIN_CLASSPATH}. No file is
   * read until a plugin is used.
   *
   * @param path the value of {@link #PATH_CONFIG}; blank for {@code server-plugins} in the
   *     installation directory
   */
  public static ServerPlugins on(String path) {
    return on(path, System.getenv().getOrDefault(CLASS_PATH_VARIABLE, ""));
  }

  static ServerPlugins on(String path, String classPath) {
    Stream<Path> entries =
        path.isBlank()
            ? Stream.of(Path.of(System.getProperty("milena.home", ""), "server-plugins"))
            : Stream.of(path.split(","))
                .map(String::strip)
                .filter(entry -> !entry.isEmpty())
                .map(Path::of);
    Stream<Path> further =
        Stream.of(classPath.split(":"))
            .filter(entry -> !entry.isBlank())
            .map(entry -> Path.of(entry.replaceFirst("\\*(\\.jar)?$", "")));
    return new ServerPlugins(Stream.concat(entries, further).map(Path::toAbsolutePath).toList());
  }

  /**
   * Loads the class that a setting names.
   *
   * @throws ConfigException if it cannot be loaded or does not implement the interface
   */
  public <T> Class<? extends T> load(String setting, String className, Class<T> type) {
    try {
      return Class.forName(className.strip(), false, loader()).asSubclass(type);
    } catch (ClassNotFoundException missing) {
      throw new ConfigException(
          "%s is %s, which was not found: put its jar and dependencies into %s (%s)%s"
              .formatted(
                  setting,
                  className,
                  describePath(),
                  PATH_CONFIG,
                  setting.equals(PluginAuthorizer.CONFIG)
                      ? ", or use org.apache.kafka.metadata.authorizer.StandardAuthorizer for the"
                          + " built-in ACLs"
                      : ", or remove the setting"));
    } catch (ClassCastException wrongType) {
      throw new ConfigException(
          "%s is %s, which does not implement %s".formatted(setting, className, type.getName()));
    } catch (LinkageError broken) {
      throw failure(setting, className, broken);
    }
  }

  /**
   * Creates and configures a plugin, which is closed together with this object.
   *
   * @throws ConfigException if it cannot be loaded, created or configured
   */
  public <T> T create(
      String setting, String className, Class<T> type, Consumer<? super T> configure) {
    Class<? extends T> loaded = load(setting, className, type);
    try {
      return call(() -> {
        T plugin = Utils.newInstance(loaded);
        if (plugin instanceof AutoCloseable closeable) {
          instances.add(closeable);
        } else if (plugin instanceof AuthenticateCallbackHandler handler) {
          instances.add(handler::close);
        }
        configure.accept(plugin);
        return plugin;
      });
    } catch (KafkaException failure) {
      throw failure(setting, className, failure);
    }
  }

  /**
   * Runs plugin code with the plugins' context class loader, which libraries use to find services.
   *
   * @throws KafkaException for any failure of the code, including a missing dependency or a stack
   *     overflow, which a client can cause in a plugin that matches names against a pattern
   */
  public <T> T call(Callable<T> code) {
    Thread thread = Thread.currentThread();
    ClassLoader previous = thread.getContextClassLoader();
    thread.setContextClassLoader(loader());
    try {
      return code.call();
    } catch (KafkaException | OutOfMemoryError failure) {
      throw failure;
    } catch (Exception | Error failure) {
      throw new KafkaException(failure.toString(), failure);
    } finally {
      thread.setContextClassLoader(previous);
    }
  }

  /**
   * Returns settings as Kafka passes them to security plugins: its own with their defaults and
   * types, and all others as strings.
   *
   * @throws ConfigException for an invalid value
   */
  public Map<String, Object> securityConfigs(Map<String, String> settings) {
    Map<String, Object> configs = new HashMap<>(settings);
    configs.putAll(call(() -> BrokerSecurityConfigs.CONFIG_DEF.parse(settings)));
    return configs;
  }

  /** Returns settings in which those with a prefix override those without it. */
  public static Map<String, String> withOverrides(Map<String, String> settings, String prefix) {
    Map<String, String> merged = new HashMap<>(settings);
    settings.forEach((name, value) -> {
      if (name.startsWith(prefix)) {
        merged.put(name.substring(prefix.length()), value);
      }
    });
    return merged;
  }

  /** Returns an object for the same path whose plugins are closed separately. */
  public ServerPlugins newScope() {
    return new ServerPlugins(path);
  }

  /** Closes the plugins that were created so far. */
  @Override
  public void close() {
    for (AutoCloseable plugin = instances.poll(); plugin != null; plugin = instances.poll()) {
      Utils.closeQuietly(plugin, "plugin " + plugin.getClass().getName());
    }
  }

  ConfigException failure(String setting, String className, Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    ConfigException explained =
        new ConfigException(
            cause instanceof ClassNotFoundException
                ? "%s is %s, which needs the class %s: add its jar to %s"
                    .formatted(setting, className, cause.getMessage(), describePath())
                : "%s is %s, which failed to start: %s%s"
                    .formatted(
                        setting,
                        className,
                        failure.getMessage(),
                        String.valueOf(failure.getMessage())
                                .contains(String.valueOf(cause.getMessage()))
                            ? ""
                            : " (" + cause + ")"));
    explained.initCause(failure);
    return explained;
  }

  private String describePath() {
    return path.stream().map(Path::toString).collect(Collectors.joining(" or "));
  }

  private ClassLoader loader() {
    return LOADERS.computeIfAbsent(path, ServerPlugins::createLoader);
  }

  private static ClassLoader createLoader(List<Path> path) {
    List<URL> urls = new ArrayList<>();
    for (Path entry : path.stream().filter(Files::exists).toList()) {
      try (Stream<Path> files = Files.walk(entry, FileVisitOption.FOLLOW_LINKS)) {
        for (Path jar : files.filter(file -> file.toString().endsWith(".jar")).sorted().toList()) {
          urls.add(jar.toUri().toURL());
        }
        if (Files.isDirectory(entry)) {
          urls.add(entry.toUri().toURL()); // for classes and resources outside of jars
        }
      } catch (IOException | UncheckedIOException failure) {
        throw new ConfigException("The plugins in %s cannot be read: %s".formatted(entry, failure));
      }
    }
    return new URLClassLoader(
        "server-plugins", urls.toArray(URL[]::new), ServerPlugins.class.getClassLoader());
  }
}
