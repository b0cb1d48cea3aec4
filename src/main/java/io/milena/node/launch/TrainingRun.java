package io.milena.node.launch;

import io.milena.cli.DataDirectory;
import io.milena.cli.Progress;
import io.milena.node.Banner;
import io.milena.node.settings.JmxSettings;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.utils.Utils;

/**
 * Trains a startup cache on one node of a temporary three-node cluster. The node serves some
 * requests, then takes over leadership from another node and hands it off again, both under load.
 * The JVM writes the cache when the node exits.
 */
final class TrainingRun implements AutoCloseable {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(10);

  /** If the producer takes longer to start, the cache is only slightly less complete. */
  private static final Duration PRODUCER_STARTUP = Duration.ofSeconds(2);

  private final long startNanos = System.nanoTime();
  private final JavaCommands commands;
  private final NodeKind kind;
  private final Path log;
  private final Path directory;
  private final Thread shutdownHook = new Thread(this::cleanUp, "milena-stop");
  private final List<Process> processes = new ArrayList<>();
  private final List<Path> partialCaches = new ArrayList<>();
  private boolean isClosed;

  /** Creates a run whose processes write to {@code log}. */
  TrainingRun(JavaCommands commands, NodeKind kind, Path log) throws IOException {
    this.commands = commands;
    this.kind = kind;
    this.log = log;
    this.directory = Files.createTempDirectory("milena-training");
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /** Writes the caches. A cache appears at its path only when it is complete. */
  void train(Path nodeCache, Optional<Path> cliCache, Path cliParser)
      throws IOException, InterruptedException {
    var _ =
        DataDirectories.create(data(2).path()); // The first node thereby gets a small heap, too.
    List<String> options = List.of("-o", "default.replication.factor=3", "--http", "off");
    Process trained = startNode(1, recordingFlags(nodeCache), options, Map.of());
    Banner node = awaitReady(1, trained);
    String bootstrap = node.kafkaAddresses().getFirst();
    Process second = startPeer(2, bootstrap);
    Process third = startPeer(3, bootstrap);
    var _ = awaitReady(2, second);
    var _ = awaitReady(3, third);

    List<String> cliFlags = new ArrayList<>();
    if (cliCache.isPresent()) {
      cliFlags.addAll(recordingFlags(cliCache.get()));
      cliFlags.add("-Xbootclasspath/a:" + cliParser);
    }
    awaitExit(start(commands.cli(cliFlags, "train", "--bootstrap", bootstrap)));
    if (cliCache.isPresent()) {
      publish(cliCache.get());
    }
    String load = "perf produce milena-moving --partitions 6 --records 1000000 --rate 500";
    Process producer =
        start(
            commands.cli(
                List.of(), (load + " -X linger.ms=0 --bootstrap " + bootstrap).split(" ", -1)));
    Thread.sleep(PRODUCER_STARTUP);
    second.destroy();
    awaitExit(second);
    second = startPeer(2, bootstrap);
    var _ = awaitReady(2, second);

    trained.destroy();
    long stopNanos = System.nanoTime();
    while (trained.isAlive() && Banner.read(data(1), trained.toHandle()).isPresent()) {
      pause(stopNanos);
    }
    // The node has stopped. Writing the cache is faster without the other processes.
    List.of(producer, second, third).forEach(Process::destroyForcibly);
    awaitExit(trained);
    publish(nodeCache);
  }

  @Override
  public void close() {
    cleanUp();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException _) {
      // A signal has ended the run, and the process is exiting.
    }
  }

  private synchronized List<String> recordingFlags(Path cache) {
    partialCaches.add(partial(cache));
    return List.of(
        "-XX:AOTCacheOutput=" + partial(cache),
        // Cached machine code would tie the cache to the instruction set of this processor.
        "-XX:+UnlockDiagnosticVMOptions",
        "-XX:-AOTAdapterCaching",
        // With method profiles, a starting node compiles its startup code, which it never runs
        // again.
        "-XX:-AOTRecordTraining",
        // Otherwise, the JVM warns about each class from a signed jar, which it cannot cache.
        "-Xlog:aot*=error,cds*=error");
  }

  private static Path partial(Path cache) {
    return Path.of(cache + ".tmp");
  }

  private static void publish(Path cache) throws IOException {
    if (partial(cache).toFile().length() == 0) {
      throw new IOException("the JVM did not write " + cache.getFileName());
    }
    Files.move(partial(cache), cache, StandardCopyOption.ATOMIC_MOVE);
  }

  private Process startPeer(int number, String bootstrap) throws IOException, InterruptedException {
    Map<String, String> environment = Map.of();
    if (kind.isSecured() && !Files.exists(data(number).path().resolve("metadata"))) {
      Path token = directory.resolve("token");
      List<String> command = commands.cli(List.of(), "token", "--bootstrap", bootstrap);
      awaitExit(start(builder(command).redirectOutput(token.toFile())));
      environment = Map.of("MILENA_TOKEN", Files.readString(token).strip());
    }
    List<String> options = List.of("--http", "off", "--join", bootstrap);
    return startNode(number, List.of("-XX:TieredStopAtLevel=1"), options, environment);
  }

  private Process startNode(
      int number, List<String> flags, List<String> options, Map<String, String> environment)
      throws IOException {
    DataDirectory data = DataDirectories.create(data(number).path());
    List<String> arguments = new ArrayList<>(List.of("--data", data.path().toString()));
    arguments.addAll(List.of("--kafka", "127.0.0.1:0"));
    if (kind.isSecured()) {
      arguments.addAll(List.of("-o", "milena.secure=true"));
      arguments.addAll(List.of("-o", "milena.key-directory=" + directory.resolve("keys")));
    }
    // The JMX port in the environment belongs to the real node.
    arguments.addAll(List.of("-o", JmxSettings.PORT + "=off"));
    arguments.addAll(options);
    // The node logs as a daemon does, so that the cache includes the classes for that.
    JavaCommands daemon = commands.withProperty("milena.log=" + log);
    ProcessBuilder builder = builder(daemon.nodeWithoutDefaults(data, flags, arguments));
    builder.environment().putAll(environment);
    return start(builder);
  }

  private DataDirectory data(int number) {
    return new DataDirectory(directory.resolve("node-" + number));
  }

  private ProcessBuilder builder(List<String> command) {
    return new ProcessBuilder(command)
        .redirectInput(new File("/dev/null"))
        .redirectOutput(Redirect.appendTo(log.toFile()))
        .redirectError(Redirect.appendTo(log.toFile()));
  }

  private Process start(List<String> command) throws IOException {
    return start(builder(command));
  }

  private synchronized Process start(ProcessBuilder builder) throws IOException {
    if (isClosed) {
      throw new IOException("the training was interrupted");
    }
    processes.add(builder.start());
    return processes.getLast();
  }

  private Banner awaitReady(int number, Process node) throws IOException, InterruptedException {
    long stepNanos = System.nanoTime();
    while (node.isAlive()) {
      Optional<Banner> banner = Banner.read(data(number), node.toHandle());
      if (banner.isPresent()) {
        return banner.get();
      }
      pause(stepNanos);
    }
    throw new IOException("a node exited before it was ready");
  }

  private void awaitExit(Process process) throws IOException, InterruptedException {
    long stepNanos = System.nanoTime();
    while (process.isAlive()) {
      pause(stepNanos);
    }
  }

  private void pause(long stepNanos) throws IOException, InterruptedException {
    if (Progress.since(stepNanos).compareTo(STEP_TIMEOUT) > 0) {
      throw new IOException("a step took more than " + STEP_TIMEOUT.toMinutes() + " minutes");
    }
    Progress.show("training", Progress.since(startNanos));
    Thread.sleep(POLL_INTERVAL);
  }

  private synchronized void cleanUp() {
    isClosed = true;
    for (Process process : processes) {
      List<ProcessHandle> children = process.descendants().toList(); // a child writes the cache
      var _ = process.destroyForcibly().onExit().join();
      children.forEach(ProcessHandle::destroyForcibly);
    }
    try {
      Utils.delete(directory.toFile());
      for (Path cache : partialCaches) {
        Files.deleteIfExists(cache);
        Files.deleteIfExists(Path.of(cache + ".config"));
      }
    } catch (IOException e) {
      Progress.report("cannot delete the temporary files of the training: " + e);
    }
  }
}
