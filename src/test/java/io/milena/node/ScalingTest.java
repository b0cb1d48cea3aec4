package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.balance.BalanceApi;
import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.balance.BalanceStatus.NodeStatus;
import io.milena.network.peer.PrivateClient;
import io.milena.node.settings.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Grows and shrinks a cluster with the CLI while a producer writes to it. */
@Tag("extended")
@Timeout(600)
class ScalingTest {

  private static final String THROTTLE = "replica.rebalance.throttled.rate";
  private static final String PAYLOAD = "x".repeat(10_000);
  private static final int PARTITIONS = 12;
  private static final int PRELOADED = 600;

  @TempDir Path directory;
  private final Map<Integer, TestNode> nodes = new TreeMap<>();
  private final List<Future<RecordMetadata>> sent = new ArrayList<>();

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes.values());
  }

  @Test
  void nodesJoinAndLeaveWithoutLosingRecords() throws Exception {
    IntStream.rangeClosed(1, 3).forEach(this::start);
    Await.until(
        () -> status().nodes().stream().filter(NodeStatus::voter).count() == 3, "three nodes vote");
    try (Admin admin = survivor().admin();
        KafkaProducer<String, String> producer =
            survivor().producer(Map.of("metadata.max.age.ms", "500"))) {
      TestNode.createTopics(
          admin, nodes.values(), List.of(new NewTopic("orders", PARTITIONS, (short) 2)));
      IntStream.range(0, PRELOADED).forEach(_ -> send(producer, PAYLOAD));
      producer.flush();
      admin
          .alterConsumerGroupOffsets(
              "billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(7)))
          .all()
          .get();
      awaitSameMetadata();
      assertThat(run(ExitCode.FAILURE, "cluster", "decommission", "1"))
          .contains("too few nodes", "__consumer_offsets");

      joinWhileThePlannerRestarts(admin, producer);
      maintain();
      decommissionARunningVoter(producer);
      start(5);
      awaitWhileSending(
          producer, () -> isSettled() && node(5).replicas() > 0, "node 5 has its share");
      decommissionADeadNode();

      awaitStable();
      assertThat(run(ExitCode.OK, "topics", "alter", "orders", "--replication-factor", "3"))
          .doesNotContain("scrub");
      awaitWhileSending(
          producer,
          () -> status().nodes().stream().allMatch(node -> node.replicas() == 16) && isSettled(),
          "every node has every partition");
      assertThat(
              admin
                  .listConsumerGroupOffsets("billing")
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .values())
          .map(OffsetAndMetadata::offset)
          .containsExactly(7L);

      awaitStable();
      assertThat(run(ExitCode.OK, "topics", "alter", "orders", "--replication-factor", "2"))
          .contains("bin/milena scrub --start --wait");
    }
    assertEveryRecordIsAtItsOffset();
  }

  private void joinWhileThePlannerRestarts(Admin admin, KafkaProducer<String, String> producer)
      throws Exception {
    throttle(admin, "1024");
    start(4);
    awaitWhileSending(producer, () -> status().moving() > 0, "the first moves have started");
    assertThat(run(ExitCode.OK, "cluster", "rebalance", "--status"))
        .contains("rebalancing", "left: at least", "1.0 KiB/s");
    assertThat(httpGet("/cluster/balance"))
        .contains("\"rebalancing\":true")
        .containsPattern("\"bytes_left\":[1-9]");
    Await.until(
        () ->
            Pattern.compile("(?m)^milena_balance_remaining_bytes [1-9]")
                .matcher(httpGet("/metrics"))
                .find(),
        "the planner exports the progress");

    nodes.remove(1).close();
    assertThat(status().rebalancing()).isTrue();
    throttle(admin, "52428800");
    start(1);

    awaitWhileSending(producer, this::isSettled, "the rebalance has finished");
    assertThat(node(4).replicas()).isGreaterThanOrEqualTo(7);
    assertThat(run(ExitCode.OK, "cluster", "rebalance")).contains("ended: the rebalance");
  }

  private void maintain() {
    awaitStable();
    run(ExitCode.OK, "cluster", "maintenance", "2");
    assertThat(node(2).leads()).isZero();
    assertThat(run(ExitCode.OK, "cluster")).contains("maintenance: node 2");
    run(ExitCode.CONFLICT, "cluster", "decommission", "2", "--cancel");
    assertThat(run(ExitCode.CONFLICT, "cluster", "rebalance"))
        .contains("paused for node 2, which is in maintenance");
    run(ExitCode.OK, "cluster", "maintenance", "2", "--end");
    Await.until(() -> !survivor().image().balance().isRebalancing(), "the rebalance has finished");
    Await.until(() -> node(2).leads() > 0, "leadership has returned");
  }

  private void decommissionARunningVoter(KafkaProducer<String, String> producer) {
    run(ExitCode.OK, "cluster", "decommission", "1", "--no-wait");
    awaitWhileSending(producer, () -> node(1).replicas() == 0, "node 1 is empty");
    assertThat(run(ExitCode.OK, "cluster", "decommission", "1")).contains("drained: node 1");
    Await.until(() -> node(4).voter() && !node(1).voter(), "node 4 has taken over the vote");
    nodes.remove(1).close();
    Await.until(() -> status().node(1).isEmpty(), "node 1 is unregistered");
    assertThatThrownBy(() -> start(1)).hasMessageContaining("has been decommissioned");
  }

  private void decommissionADeadNode() {
    awaitStable();
    nodes.remove(2).close();
    assertThat(run(ExitCode.OK, "cluster", "decommission", "2")).contains("decommissioned: node 2");
  }

  private void assertEveryRecordIsAtItsOffset() throws Exception {
    Map<String, String> expected = new HashMap<>();
    for (int key = 0; key < sent.size(); key++) {
      RecordMetadata written = sent.get(key).get();
      expected.put(written.partition() + "@" + written.offset(), Integer.toString(key));
    }
    assertThat(expected).hasSameSizeAs(sent);
    Map<String, String> read = new HashMap<>();
    try (KafkaConsumer<String, String> consumer = survivor().consumer(Map.of())) {
      consumer.assign(
          IntStream.range(0, PARTITIONS)
              .mapToObj(each -> new TopicPartition("orders", each))
              .toList());
      Await.until(
          () -> {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
              read.put(record.partition() + "@" + record.offset(), record.key());
            }
            return read.size() >= expected.size();
          },
          "all records are read");
    }
    assertThat(read).isEqualTo(expected);
  }

  private void start(int id) {
    Map<String, String> settings = new HashMap<>();
    settings.put("node.id", Integer.toString(id));
    settings.put("auto.replica.rebalance.enable", "true");
    settings.put("replica.rebalance.disk.max.percentage", "100");
    settings.put("milena.balance.interval", "500ms");
    settings.put("milena.balance.load", "false");
    if (id == 1) {
      settings.put("milena.http", "127.0.0.1:0");
    }
    if (!nodes.isEmpty()) {
      settings.put("milena.cluster.join", nodes.values().iterator().next().bootstrap());
    }
    nodes.put(id, TestNode.start(directory.resolve("node-" + id), settings));
    awaitSameMetadata();
  }

  /** Returns the node that runs throughout the test. */
  private TestNode survivor() {
    return nodes.get(3);
  }

  private void send(KafkaProducer<String, String> producer, String value) {
    int key = sent.size();
    sent.add(
        producer.send(
            new ProducerRecord<>("orders", key % PARTITIONS, Integer.toString(key), value)));
  }

  private void awaitWhileSending(
      KafkaProducer<String, String> producer, Callable<Boolean> condition, String description) {
    Await.await(description)
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(200))
        .until(() -> {
          IntStream.range(0, PARTITIONS).forEach(_ -> send(producer, "small"));
          return condition.call();
        });
  }

  private static void throttle(Admin admin, String rate) throws Exception {
    AlterConfigOp change =
        new AlterConfigOp(new ConfigEntry(THROTTLE, rate), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
        .all()
        .get();
  }

  /** Waits until nothing moves, all replicas are in sync, and every node knows that. */
  private void awaitStable() {
    Await.await("nothing moves and all replicas are in sync")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(200))
        .until(() ->
            isSettled()
                && survivor().image().replicaSets().values().stream()
                    .allMatch(set ->
                        survivor().image().isEmpty(set) || set.isr().containsAll(set.replicas())));
    awaitSameMetadata();
  }

  /**
   * Waits until every node has applied what any node has applied, because the CLI uses any node.
   */
  private void awaitSameMetadata() {
    TestNode.awaitSameMetadata(nodes.values());
  }

  private boolean isSettled() {
    BalanceStatus status = status();
    return !status.rebalancing() && status.moving() == 0;
  }

  private NodeStatus node(int id) {
    return status().node(id).orElseThrow();
  }

  /** Returns the status that the surviving node reports. */
  private BalanceStatus status() {
    try {
      HostPort address = survivor().node().kafkaAddresses().getFirst();
      return BalanceApi.call(
              PrivateClient.ANONYMOUS,
              new InetSocketAddress(address.host(), address.port()),
              new BalanceApi.GetStatus(),
              30_000)
          .orElseThrow();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private String httpGet(String path) {
    try (InputStream body = URI.create(nodes.get(1).http() + path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private String run(int exitCode, String... arguments) {
    String output =
        Commands.run(
            exitCode,
            Stream.concat(
                    Stream.of(arguments),
                    Stream.of("--bootstrap", survivor().bootstrap(), "--timeout", "60s"))
                .toArray(String[]::new));
    awaitSameMetadata();
    return output;
  }
}
