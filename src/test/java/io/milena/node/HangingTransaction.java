package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.Checkpoint;
import io.milena.storage.ForgedLogs;
import io.milena.storage.manifest.LogManifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;

/** Creates a hanging transaction, unknown to any coordinator, in partition 0 of topic {@code t}. */
public final class HangingTransaction {

  /** The settings that the node needs. */
  public static final Map<String, String> SETTINGS =
      Map.of("transaction.state.log.num.partitions", "2", "num.partitions", "1");

  private HangingTransaction() {}

  /**
   * Begins a transaction with transactional ID {@code pay} and writes a record with a 1970
   * timestamp. The producer then closes abruptly, as if it were killed.
   */
  public static void begin(TestNode node) throws Exception {
    KafkaProducer<String, String> producer =
        node.producer(Map.of("transactional.id", "pay", "client.id", "till"));
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("t", null, 1L, null, "v")).get();
    producer.close(Duration.ZERO);
  }

  /**
   * Deletes the transaction log, so that the transaction hangs after the next start. The node must
   * be stopped.
   */
  public static void forget(Path data) throws IOException {
    List<Path> logs;
    try (Stream<Path> files = Files.list(data.resolve("partitions"))) {
      logs = files.filter(each -> each.toString().contains("__transaction_state-")).toList();
    }
    assertThat(logs).hasSize(2);
    // Otherwise the checkpoint would reveal the loss, and the coordinator would wait.
    Checkpoint checkpoint = Checkpoint.read(data.resolve("partitions"));
    var entries = new HashMap<>(checkpoint.logs());
    for (Path log : logs) {
      LogManifest manifest = ForgedLogs.manifest(log);
      entries.remove(new Checkpoint.Key(manifest.topicId(), manifest.partition()));
      Utils.delete(log.toFile());
    }
    Checkpoint.write(data.resolve("partitions"), checkpoint.lastRun(), entries);
  }
}
