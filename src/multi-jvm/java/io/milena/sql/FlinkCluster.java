package io.milena.sql;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.rpc.RpcSystem;
import org.apache.flink.runtime.rpc.RpcSystemLoader;

/**
 * A Flink session cluster of separate processes. Like Flink's distribution, its class path has
 * neither Milena, nor a Kafka client, nor the planner.
 */
final class FlinkCluster implements AutoCloseable {

  static final String JOB_MANAGER = "jobmanager";

  /** Replaces the loader of the distribution, which is not among the server's libraries. */
  public static final class ClassPathRpcLoader implements RpcSystemLoader {
    @Override
    public int getLoadPriority() {
      return 0;
    }

    @Override
    public RpcSystem loadRpcSystem(Configuration configuration) {
      return ServiceLoader.load(RpcSystem.class).findFirst().orElseThrow();
    }
  }

  private final Path directory;
  private final int port = FreePorts.next();
  private final Map<String, Process> processes = new ConcurrentHashMap<>();
  private String classPath = "";

  /** Configures a cluster without starting it. Each TaskManager has two slots. */
  FlinkCluster(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    Files.writeString(
        directory.resolve("config.yaml"),
        """
        rest.address: 127.0.0.1
        rest.bind-address: 127.0.0.1
        rest.port: %d
        jobmanager.rpc.address: 127.0.0.1
        jobmanager.bind-host: 127.0.0.1
        jobmanager.rpc.port: %d
        taskmanager.host: 127.0.0.1
        taskmanager.bind-host: 127.0.0.1
        taskmanager.numberOfTaskSlots: 2
        taskmanager.cpu.cores: 1
        taskmanager.memory.task.heap.size: 256m
        taskmanager.memory.task.off-heap.size: 0m
        taskmanager.memory.framework.heap.size: 128m
        taskmanager.memory.framework.off-heap.size: 128m
        taskmanager.memory.managed.size: 128m
        taskmanager.memory.network.min: 32m
        taskmanager.memory.network.max: 32m
        taskmanager.memory.jvm-metaspace.size: 256m
        taskmanager.memory.jvm-overhead.min: 192m
        taskmanager.memory.jvm-overhead.max: 192m
        heartbeat.interval: 2 s
        heartbeat.timeout: 2 min
        pekko.ask.timeout: 2 min
        io.tmp.dirs: %s
        """
            .formatted(port, FreePorts.next(), directory));
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
  }

  String url() {
    return "http://127.0.0.1:" + port;
  }

  /** Starts the JobManager with the libraries of a running SQL server, and waits for its API. */
  void start(SqlServerProcess server) throws IOException {
    classPath = distributionFrom(server);
    launch(JOB_MANAGER, "org.apache.flink.runtime.entrypoint.StandaloneSessionClusterEntrypoint");
    awaitTaskManagers(0);
  }

  private String distributionFrom(SqlServerProcess server) throws IOException {
    String loader = ClassPathRpcLoader.class.getName();
    Path classes = directory.resolve("classes");
    Path classFile = classes.resolve(loader.replace('.', '/') + ".class");
    Files.createDirectories(classFile.getParent());
    try (InputStream bytes =
        FlinkCluster.class.getResourceAsStream(classFile.getFileName().toString())) {
      Files.write(classFile, bytes.readAllBytes());
    }
    Files.writeString(
        Files.createDirectories(classes.resolve("META-INF/services"))
            .resolve(RpcSystemLoader.class.getName()),
        loader);
    Files.writeString(
        classes.resolve("logback.xml"),
        """
        <configuration>
          <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
            <encoder><pattern>%d %level %logger{0}: %msg%n</pattern></encoder>
          </appender>
          <root level="INFO"><appender-ref ref="OUT"/></root>
        </configuration>
        """);
    return Stream.concat(
            Stream.of(classes.toString()),
            server.classPath().stream()
                .filter(jar -> jar.matches(".*/(com\\.|org\\.|commons-|slf4j-|logback-)[^/]+"))
                .filter(jar -> !jar.matches(".*/[^/]*(kafka|planner)[^/]*")))
        .collect(joining(File.pathSeparator));
  }

  void startTaskManager(String id) throws IOException {
    launch(
        id,
        "org.apache.flink.runtime.taskexecutor.TaskManagerRunner",
        "-D",
        "taskmanager.resource-id=" + id);
  }

  private void launch(String name, String... mainClassAndOptions) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath));
    command.addAll(List.of(mainClassAndOptions));
    command.addAll(List.of("--configDir", directory.toString()));
    processes.put(
        name,
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log(name).toFile()))
            .start());
  }

  Path log(String name) {
    return directory.resolve(name + ".log");
  }

  void awaitTaskManagers(int count) {
    Await.await("Flink has " + count + " TaskManagers")
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> get("/overview").path("taskmanagers").asInt(-1) >= count);
  }

  /** Returns a resource of Flink's REST API. */
  JsonNode get(String path) throws IOException {
    try (InputStream body = URI.create(url() + path).toURL().openStream()) {
      return new JsonMapper().readTree(body);
    }
  }

  /** Returns the IDs of the jobs that have not ended. */
  List<String> activeJobs() throws IOException {
    return get("/jobs")
        .path("jobs")
        .valueStream()
        .filter(job -> !job.path("status").asText().matches("FAILED|CANCELED|FINISHED"))
        .map(job -> job.path("id").asText())
        .toList();
  }

  /** Sends SIGKILL to the JobManager or a TaskManager, and waits for it to exit. */
  void kill(String name) {
    NodeProcess.kill(processes.remove(name));
  }

  @Override
  public void close() {
    processes.keySet().forEach(this::kill);
  }
}
