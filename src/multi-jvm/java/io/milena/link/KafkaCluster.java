package io.milena.link;

import io.milena.clients.ForeignClient;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/** Apache Kafka brokers as processes, with the jars of a profile of bench/pom.xml. */
final class KafkaCluster implements AutoCloseable {

  private final Path directory;
  private final Path jars;
  private final List<String> addresses = new ArrayList<>();
  private final Map<String, Process> processes = new HashMap<>();

  /** Downloads the jars if necessary, and starts nothing. */
  KafkaCluster(Path directory, String profile, int brokers) throws Exception {
    this.directory = Files.createDirectories(directory);
    jars = Path.of("target/bench/jars", profile).toAbsolutePath();
    if (!Files.exists(jars.resolve(".complete"))) {
      ForeignClient.run(
          "mvn",
          "-q",
          "-B",
          "-f",
          "bench/pom.xml",
          "-P",
          profile,
          "prepare-package",
          "-Djars=" + jars);
      Files.writeString(jars.resolve(".complete"), "");
    }
    for (int id = 0; id < brokers; id++) {
      addresses.add("127.0.0.1:" + FreePorts.next());
    }
  }

  String bootstrap() {
    return String.join(",", addresses);
  }

  /** Starts brokers that are also controllers. The client listener is named CLIENT. */
  void startWithRaft(String protocol, Map<String, String> more, String... formatOptions)
      throws Exception {
    List<String> voters = new ArrayList<>();
    for (int id = 0; id < addresses.size(); id++) {
      voters.add(id + "@127.0.0.1:" + FreePorts.next());
    }
    String clusterId = Uuid.randomUuid().toString();
    for (int id = 0; id < addresses.size(); id++) {
      Map<String, String> settings = new HashMap<>(more);
      settings.putAll(
          Map.of(
              "process.roles",
              "broker,controller",
              "node.id",
              "" + id,
              "controller.quorum.voters",
              String.join(",", voters),
              "controller.listener.names",
              "CONTROLLER",
              "inter.broker.listener.name",
              "BROKER",
              "listeners",
              "CLIENT://%s,BROKER://127.0.0.1:%d,CONTROLLER://%s"
                  .formatted(addresses.get(id), FreePorts.next(), voters.get(id).substring(2)),
              "listener.security.protocol.map",
              "CONTROLLER:PLAINTEXT,BROKER:PLAINTEXT,CLIENT:" + protocol));
      configure(id, settings);
      List<String> format =
          java(
              "kafka.tools.StorageTool",
              "format",
              "--cluster-id=" + clusterId,
              "--config=" + file(id));
      format.addAll(List.of(formatOptions));
      ForeignClient.run(format.toArray(String[]::new));
      start(id);
    }
  }

  /** Starts ZooKeeper and one broker. */
  void startWithZooKeeper() throws Exception {
    int port = FreePorts.next();
    launch(
        "zookeeper",
        java(
            "-Dzookeeper.admin.enableServer=false",
            "-Dzookeeper.jmx.log4j.disable=true",
            "org.apache.zookeeper.server.ZooKeeperServerMain",
            "" + port,
            directory.resolve("zookeeper").toString()));
    configure(
        0,
        Map.of(
            "broker.id",
            "0",
            "listeners",
            "PLAINTEXT://" + bootstrap(),
            "zookeeper.connect",
            "127.0.0.1:" + port,
            "zookeeper.connection.timeout.ms",
            "120000"));
    start(0);
  }

  private void configure(int id, Map<String, String> settings) throws IOException {
    Properties all = Utils.mkProperties(settings);
    all.putAll(
        Map.of(
            "log.dirs",
            directory.resolve("data-" + id).toString(),
            "offsets.topic.num.partitions",
            "2",
            "transaction.state.log.num.partitions",
            "2",
            "log.cleaner.dedupe.buffer.size",
            "4000000",
            "log.cleaner.backoff.ms",
            "500"));
    List.of("default", "offsets.topic", "transaction.state.log")
        .forEach(name -> all.put(name + ".replication.factor", "" + addresses.size()));
    List.of("min.insync.replicas", "transaction.state.log.min.isr")
        .forEach(name -> all.put(name, "" + Math.min(2, addresses.size())));
    write(file(id), Utils.propsToStringMap(all));
  }

  private Path file(int id) {
    return directory.resolve(id + ".properties");
  }

  private List<String> java(String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "-Xmx384m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                jars + "/*"));
    command.addAll(List.of(arguments));
    return command;
  }

  private void launch(String name, List<String> command) throws IOException {
    Path log =
        Files.createDirectories(Path.of("target/test-logs")).resolve("link-kafka-" + name + ".log");
    processes.put(
        name,
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start());
  }

  /** Starts or restarts a broker without waiting until it is ready. */
  void start(int id) throws IOException {
    launch("" + id, java("kafka.Kafka", file(id).toString()));
  }

  void kill(int id) {
    NodeProcess.kill(processes.remove("" + id));
  }

  static Path write(Path file, Map<String, String> settings) throws IOException {
    try (Writer writer = Files.newBufferedWriter(file)) {
      Utils.mkProperties(settings).store(writer, null);
    }
    return file;
  }

  @Override
  public void close() {
    processes.values().forEach(NodeProcess::kill);
  }
}
