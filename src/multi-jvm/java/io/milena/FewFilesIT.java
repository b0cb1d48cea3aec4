package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a node whose open file limit is lower than its number of partitions or connecting clients.
 */
@Timeout(300)
class FewFilesIT {

  private static final int FILES_MAX = 640;
  private static final int PARTITIONS = 1_500;

  @TempDir Path data;

  private NodeProcess start() throws Exception {
    NodeProcess.Location location =
        new NodeProcess.Location(
            "127.0.0.1",
            FreePorts.next(),
            List.of("sh", "-c", "ulimit -n " + FILES_MAX + "; exec \"$@\"", "sh"));
    NodeProcess node = NodeProcesses.create(data, location, data.resolve("output.txt"), List.of());
    node.start();
    return node;
  }

  @Test
  @Tag("extended")
  void everyPartitionAcceptsRecordsAndRetainsThemAfterKill() throws Exception {
    try (NodeProcess node = start();
        Admin admin = Admin.create(Map.of("bootstrap.servers", node.bootstrap()))) {
      admin.createTopics(List.of(new NewTopic("many", PARTITIONS, (short) 1))).all().get();
      produceToEach(node);
      assertThat(records(admin)).isEqualTo(PARTITIONS);
      node.kill();
      node.start();
      assertThat(records(admin)).isEqualTo(PARTITIONS);
      assertThat(node.output()).doesNotContain("ERROR").doesNotContain("Too many open files");
    }
  }

  @Test
  @Tag("extended")
  void connectionsDoNotExhaustFileDescriptors() throws Exception {
    try (NodeProcess node = start();
        Admin admin = Admin.create(Map.of("bootstrap.servers", node.bootstrap()))) {
      admin.createTopics(List.of(new NewTopic("first", 1, (short) 1))).all().get();
      List<Socket> sockets = new ArrayList<>();
      try {
        String host = node.bootstrap().substring(0, node.bootstrap().indexOf(':'));
        int port = Integer.parseInt(node.bootstrap().substring(host.length() + 1));
        for (int i = 0; i < FILES_MAX; i++) {
          Socket socket = new Socket();
          sockets.add(socket);
          socket.connect(new InetSocketAddress(host, port)); // The backlog holds the excess.
        }
        // The connected client still works, as do the journal and new logs.
        for (int i = 0; i < 20; i++) {
          admin.createTopics(List.of(new NewTopic("more-" + i, 20, (short) 1))).all().get();
        }
      } finally {
        for (Socket socket : sockets) {
          socket.close();
        }
      }
      try (Admin later = Admin.create(Map.of("bootstrap.servers", node.bootstrap()))) {
        assertThat(later.listTopics().names().get()).hasSize(21);
      }
      assertThat(node.output())
          .contains("Increase the open file limit (ulimit -n, LimitNOFILE), which is 640")
          .doesNotContain("ERROR");
    }
  }

  private static void produceToEach(NodeProcess node) throws Exception {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", node.bootstrap(), "acks", "all"),
            new StringSerializer(),
            new StringSerializer())) {
      List<Future<RecordMetadata>> sent = new ArrayList<>();
      for (int i = 0; i < PARTITIONS; i++) {
        sent.add(producer.send(new ProducerRecord<>("many", i, null, "v" + i)));
      }
      for (Future<RecordMetadata> each : sent) {
        each.get();
      }
    }
  }

  private static long records(Admin admin) throws Exception {
    Map<TopicPartition, OffsetSpec> ends =
        IntStream.range(0, PARTITIONS)
            .mapToObj(partition -> new TopicPartition("many", partition))
            .collect(Collectors.toMap(each -> each, _ -> OffsetSpec.latest()));
    return admin.listOffsets(ends).all().get().values().stream()
        .mapToLong(ListOffsetsResultInfo::offset)
        .sum();
  }
}
