package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.faults.FaultCluster.Disks;
import io.milena.faults.HttpReader.Transport;
import io.milena.node.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests HTTP consumers and producers while nodes are killed. */
@Timeout(600)
@Isolated
class HttpFaultsIT {

  @RegisterExtension static final FaultExtension CLUSTER = new FaultExtension(3, Disks.REAL, true);

  @Tag(WHOLE_LIST)
  @Test
  void streamsContinueWhenTheLeaderIsKilled() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int leader = cluster.otherThan(List.of(cluster.metadataLeader()));
    List<Integer> others = cluster.others(leader);
    List<HttpReader> readers = new ArrayList<>();
    try (FaultCase faults =
        FaultCase.begin("kill -9 of a leader, streams by HTTP", cluster, leader)) {
      for (int node : others) {
        readers.add(new HttpReader(faults, cluster, Transport.SERVER_SENT_EVENTS, List.of(node)));
        readers.add(new HttpReader(faults, cluster, Transport.WEB_SOCKET, List.of(node)));
      }
      // This reader's own node is killed, so it resumes on another.
      List<Integer> movesOn = List.of(leader, others.getFirst());
      readers.add(new HttpReader(faults, cluster, Transport.SERVER_SENT_EVENTS, movesOn));
      for (HttpReader reader : readers) {
        Await.until(() -> reader.count() > 0, "each reader has begun");
      }
      cluster.node(leader).kill();
      faults.awaitProgress();
      cluster.start(leader);
      faults.finish();
      long all = faults.load().acknowledgedCount();
      for (HttpReader reader : readers) {
        try {
          Await.until(() -> reader.count() >= all, "everything acknowledged");
        } catch (AssertionError late) {
          throw new AssertionError("%s lacks some of %d records".formatted(readers, all), late);
        }
        for (int i = 0; i < FaultCase.PARTITIONS; i++) {
          InvariantViolation.assertNone(
              "reader by HTTP",
              reader.seen().get(i).violations(faults.load().acknowledgedIn(i), "acknowledged"));
        }
      }
    } finally {
      readers.forEach(HttpReader::close);
    }
  }

  /** The same batches are byte-identical on every node. */
  @Tag(WHOLE_LIST)
  @Test
  void aDownloadIsResumedAtAnotherNode() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int leader = cluster.otherThan(List.of(cluster.metadataLeader()));
    int follower = cluster.others(leader).getFirst();
    TopicPartition partition = new TopicPartition("downloaded", 0);
    cluster.createTopic(partition.topic(), 1, leader, Map.of("segment.bytes", "1073741824"));
    long end = fill(cluster, partition);
    String path = "/log/downloaded/0/batches?from=0&to=" + end;
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    try (HttpClient http = cluster.access().httpClient()) {
      try (InputStream body = get(http, cluster, leader, path, 0).body()) {
        // Read enough for the download to be in progress, but leave most of it outstanding.
        received.write(body.readNBytes(1_000_000));
        cluster.node(leader).kill();
        for (int next = body.read(); next >= 0; next = body.read()) {
          received.write(next);
        }
      } catch (IOException cutOff) {
        // The bytes received so far are still valid.
      }
      int before = received.size();
      HttpResponse<InputStream> rest = get(http, cluster, follower, path, before);
      assertThat(rest.statusCode()).isEqualTo(206);
      try (InputStream body = rest.body()) {
        assertThat(body.transferTo(received)).as("bytes from the other node").isPositive();
      }
      System.out.printf("%,d bytes, %,d of them before the kill%n", received.size(), before);
    } finally {
      cluster.start(leader);
    }
    for (int node : List.of(leader, follower)) {
      byte[] file = Files.readAllBytes(cluster.replica(node, partition).segments().getFirst());
      assertThat(Arrays.mismatch(file, received.toByteArray()))
          .as("the file of node " + node)
          .isEqualTo(-1);
    }
  }

  /** Each node accepts transactions, coordinates some and leads some of their partitions. */
  @Tag(WHOLE_LIST)
  @Test
  void transactionsAreAtomicWhicheverNodeIsKilled() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    List<TopicPartition> partitions = new ArrayList<>();
    List<HttpTransactions> writers = new ArrayList<>();
    for (int node = 1; node <= cluster.size(); node++) {
      String topic = "whole-" + node;
      cluster.createTopic(topic, 2, node, Map.of());
      partitions.addAll(List.of(new TopicPartition(topic, 0), new TopicPartition(topic, 1)));
    }
    try (CommittedReader reader = new CommittedReader(cluster.access(), partitions)) {
      for (int node = 1; node <= cluster.size(); node++) {
        writers.add(new HttpTransactions(cluster, node, partitions));
      }
      for (int node = 1; node <= cluster.size(); node++) {
        for (HttpTransactions each : writers) {
          each.awaitAnother(20);
        }
        cluster.node(node).kill();
        for (int other : cluster.others(node)) {
          writers.get(other - 1).awaitAnother(20);
        }
        cluster.start(node);
        cluster.awaitHealed("whole-" + node);
      }
      for (HttpTransactions each : writers) {
        each.awaitAnother(20);
        each.close();
      }
      List<String> violations = new ArrayList<>();
      for (TopicPartition each : partitions) {
        long end = cluster.awaitNothingOpen(each.topic()).get(each);
        Await.until(() -> reader.isAt(each, end), "all of " + each + " was read");
        for (HttpTransactions writer : writers) {
          violations.addAll(writer.violations(each.toString(), reader.values(each)));
        }
      }
      violations.addAll(reader.violations());
      writers.forEach(each -> violations.addAll(each.violations()));
      InvariantViolation.assertNone("transactions by HTTP", violations);
      for (int node = 1; node <= cluster.size(); node++) {
        HttpTransactions writer = writers.get(node - 1);
        List<Integer> seen = writer.seen(reader.values(partitions.getFirst()));
        for (TopicPartition each : partitions) {
          assertThat(writer.seen(reader.values(each))).as("%s", each).isEqualTo(seen);
        }
        assertThat(
                cluster
                    .admin()
                    .listConsumerGroupOffsets("writer-" + node)
                    .partitionsToOffsetAndMetadata()
                    .get(60, TimeUnit.SECONDS)
                    .get(partitions.getFirst())
                    .offset())
            .isEqualTo(seen.getLast().longValue());
        FaultReport.add(
            "kill -9 of each node: transactions by HTTP at node " + node,
            writer.longest(),
            writer.committedCount(),
            writer.rejectedCount());
      }
    } finally {
      for (HttpTransactions each : writers) {
        each.close();
      }
    }
  }

  /**
   * Writes 100 MB, which exceeds the socket buffers, and waits until every node can serve all of
   * it.
   */
  private static long fill(FaultCluster cluster, TopicPartition partition) throws Exception {
    String value = "x".repeat(100_000);
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            cluster.access().with(Map.of()), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 1_000; i++) {
        producer.send(new ProducerRecord<>(partition.topic(), i + value));
      }
    }
    long end = cluster.highWatermark(partition);
    try (HttpClient http = cluster.access().httpClient()) {
      for (int node = 1; node <= cluster.size(); node++) {
        HttpRequest.Builder list =
            cluster.access().request(cluster.node(node).http() + "/log/downloaded/0/segments");
        Await.until(
            () ->
                http.send(list.build(), HttpResponse.BodyHandlers.ofString())
                    .body()
                    .contains("\"high_watermark\":" + end + ","),
            "every node knows that all records are committed");
      }
    }
    return end;
  }

  private static HttpResponse<InputStream> get(
      HttpClient http, FaultCluster cluster, int node, String path, int from) throws Exception {
    return http.send(
        cluster
            .access()
            .request(cluster.node(node).http() + path)
            .header("Range", "bytes=" + from + "-")
            .build(),
        HttpResponse.BodyHandlers.ofInputStream());
  }
}
