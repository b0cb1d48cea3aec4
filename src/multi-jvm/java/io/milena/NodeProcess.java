package io.milena;

import io.milena.node.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;

/**
 * A real node process, started from the build output ({@link NodeJvm}), that tests can kill, pause
 * and restart.
 */
public final class NodeProcess implements AutoCloseable {

  /** The default heap size. */
  public static final int HEAP_MEGABYTES = 256;

  private static final Duration START_TIMEOUT = Duration.ofSeconds(120);

  /**
   * The network location of a node.
   *
   * @param host the address that it listens on
   * @param port the port of its Kafka listener
   * @param entry a command prefix, such as {@code ip netns exec NAME}; it must exec the node, so
   *     that the PID is the node's
   */
  public record Location(String host, int port, List<String> entry) {

    /**
     * Returns a location on the loopback interface, with a port that stays free across restarts.
     */
    public static Location onLoopback() throws IOException {
      return new Location("127.0.0.1", FreePorts.next(), List.of());
    }
  }

  private final Path data;
  private final Location location;
  private final Path output;
  private final List<String> settings;
  private int heapMegabytes = HEAP_MEGABYTES;
  private Optional<Path> release = Optional.empty();
  private Process process;

  /**
   * Creates a node without starting it.
   *
   * @param output the file that receives the node's output
   */
  public NodeProcess(Path data, Location location, Path output, List<String> settings) {
    this.data = data;
    this.location = location;
    this.output = output;
    this.settings = new ArrayList<>(settings);
    // A test run that is interrupted must not leave nodes behind.
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> {
              if (process != null) {
                process.destroyForcibly();
              }
            }));
  }

  /**
   * Starts a node with the given data directory, on a port that stays free across restarts, and
   * waits until it is ready.
   */
  public static NodeProcess start(Path data, String... settings) throws Exception {
    NodeProcess node =
        new NodeProcess(data, Location.onLoopback(), data.resolve("output.txt"), List.of(settings));
    node.start();
    return node;
  }

  /** Adds a KEY=VALUE setting, which takes effect at the next start. */
  public void setting(String setting) {
    settings.add(setting);
  }

  /** Sets the heap size, which takes effect at the next start. */
  public void heapMegabytes(int size) {
    heapMegabytes = size;
  }

  /**
   * Selects the code for the next start.
   *
   * @param checkout the directory in which another release was built, or empty for this build
   */
  public void release(Optional<Path> checkout) {
    release = checkout;
  }

  /** Starts or restarts the process and waits until it is ready. */
  public void start() throws Exception {
    launch();
    awaitReady();
  }

  /** Starts or restarts the process without waiting. */
  public void launch() throws IOException {
    launch(release.isPresent() ? List.of(NodeJvm.COMPILER) : NodeJvm.flags());
  }

  void launch(List<String> flags) throws IOException {
    Files.createDirectories(data);
    Files.deleteIfExists(ready());
    List<String> command = new ArrayList<>(location.entry());
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flags);
    Path home = release.orElse(Path.of("")).toAbsolutePath();
    command.addAll(
        List.of(
            "@" + home.resolve("config/jvm.options"),
            "-Xmx" + heapMegabytes + "m",
            "-cp",
            NodeJvm.classPath(home.resolve("target")),
            "io.milena.node.Main",
            "--data",
            data.toString(),
            "--kafka",
            bootstrap()));
    if (settings.stream().noneMatch(setting -> setting.startsWith("milena.http="))) {
      command.addAll(List.of("--http", "off"));
    }
    // Replicas stay where a test put them when a node joins or a disk fills up.
    if (settings.stream().noneMatch(setting -> setting.startsWith("auto.replica.rebalance."))) {
      command.addAll(List.of("-o", "auto.replica.rebalance.enable=false"));
    }
    for (String setting : settings) {
      command.add("-o");
      command.add(setting);
    }
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
            .start();
  }

  /** Waits until the launched process is ready. */
  public void awaitReady() throws Exception {
    try {
      Await.await("the node is ready")
          .atMost(START_TIMEOUT)
          .failFast(() -> !process.isAlive())
          .until(this::isReady);
    } catch (ConditionTimeoutException | TerminalFailureException failure) {
      process.destroyForcibly();
      throw new IllegalStateException("the node did not start:\n" + output(), failure);
    }
  }

  private Path ready() {
    return data.resolve("milena.ready");
  }

  private boolean isReady() throws IOException {
    return Long.toString(process.pid()).equals(readyProperties().getProperty("pid"));
  }

  private Properties readyProperties() throws IOException {
    Properties properties = new Properties();
    if (Files.exists(ready())) {
      try (var reader = Files.newBufferedReader(ready())) {
        properties.load(reader);
      }
    }
    return properties;
  }

  /** Returns the HOST:PORT of the HTTP listener, which may change with each start. */
  public String http() throws IOException {
    return readyProperties().getProperty("http");
  }

  public String bootstrap() {
    return location.host() + ":" + location.port();
  }

  public Path data() {
    return data;
  }

  public long pid() {
    return process.pid();
  }

  /** Sends SIGKILL and waits for the process to exit. */
  public void kill() throws InterruptedException {
    process.destroyForcibly();
    process.waitFor();
  }

  /** Returns whether the process is running. A paused process counts as running. */
  public boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** Suspends the process with SIGSTOP. Its connections stay open. */
  public void pause() throws Exception {
    signal(process, "STOP");
  }

  /** Resumes the process with SIGCONT. */
  public void resume() throws Exception {
    signal(process, "CONT");
  }

  /** Sends a process a signal, such as STOP. */
  public static void signal(Process process, String name) throws Exception {
    String pid = Long.toString(process.pid());
    int exit = new ProcessBuilder("kill", "-" + name, pid).inheritIO().start().waitFor();
    if (exit != 0) {
      throw new IllegalStateException("kill -" + name + " " + pid + ": exit code " + exit);
    }
  }

  /** Sends SIGTERM without waiting. */
  public void signalTermination() {
    process.destroy();
  }

  /** Sends SIGTERM, waits for the process to exit and returns its exit code. */
  public int terminate() throws InterruptedException {
    process.destroy();
    return process.waitFor();
  }

  /** Returns the output of all incarnations of the node. */
  public String output() throws IOException {
    return new String(Files.readAllBytes(output), StandardCharsets.UTF_8);
  }

  @Override
  public void close() throws InterruptedException {
    if (process != null) {
      kill();
    }
  }
}
