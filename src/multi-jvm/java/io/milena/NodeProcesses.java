package io.milena;

import io.milena.testing.process.NodeJvm;
import io.milena.testing.process.NodeProcess;
import io.milena.testing.process.NodeProcess.Location;
import io.milena.testing.process.StartupCache;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Creates node processes from the build output of a checkout. */
public final class NodeProcesses {

  /** {@code -Pfaults} sets this to 4, so that it measures nodes as they run in production. */
  private static final String COMPILER =
      "-XX:TieredStopAtLevel=" + Integer.getInteger("milena.nodes.compiler", 1);

  private static NodeJvm thisBuild;

  private NodeProcesses() {}

  /** {@code bin/test} builds no jar, and sets this to the class path for nodes. */
  private static final String UNPACKAGED = System.getProperty("milena.nodes.classpath");

  /** Training a startup cache takes a minute, so only suites that start many nodes enable it. */
  private static final boolean HAS_STARTUP_CACHE = Boolean.getBoolean("milena.nodes.cache");

  /** Returns the JVM for this build. The first call after a build may train its startup cache. */
  public static synchronized NodeJvm thisBuild() throws IOException {
    if (UNPACKAGED != null) {
      return new NodeJvm(
          Path.of(System.getProperty("java.home")),
          Path.of("config").toAbsolutePath(),
          Stream.of(UNPACKAGED.split(File.pathSeparator)).map(Path::of).toList(),
          List.of(COMPILER));
    }
    if (!HAS_STARTUP_CACHE) {
      return builtIn(Path.of(""));
    }
    if (thisBuild == null) {
      try {
        thisBuild =
            StartupCache.addTo(builtIn(Path.of("")), Path.of("target/test-aot").toAbsolutePath());
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while training the startup cache");
      }
    }
    return thisBuild;
  }

  /** Returns the JVM for the release that was built in a checkout, without a startup cache. */
  public static NodeJvm builtIn(Path checkout) throws IOException {
    Path home = checkout.toAbsolutePath();
    Path javaHome = Path.of(System.getProperty("java.home"));
    return NodeJvm.of(javaHome, home.resolve("config"), home.resolve("target")).withFlags(COMPILER);
  }

  /** Creates a node of this build without starting it. */
  public static NodeProcess create(Path data, Location location, Path output, List<String> settings)
      throws IOException {
    return new NodeProcess(thisBuild(), data, location, output, settings);
  }

  /** Starts a node of this build on the loopback interface, and waits until it is ready. */
  public static NodeProcess start(Path data, String... settings)
      throws IOException, InterruptedException {
    NodeProcess node =
        create(data, Location.onLoopback(), data.resolve("output.txt"), List.of(settings));
    node.start();
    return node;
  }
}
