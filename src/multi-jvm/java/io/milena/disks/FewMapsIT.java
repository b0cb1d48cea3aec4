package io.milena.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node needs no memory maps for its logs, of which a process has only 65,530. */
@Timeout(180)
@Tag("whole-list")
class FewMapsIT {

  private static final int RECORD_BYTES = 1_000;
  private static final int SEGMENT_BYTES = 32 << 20;
  private static final int RECORDS = 3 * SEGMENT_BYTES / RECORD_BYTES;

  @TempDir Path data;

  /** The training can take most of the test's timeout. */
  @BeforeAll
  static void trainStartupCache() throws IOException {
    NodeProcesses.thisBuild();
  }

  @Test
  void servesOldRecordsAndAcceptsNewOnes() throws Exception {
    FaultyDisk disk = new FaultyDisk(data);
    try (NodeProcess node = disk.startNode(List.of())) {
      Map<String, Object> client = Map.of("bootstrap.servers", node.bootstrap());
      try (Admin admin = Admin.create(client)) {
        NewTopic topic = new NewTopic("big", 1, (short) 1);
        topic.configs(Map.of("segment.bytes", Integer.toString(SEGMENT_BYTES)));
        admin.createTopics(List.of(topic)).all().get();
      }
      write(client, RECORDS);
      node.terminate();
      node.start();
      disk.fail(FaultyDisk.Operation.MAP, "big", FaultyDisk.ENOMEM);
      TopicPartition partition = new TopicPartition("big", 0);
      try (KafkaConsumer<byte[], byte[]> consumer =
          new KafkaConsumer<>(client, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
        consumer.assign(List.of(partition));
        for (long offset : new long[] {RECORDS / 6, RECORDS / 2}) {
          consumer.seek(partition, offset);
          ConsumerRecords<byte[], byte[]> read = consumer.poll(Duration.ofSeconds(1));
          while (read.isEmpty()) {
            read = consumer.poll(Duration.ofSeconds(1));
          }
          assertThat(read.iterator().next().offset()).isEqualTo(offset);
        }
      }
      write(client, 1);
      assertThat(node.output()).doesNotContain("ERROR", "index");
    }
  }

  private static void write(Map<String, Object> client, int records) {
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(client, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < records; i++) {
        producer.send(new ProducerRecord<>("big", new byte[RECORD_BYTES]));
      }
    }
  }
}
