package io.milena.node;

import io.milena.common.ProcessLocale;
import io.milena.files.OsError;
import io.milena.node.joining.FirstStart;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.security.Security;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * The process of one node; {@code bin/milena start} runs it. Exit codes: 0 stopped as asked, 1
 * cannot start, or its disks have failed, 2 wrong arguments or configuration, 5 the port or the
 * data directory is in use.
 *
 * <p>bin/milena passes {@code milena.started} and, for a daemon, {@code milena.log}, the file that
 * the output goes to. Once it serves it prints a banner and writes {@code DIR/milena.ready}, see
 * {@link OwnFiles}.
 */
public final class Main {

  private Main() {}

  /**
   * Starts a node with the given arguments and returns once it serves; the process goes on until it
   * is stopped.
   */
  public static void main(String[] arguments) {
    long startNanos = System.nanoTime();
    ProcessLocale.useEnglish();
    NodeLogging.use();
    OsError.preload();
    // Names of nodes that are just being made are looked up again after a second, not after ten.
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    // Kafka's code hands a key in PEM to the JDK by a key store, which encrypts and decrypts it in
    // 10,000 rounds. These protect nothing: it stays in memory, and a node writes no key store.
    Security.setProperty("keystore.pkcs12.keyPbeIterationCount", "1");
    OwnFiles files = OwnFiles.of(arguments);
    Node node;
    Optional<FirstStart> first;
    try {
      StartOptions options = StartOptions.parse(arguments);
      NodeConfig config = NodeConfig.load(options);
      first = FirstStart.of(options, config.isSecured());
      node = Node.start(config);
    } catch (RuntimeException | Error failure) {
      StartupException said = StartupException.of(failure);
      LoggerFactory.getLogger(Main.class).debug("the start failed", failure);
      System.err.println("milena: " + said.getMessage());
      files.remove();
      System.exit(said.exitCode());
      return;
    }
    NodeLogging.startBackgroundWriter();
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
    System.out.print(
        Banner.of(node, millisSinceStart(startNanos), System.getProperty("milena.log", "")));
    if (Boolean.getBoolean("milena.container")) {
      System.out.print(Banner.inKafkasWords(node.nodeId()));
    }
    System.out.flush();
    var _ =
        node.failed()
            .thenAccept(
                reason -> Thread.ofPlatform().name("milena-fail").start(() -> end(node, reason)));
    first.ifPresent(FirstStart::keep);
    try {
      files.writeReady(node);
    } catch (IOException failure) {
      System.err.println("milena: cannot write milena.ready: " + failure);
    }
  }

  private static void end(Node node, String reason) {
    System.err.println("milena: node " + node.nodeId() + " ends: " + reason);
    System.exit(1);
  }

  /**
   * Since bin/milena ran the JVM, which says when in {@code milena.started} (milliseconds since
   * 1970); what it did before, such as building, does not count. Else since {@code mainNanos}.
   */
  private static long millisSinceStart(long mainNanos) {
    String started = System.getProperty("milena.started", "");
    return started.matches("\\d{1,18}")
        ? Math.max(0, System.currentTimeMillis() - Long.parseLong(started))
        : (System.nanoTime() - mainNanos) / 1_000_000;
  }
}
