package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.faults.FaultCluster.Disks;
import io.milena.metadata.config.SubjectStrategy;
import io.milena.node.Await;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Registers schemas on every node and immediately uses them in a topic with schema validation,
 * while the leaders of {@code _schemas} are killed.
 */
@Tag(WHOLE_LIST)
@Timeout(600)
@Isolated
class SchemaFaultsIT {

  @RegisterExtension static final FaultExtension CLUSTER = new FaultExtension(3, Disks.REAL, true);

  private static final String TOPIC = "typed";
  private static final int KILLS = 3;

  private final Map<String, Integer> acknowledged = new ConcurrentHashMap<>();
  private HttpClient http;
  private volatile boolean isDone;

  @Test
  void noSchemaIsLostNoIdIsAssignedTwiceAndNoValidRecordIsRejected() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    cluster.createTopic(
        TOPIC,
        1,
        2,
        Map.of(
            "milena.value.payload.validation",
            "true",
            "confluent.value.subject.name.strategy",
            SubjectStrategy.RECORD_NAME.className()));
    List<String> addresses =
        List.of(cluster.node(1).http(), cluster.node(2).http(), cluster.node(3).http());
    http = cluster.access().httpClient();
    try (var _ = http;
        ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<List<Long>>> writers =
          addresses.stream().map(each -> threads.submit(() -> write(cluster, each))).toList();
      try {
        for (int i = 0; i < KILLS; i++) {
          awaitProgress();
          cluster.awaitHealed("_schemas");
          cluster.awaitHealed(TOPIC);
          int leader = cluster.leader(new TopicPartition("_schemas", 0));
          cluster.node(leader).kill();
          awaitProgress();
          cluster.start(leader);
        }
      } finally {
        isDone = true;
      }
      for (Future<List<Long>> each : writers) {
        assertThat(each.get()).as("offsets of a producer's records").isSorted();
      }
      assertThat(acknowledged.values()).doesNotHaveDuplicates();
      assertThat(cluster.highWatermark(new TopicPartition(TOPIC, 0)))
          .isEqualTo(acknowledged.size());
      for (String address : addresses) {
        for (Map.Entry<String, Integer> each : acknowledged.entrySet()) {
          assertThat(send(request(address, "/schemas/ids/" + each.getValue())))
              .isEqualTo(schema(each.getKey()));
        }
      }
      System.out.printf("%,d schemas%n", acknowledged.size());
    }
  }

  private void awaitProgress() throws Exception {
    int before = acknowledged.size();
    Await.until(() -> acknowledged.size() > before + 20, "more schemas are registered");
  }

  /** Returns the offsets at which the records were acknowledged. */
  private List<Long> write(FaultCluster cluster, String address) throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    try (var producer =
        new KafkaProducer<>(
            cluster.access().with(Map.of()),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      while (!isDone) {
        String name = "E" + address.replaceAll("\\D", "") + "_" + sent.size();
        String response =
            send(
                request(address, "/subjects/" + name + "/versions")
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(schema(name))));
        int id = Integer.parseInt(response.replaceAll("\\D", ""));
        acknowledged.put(name, id);
        sent.add(
            producer.send(
                new ProducerRecord<>(TOPIC, ByteBuffer.allocate(6).putInt(1, id).array())));
      }
    }
    List<Long> offsets = new ArrayList<>();
    for (Future<RecordMetadata> each : sent) {
      if (each.get().hasOffset()) {
        offsets.add(each.get().offset());
      }
    }
    return offsets;
  }

  private static String schema(String name) {
    return "{\"schema\":\"{'type':'enum','name':'%s','symbols':['A']}\"}"
        .formatted(name)
        .replace("'", "\\\"");
  }

  private static HttpRequest.Builder request(String address, String path) {
    return CLUSTER.cluster().access().request(address + path);
  }

  /**
   * Sends a request and retries as standard clients would, while the node is down or reports that
   * it is unavailable.
   */
  private String send(HttpRequest.Builder request) throws Exception {
    AtomicReference<HttpResponse<String>> response = new AtomicReference<>();
    Await.until(
        () -> {
          try {
            response.set(http.send(request.build(), HttpResponse.BodyHandlers.ofString()));
            return response.get().statusCode() < 503;
          } catch (IOException _) {
            return false;
          }
        },
        "the registry responds");
    assertThat(response.get().statusCode()).as(response.get().body()).isEqualTo(200);
    return response.get().body();
  }
}
