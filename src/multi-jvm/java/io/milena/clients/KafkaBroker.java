package io.milena.clients;

import io.milena.testing.process.FreePorts;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/** Apache Kafka as a combined broker and controller process, used to compare responses. */
final class KafkaBroker implements AutoCloseable {

  private final Process process;

  /**
   * Starts Kafka without waiting until it is ready, or skips the test if it is not installed.
   *
   * @param settings the broker settings, with one listener named after its protocol; the controller
   *     listener is added
   */
  KafkaBroker(Path directory, Map<String, String> settings) throws Exception {
    String controller = "127.0.0.1:" + FreePorts.next();
    String listener = settings.get("listeners");
    String protocol = listener.substring(0, listener.indexOf(':'));
    Properties all = Utils.mkProperties(settings);
    all.putAll(
        Map.of(
            "process.roles", "broker,controller",
            "node.id", "1",
            "listeners", listener + ",CONTROLLER://" + controller,
            "listener.security.protocol.map", "CONTROLLER:PLAINTEXT," + protocol + ":" + protocol,
            "controller.listener.names", "CONTROLLER",
            "controller.quorum.bootstrap.servers", controller,
            "log.dirs", directory.resolve("data").toString(),
            "offsets.topic.replication.factor", "1",
            "transaction.state.log.replication.factor", "1",
            "transaction.state.log.min.isr", "1"));
    Path file = Files.createDirectories(directory).resolve("server.properties");
    try (Writer writer = Files.newBufferedWriter(file)) {
      all.store(writer, null);
    }
    ForeignClient.run(
        ForeignClient.java(
            "broker",
            "kafka.tools.StorageTool",
            "format",
            "--standalone",
            "--cluster-id=" + Uuid.randomUuid(),
            "--config=" + file));
    process =
        new ProcessBuilder(ForeignClient.java("broker", "kafka.Kafka", file.toString()))
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output.txt").toFile())
            .start();
  }

  @Override
  public void close() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }
}
