package io.milena.sql.scaling;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.clients.ForeignClient;
import io.milena.node.Await;
import io.milena.sql.cli.SqlLibraries;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import io.milena.testing.process.Watchdog;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A Flink session cluster of separate processes with one core each. Like a distribution of Flink,
 * they have neither Milena's classes, nor Kafka's, nor the planner.
 */
final class FlinkProcesses implements AutoCloseable {

  private static final String LOGGING =
      """
      <configuration>
        <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
          <encoder><pattern>%date %level %logger{0}: %message%n</pattern></encoder>
        </appender>
        <root level="INFO"><appender-ref ref="out"/></root>
      </configuration>
      """;

  private final Path directory;
  private final int restPort = FreePorts.next();
  private final List<String> classPath = new ArrayList<>();
  private final List<Process> processes = new ArrayList<>();
  private final List<Path> logs = new ArrayList<>();

  /** Prepares a cluster without starting a process. Their logs are in {@code target/test-logs}. */
  FlinkProcesses(Path directory) throws Exception {
    this.directory = Files.createDirectories(directory);
    Files.writeString(
        directory.resolve("config.yaml"),
        """
        jobmanager.rpc.address: 127.0.0.1
        jobmanager.rpc.port: %d
        jobmanager.bind-host: 127.0.0.1
        rest.address: 127.0.0.1
        rest.bind-address: 127.0.0.1
        rest.port: %d
        taskmanager.host: 127.0.0.1
        taskmanager.bind-host: 127.0.0.1
        io.tmp.dirs: %s
        web.tmpdir: %<s
        heartbeat.interval: 1 s
        execution.checkpointing.num-retained: 3
        cluster.registration.error-delay: 1 s
        cluster.registration.max-timeout: 2 s
        jobmanager.adaptive-scheduler.submission.resource-stabilization-timeout: 1 s
        taskmanager.numberOfTaskSlots: 4
        taskmanager.load-balance.mode: SLOTS
        taskmanager.cpu.cores: 1
        taskmanager.memory.task.heap.size: 512m
        taskmanager.memory.task.off-heap.size: 0m
        taskmanager.memory.framework.heap.size: 128m
        taskmanager.memory.framework.off-heap.size: 128m
        taskmanager.memory.managed.size: 512m
        taskmanager.memory.network.min: 64m
        taskmanager.memory.network.max: 64m
        taskmanager.memory.jvm-metaspace.size: 512m
        taskmanager.memory.jvm-overhead.min: 192m
        taskmanager.memory.jvm-overhead.max: 192m
        """
            .formatted(FreePorts.next(), restPort, directory.resolve("tmp")));
    Files.createDirectories(directory.resolve("tmp"));
    Files.writeString(directory.resolve("logback.xml"), LOGGING);
    Files.writeString(
        Files.createDirectories(directory.resolve("META-INF/services"))
            .resolve("org.apache.flink.runtime.rpc.RpcSystemLoader"),
        ClassPathRpc.class.getName());
    String loader = ClassPathRpc.class.getName().replace('.', '/') + ".class";
    Files.createDirectories(directory.resolve(loader).getParent());
    Files.copy(Path.of("target/test-classes", loader), directory.resolve(loader));
    classPath.add(directory.toString());
    addJars(SqlLibraries.install(), "(?!.*(kafka|planner)).*");
    addJars(Path.of("target/lib"), "(slf4j|logback|snappy|lz4)-.*");
  }

  private void addJars(Path libraries, String pattern) throws IOException {
    try (Stream<Path> jars = Files.list(libraries)) {
      jars.filter(jar -> jar.getFileName().toString().matches(pattern))
          .forEach(jar -> classPath.add(jar.toAbsolutePath().toString()));
    }
  }

  String url() {
    return "http://127.0.0.1:" + restPort;
  }

  Process startJobManager(String scheduler) throws IOException {
    return start(
        "entrypoint.StandaloneSessionClusterEntrypoint", "-Djobmanager.scheduler=" + scheduler);
  }

  Process startTaskManager() throws IOException {
    return start("taskexecutor.TaskManagerRunner");
  }

  private Process start(String main, String... options) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                ForeignClient.JAVA,
                "-Xmx640m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:ReservedCodeCacheSize=240m",
                "-XX:ActiveProcessorCount=1",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote", // Each job loads its classes again.
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Djava.io.tmpdir=" + directory.resolve("tmp"),
                "-cp",
                String.join(File.pathSeparator, classPath),
                "org.apache.flink.runtime." + main,
                "--configDir",
                directory.toString()));
    command.addAll(List.of(options));
    logs.add(
        Files.createDirectories(Path.of("target/test-logs").toAbsolutePath())
            .resolve("flink-%d-%d.log".formatted(restPort, logs.size())));
    processes.add(Watchdog.start(command, logs.getLast()));
    return processes.getLast();
  }

  void awaitTaskManagers(int count) {
    Await.await(count + " task managers")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> get("/overview").path("taskmanagers").asInt() == count);
  }

  JsonNode get(String resource) throws IOException {
    try (InputStream body = URI.create(url() + resource).toURL().openStream()) {
      return new JsonMapper().readTree(body);
    }
  }

  /** Returns the text of all logs, and of the pages of the current job manager. */
  String everythingVisible() throws IOException {
    StringBuilder text = new StringBuilder(get("/jobmanager/config").toString());
    for (String job : get("/jobs").findValuesAsText("id")) {
      for (String page : List.of("", "/config", "/plan", "/exceptions", "/checkpoints")) {
        text.append(get("/jobs/" + job + page));
      }
    }
    for (Path log : logs) {
      text.append(Files.readString(log, StandardCharsets.ISO_8859_1));
    }
    return text.toString();
  }

  @Override
  public void close() {
    processes.forEach(NodeProcess::kill);
  }
}
