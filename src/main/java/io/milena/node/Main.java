package io.milena.node;

import io.milena.common.Clock;
import io.milena.common.ProcessLocale;
import io.milena.common.files.OsError;
import io.milena.common.files.OutputCap;
import io.milena.common.files.TemporaryDirectory;
import io.milena.node.joining.FirstStart;
import io.milena.node.monitoring.NodeLogging;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Security;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * The entry point of a node process, which {@code bin/milena start} runs. The exit code is 0 after
 * a requested shutdown, 1 if the node cannot start or its disks have failed, 2 for invalid
 * arguments or configuration, and 5 if a port or the data directory is in use.
 *
 * <p>{@code milena start} passes the system property {@code milena.started} and, for a daemon,
 * {@code milena.log}, which names the log file. When the node is ready, it prints a banner and
 * writes {@code DIR/milena.ready} (see {@link ProcessFiles}).
 */
public final class Main {

  private Main() {}

  /**
   * Starts a node with the given arguments and returns when it is ready. The process keeps running
   * until it is stopped.
   */
  public static void main(String[] arguments) {
    long startNanos = Clock.system().monotonicNanos();
    ProcessLocale.useEnglish();
    TemporaryDirectory.retain();
    NodeLogging.use();
    OsError.preload();
    // Retry failed DNS lookups after one second instead of ten: other nodes may just be starting.
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    // Kafka passes a PEM key to the JDK through a key store, which encrypts and decrypts it with
    // 10,000 iterations. That protects nothing here, because the key store never leaves memory.
    Security.setProperty("keystore.pkcs12.keyPbeIterationCount", "1");
    ProcessFiles files = ProcessFiles.of(arguments);
    Node node;
    Optional<FirstStart> first;
    StartOptions options = null;
    try {
      NodeLogging.openFile();
      NodeLogging.checkFormat();
      options = StartOptions.parse(arguments);
      NodeConfig config = NodeConfig.load(options);
      first = FirstStart.of(options, config.isSecured());
      node = Node.start(config);
    } catch (RuntimeException | Error failure) {
      StartupException startupFailure = StartupException.of(failure);
      LoggerFactory.getLogger(Main.class).debug("Startup failed", failure);
      String message = String.valueOf(startupFailure.getMessage());
      System.err.println("milena: " + (options == null ? message : options.withOrigins(message)));
      files.remove();
      System.exit(startupFailure.exitCode());
      return;
    }
    NodeLogging.startBackgroundWriter();
    if (!NodeLogging.file().isEmpty()) {
      OutputCap.keep(Path.of(NodeLogging.file()).resolveSibling("milena.out"), Clock.system());
    }
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  try {
                    node.stop();
                  } finally {
                    NodeLogging.stopBackgroundWriter();
                  }
                  files.remove();
                },
                "milena-stop"));
    Banner banner = Banner.of(node, millisSinceStart(startNanos));
    print(banner.text(NodeLogging.file()));
    if (Boolean.getBoolean("milena.container")) {
      print(Banner.kafkaStartupMessages(node.nodeId()));
    }
    var _ =
        node.failed()
            .thenAccept(reason ->
                Thread.ofPlatform().name("milena-fatal-exit").start(() -> exit(node, reason)));
    first.ifPresent(start -> start.save(node.nodeId()));
    node.observeHttp(() -> {
      try {
        files.writeReady(node, banner);
      } catch (IOException failure) {
        System.err.println("milena: cannot write milena.ready: " + failure);
      }
    });
  }

  private static void print(String text) {
    if (NodeLogging.isJson()) {
      LoggerFactory.getLogger(Main.class).info(text.strip());
    } else {
      System.out.print(text);
      System.out.flush();
    }
  }

  private static void exit(Node node, String reason) {
    System.err.println("milena: node " + node.nodeId() + " is exiting: " + reason);
    System.exit(1);
  }

  /**
   * Returns the time since {@code milena start} launched the JVM ({@code milena.started}, in
   * milliseconds since the epoch), which excludes earlier steps such as building. Without that
   * property, returns the time since {@code mainNanos}.
   */
  private static long millisSinceStart(long mainNanos) {
    String started = System.getProperty("milena.started", "");
    return started.matches("\\d{1,18}")
        ? Math.max(0, Clock.system().wallClockMs() - Long.parseLong(started))
        : (Clock.system().monotonicNanos() - mainNanos) / 1_000_000;
  }
}
