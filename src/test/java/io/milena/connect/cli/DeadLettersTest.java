package io.milena.connect.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.PipelineHealth;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class DeadLettersTest {

  private static final PipelineStatus STATUS =
      new PipelineStatus(
          "a",
          "sink",
          "",
          List.of(),
          "a-errors",
          1,
          Map.of(),
          "",
          List.of(),
          PipelineHealth.UNKNOWN);

  @Test
  void rejectsConcurrentRemovalOfSameDeadLetters(@TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.start(directory, Map.of())) {
      Workers workers = CommandLine.populateCommand(new Workers(), "--bootstrap", node.bootstrap());
      try (KafkaProducer<byte[], byte[]> producer = workers.connection().producer(Map.of())) {
        producer.send(new ProducerRecord<>("a-errors", new byte[1])).get();
      }
      try (DeadLetters first = new DeadLetters(workers, STATUS);
          DeadLetters second = new DeadLetters(workers, STATUS)) {
        first.remove(_ -> true);
        assertThatThrownBy(() -> second.remove(_ -> true))
            .hasMessageContaining("removed concurrently");
      }
    }
  }

  @Test
  void retrySendsEachRecordOnceAndNeitherForgedNorOutdatedOnes(@TempDir Path directory)
      throws Exception {
    try (TestNode node = TestNode.start(directory, Map.of());
        KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (String value : List.of("a1", "b1", "a2")) {
        producer.send(new ProducerRecord<>("payments", value.substring(0, 1), value)).get();
      }
      producer.send(letter(0, "a1")).get();
      producer.send(letter(1, "b-forged")).get();
      producer.send(letter(1, "b1")).get();

      assertThat(errors(node, producer, ExitCode.CONFLICT, "--retry")).contains("2 of 3");
      assertThat(errors(node, producer, 0, "--retry --outdated drop"))
          .contains("1 sent again, 2 dropped");
      producer.send(letter(1, "b1")).get(); // The sink has read the original again.
      assertThat(errors(node, producer, 0, "--retry --outdated send"))
          .contains("0 sent again, 0 dropped, 1 sent before");

      assertThat(errors(node, producer, 0, "")).contains("no dead letters");
      assertThat(producer.send(new ProducerRecord<>("payments", "end")).get().offset())
          .isEqualTo(4);
    }
  }

  private static ProducerRecord<String, String> letter(int offset, String value) {
    var letter = new ProducerRecord<>("a-errors", value.substring(0, 1), value);
    Map.of("topic", "payments", "partition", "0", "offset", "" + offset, "connector.name", "a")
        .forEach(
            (name, text) -> letter.headers().add("__connect.errors." + name, Utils.utf8(text)));
    return letter;
  }

  /** Runs the command, after publishing the report of a worker that runs the pipeline. */
  private static String errors(
      TestNode node, KafkaProducer<String, String> producer, int exitCode, String options)
      throws Exception {
    var report = new WorkerReport("w", false, false, List.of(), List.of(STATUS));
    producer
        .send(new ProducerRecord<>("connect-reports", Utils.utf8(Messages.bytes(report))))
        .get();
    return Commands.run(
        exitCode, "connect errors a -b %s %s".formatted(node.bootstrap(), options).split(" "));
  }
}
