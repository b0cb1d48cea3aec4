package io.milena.connect.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Output;
import io.milena.connect.pipeline.message.PipelineHealth;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.node.TestNode;
import io.milena.share.Redriver;
import io.milena.share.Redriver.Result;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class DeadLettersTest {

  @Test
  void rejectsConcurrentRemovalOfSameDeadLetters(@TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.start(directory, Map.of())) {
      Workers workers = CommandLine.populateCommand(new Workers(), "--bootstrap", node.bootstrap());
      try (KafkaProducer<byte[], byte[]> producer = workers.connection().producer(Map.of())) {
        producer.send(new ProducerRecord<>("a-errors", new byte[1])).get();
      }
      PipelineStatus status =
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
      try (DeadLetters first = new DeadLetters(workers, status);
          DeadLetters second = new DeadLetters(workers, status)) {
        first.remove(_ -> true);
        assertThatThrownBy(() -> second.remove(_ -> true))
            .hasMessageContaining("removed concurrently");
      }
    }
  }

  @Test
  void deadLetterThatDiffersFromSourceRecordIsOutdatedAndTheOtherIsSentOnce(@TempDir Path directory)
      throws Exception {
    try (TestNode node = TestNode.start(directory, Map.of())) {
      try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
        producer.send(new ProducerRecord<>("payments", "genuine")).get();
        for (String value : List.of("genuine", "forged")) {
          ProducerRecord<String, String> letter = new ProducerRecord<>("a-errors", value);
          Map.of("topic", "payments", "partition", "0", "offset", "0", "connector.name", "a")
              .forEach((name, message) ->
                  letter.headers().add("__connect.errors." + name, Utils.utf8(message)));
          producer.send(letter).get();
        }
      }
      try (DeadLetters letters =
          new DeadLetters(
              CommandLine.populateCommand(new Workers(), "--bootstrap", node.bootstrap()),
              new PipelineStatus(
                  "a",
                  "sink",
                  "",
                  List.of(),
                  "a-errors",
                  2,
                  Map.of(),
                  "",
                  List.of(),
                  PipelineHealth.UNKNOWN))) {
        List<Result> results = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
          letters.send(
              _ -> true,
              new Redriver.Options(false, false, false),
              new Output(),
              (_, outcome) -> results.add(outcome.result()));
        }
        assertThat(results)
            .containsExactly(
                Result.SENT, Result.OUTDATED, Result.ALREADY_SENT, Result.ALREADY_SENT);
      }
    }
  }
}
