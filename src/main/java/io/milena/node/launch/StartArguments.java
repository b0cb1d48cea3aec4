package io.milena.node.launch;

import io.milena.cli.CliException;
import io.milena.cli.DurationConverter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@code milena start}, which {@code io.milena.cli.StartCommand} documents.
 *
 * @param nodes the size of the local cluster, or 0 for a single node
 * @param nodeArguments the options that are passed to every node unchanged
 */
record StartArguments(
    Optional<Path> data,
    Optional<String> kafka,
    Optional<String> http,
    int nodes,
    boolean isDaemon,
    boolean isSecure,
    boolean isDebug,
    Optional<Duration> readyTimeout,
    List<String> nodeArguments) {

  /**
   * Parses the options.
   *
   * @throws CliException with exit code 2 if they are invalid
   */
  static StartArguments parse(List<String> arguments) {
    Path data = null;
    String kafka = null;
    String http = null;
    String singleNodeOption = null;
    Duration readyTimeout = null;
    int nodes = 0;
    boolean isDaemon = false;
    boolean isSecure = false;
    boolean isDebug = false;
    List<String> nodeArguments = new ArrayList<>();
    Deque<String> remaining = new ArrayDeque<>(arguments);
    while (!remaining.isEmpty()) {
      String option = nextOption(remaining);
      switch (option) {
        case "--daemon" -> isDaemon = true;
        case "--debug" -> isDebug = true;
        case "--secure" -> {
          isSecure = true;
          nodeArguments.addAll(List.of("-o", "milena.secure=true"));
        }
        case "--data" -> {
          String directory = value(option, remaining);
          data = directory.isEmpty() ? null : Path.of(directory);
        }
        case "--kafka" -> kafka = address(option, remaining);
        case "--http" -> http = address(option, remaining, "off", "auto");
        case "--cluster" -> {
          singleNodeOption = option;
          nodeArguments.addAll(List.of(option, address(option, remaining)));
        }
        case "--join" -> {
          singleNodeOption = option;
          nodeArguments.addAll(List.of(option, address(option, remaining, "none")));
        }
        case "--nodes" -> nodes = nodeCount(value(option, remaining));
        case "--ready-timeout" -> readyTimeout = timeout(value(option, remaining));
        case "--config" -> nodeArguments.addAll(List.of(option, file(value(option, remaining))));
        case "-o" -> nodeArguments.addAll(List.of(option, setting(value(option, remaining))));
        default -> throw usage("unknown option: " + option);
      }
    }
    if (nodes > 0) {
      checkClusterOptions(singleNodeOption, kafka);
    }
    return new StartArguments(
        Optional.ofNullable(data),
        Optional.ofNullable(kafka),
        Optional.ofNullable(http),
        nodes,
        isDaemon,
        isSecure,
        isDebug,
        Optional.ofNullable(readyTimeout),
        List.copyOf(nodeArguments));
  }

  /** Returns the exception for an invalid option or environment variable of {@code start}. */
  static CliException usage(String message) {
    return CliException.usage(message + "\nTry: bin/milena start --help");
  }

  /** Returns whether a Kafka configuration file or a setting may specify log directories. */
  boolean maySpecifyLogDirectories() {
    for (String argument : nodeArguments) {
      if (argument.endsWith(".properties") || argument.contains("log.dir")) {
        return true;
      }
    }
    return false;
  }

  /** Removes the next option. The value of {@code --name=value} or {@code -okey=value} remains. */
  private static String nextOption(Deque<String> remaining) {
    String argument = remaining.removeFirst();
    int equals = argument.indexOf('=');
    if (argument.startsWith("--") && equals > 0) {
      remaining.addFirst(argument.substring(equals + 1));
      return argument.substring(0, equals);
    }
    if (argument.startsWith("-o") && argument.length() > 2) {
      remaining.addFirst(argument.substring(2));
      return "-o";
    }
    return argument;
  }

  private static String value(String option, Deque<String> remaining) {
    if (remaining.isEmpty()) {
      throw usage(option + " requires a value");
    }
    return remaining.removeFirst();
  }

  private static String address(String option, Deque<String> remaining, String... keywords) {
    String value = value(option, remaining);
    if (!List.of(keywords).contains(value) && !value.matches(".*:[0-9]{1,9}")) {
      throw usage(option + " " + value + ": expected HOST:PORT");
    }
    return value;
  }

  private static int nodeCount(String value) {
    if (!value.matches("[1-9][0-9]?")) {
      throw usage("--nodes " + value + ": expected a number from 1 to 99");
    }
    return Integer.parseInt(value);
  }

  private static Duration timeout(String value) {
    try {
      return new DurationConverter().convert(value);
    } catch (RuntimeException _) {
      throw usage("--ready-timeout " + value + ": expected seconds, or a duration such as 5m");
    }
  }

  private static String file(String value) {
    if (!Files.isReadable(Path.of(value))) {
      throw usage("--config " + value + ": no such file, or not readable");
    }
    return Path.of(value).toAbsolutePath().toString();
  }

  private static String setting(String value) {
    if (value.indexOf('=') <= 0) {
      throw usage("-o " + value + ": expected KEY=VALUE");
    }
    return value;
  }

  private static void checkClusterOptions(
      @Nullable String singleNodeOption, @Nullable String kafka) {
    if (singleNodeOption != null) {
      throw usage(
          singleNodeOption
              + " cannot be combined with --nodes, which connects the local nodes automatically");
    }
    if (kafka != null && kafka.endsWith(":0")) {
      throw usage(
          "--kafka %s: --nodes requires a fixed port for the first node; the other nodes use the following ports"
              .formatted(kafka));
    }
  }
}
