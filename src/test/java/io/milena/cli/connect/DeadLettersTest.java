package io.milena.cli.connect;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.TestNode;
import io.milena.pipeline.message.PipelineStatus;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class DeadLettersTest {

  @Test
  void ofTwoCommandsThatSawTheSameLettersTheSecondIsRefused(@TempDir Path directory)
      throws Exception {
    try (TestNode node = TestNode.start(directory, Map.of())) {
      Workers workers = CommandLine.populateCommand(new Workers(), "--bootstrap", node.bootstrap());
      try (KafkaProducer<byte[], byte[]> producer = workers.connection().producer(Map.of())) {
        producer.send(new ProducerRecord<>("a-errors", new byte[1])).get();
      }
      PipelineStatus status =
          new PipelineStatus("a", "sink", "", List.of(), "a-errors", 1, "", List.of());
      try (DeadLetters first = new DeadLetters(workers, status);
          DeadLetters second = new DeadLetters(workers, status)) {
        first.takeOut(_ -> true, _ -> true);
        assertThatThrownBy(() -> second.takeOut(_ -> true, _ -> true))
            .hasMessageContaining("taken out meanwhile");
      }
    }
  }
}
