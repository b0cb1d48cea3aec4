package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.clients.ForeignClient;
import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests three nodes in zones that are 60 ms apart, with the default timeouts. */
@Timeout(900)
@Tag(FaultExtension.WHOLE_LIST)
@Isolated
class ZonesIT {

  private static final Duration ROUND_TRIP = Duration.ofMillis(60);
  private static final int SAMPLES = 30;

  @RegisterExtension
  static final FaultExtension CLUSTER =
      new FaultExtension(3, FaultCluster.Disks.REAL, true)
          .withRoundTrip(ROUND_TRIP)
          .preparing(node -> {
            node.setting("broker.rack=zone-of-" + node.data().getFileName());
            // Otherwise the random ID of a topic would choose its share coordinator.
            node.setting("share.coordinator.state.topic.num.partitions=1");
            // A leadership that moves during a measurement changes the number of round trips.
            node.setting("auto.leader.rebalance.enable=false");
            node.setting("milena.balance.load=false");
            node.setting(
                "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector");
          });

  private FaultCluster cluster;

  @BeforeEach
  void findCluster() {
    cluster = CLUSTER.cluster();
  }

  /** The load lasts longer than {@code replica.lag.time.max.ms}, with records always in flight. */
  @Test
  void steadyLoadCausesNoElectionAndNoIsrChange() throws Exception {
    String events = "milena_(?:metadata_epoch|isr_shrinks_total)";
    try (FaultCase faults = FaultCase.begin("60 ms between the nodes", cluster, 1)) {
      double[] before = cluster.metric(1, events).toArray();
      for (int seconds = 0; seconds < 50; seconds++) {
        faults.load().awaitAnotherInEach(1_000 / FaultCase.PARTITIONS);
      }
      assertThat(cluster.metric(1, events).toArray()).hasSize(2).isEqualTo(before);
      assertThat(cluster.metric(1, "milena_replication_round_trip_seconds.*"))
          .hasSize(2)
          .allMatch(seconds -> seconds >= 0.06 && seconds < 0.12);
      assertThat(cluster.metric(1, "milena_replication_sent_bytes_total.*cross_zone=\"true\".*"))
          .hasSize(2)
          .allMatch(bytes -> bytes > 4e6);
      faults.finish();
    }
  }

  @Test
  void survivesTheLossOfTheZoneThatLeadsEverything() throws Exception {
    int lost = cluster.metadataLeader();
    try (FaultCase faults =
        FaultCase.begin("a zone is lost", cluster, lost, FaultCase.PACE, FaultCase.IMPATIENT)) {
      cluster.network().cutBothWays(lost, ClusterNetwork.CLIENTS);
      for (int other : cluster.others(lost)) {
        cluster.network().cutBothWays(lost, other);
      }
      cluster.node(lost).kill();
      faults.awaitProgress();

      cluster.network().heal();
      cluster.start(lost);
      cluster.awaitHealed(faults.topic());
      faults.finish();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void transactionsLeaveACoordinatorThatOnlyClientsCanReach(boolean isOpen) throws Exception {

    String topic = "open-" + isOpen;
    try (var producer = producer(Map.of("transactional.id", "moving"))) {
      producer.initTransactions();
      int isolated;
      try (Admin admin = Admin.create(cluster.access().with(Map.of()))) {
        isolated =
            admin
                .describeTransactions(List.of("moving"))
                .description("moving")
                .get()
                .coordinatorId();
      }
      // The producer then needs no connection to any other node.
      cluster.createTopic(topic, 1, isolated, Map.of());
      producer.beginTransaction();
      if (isOpen) {
        producer.send(new ProducerRecord<>(topic, "before")).get();
      }
      for (int other : cluster.others(isolated)) {
        cluster.network().cutBothWays(isolated, other);
      }

      producer.send(new ProducerRecord<>(topic, "after")).get();
      producer.commitTransaction();
    } finally {
      cluster.network().heal();
    }
    cluster.awaitHealed(topic);
  }

  @Test
  void consumersReadFromTheReplicaInTheirZone() throws Exception {
    ForeignClient.assumeInstalled("package kcat", "kcat", "-V");
    cluster.createTopic("near", 1, 1, Map.of());
    try (var producer = producer(Map.of());
        var consumer =
            consumer(Map.of("client.rack", "zone-of-node-2", "auto.offset.reset", "earliest"))) {
      producer.send(new ProducerRecord<>("near", "value")).get();
      consumer.assign(List.of(new TopicPartition("near", 0)));
      Await.until(() -> consumer.poll(ROUND_TRIP).count() == 1, "the Java client has the record");
    }
    ClientAccess access = cluster.access();
    String kcat =
        "kcat -C -t near -c 1 -q -X client.rack=zone-of-node-3 -b " + cluster.node(1).bootstrap();
    if (access.settings().containsKey("sasl.mechanism")) {
      kcat +=
          " -X security.protocol=SASL_SSL -X sasl.mechanism=PLAIN -X sasl.username=admin -X sasl.password=%s -X ssl.ca.location=%s"
              .formatted(access.password(), access.trusted());
    }
    assertThat(ForeignClient.run(kcat.split(" "))).contains("value");

    String served = "milena_topic_bytes_out_total.*\"near\".*";
    for (int follower : List.of(2, 3)) {
      Await.until(
          () -> cluster.metric(follower, served).sum() > 0, "node " + follower + " served it");
    }
    assertThat(cluster.metric(1, served).sum()).isZero();
  }

  /** Each node leads in turn, so the coordinators are local once and remote twice. */
  @Test
  void requestsTakeAsFewRoundTripsAsTheirProtocolsAllow() throws Exception {
    Map<String, List<Long>> counts = new TreeMap<>();
    cluster.configureGroup("workers", Map.of("share.auto.offset.reset", "earliest"));
    for (int leader : cluster.ids()) {
      String topic = "led-by-" + leader;
      cluster.createTopic(topic, 1, leader, Map.of());
      roundTrips(topic)
          .forEach((request, count) ->
              counts.computeIfAbsent(request, _ -> new ArrayList<>()).add(count));
    }
    counts.values().forEach(Collections::sort);

    assertThat(counts)
        .isEqualTo(
            Map.of(
                "produce", List.of(1L, 1L, 1L),
                "offset commit", List.of(1L, 1L, 1L),
                "share acknowledgement", List.of(1L, 2L, 2L),
                "first produce of a transaction", List.of(2L, 3L, 3L),
                "transaction commit", List.of(1L, 1L, 1L)));
  }

  /**
   * Returns the whole round trips in the fastest sample of each request. Load cannot lower that.
   */
  private Map<String, Long> roundTrips(String topic) throws Exception {
    Map<String, Long> fewest = new HashMap<>();
    ProducerRecord<String, String> record = new ProducerRecord<>(topic, "value");
    var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0));
    try (var producer = producer(Map.of("linger.ms", 0));
        var transactional = producer(Map.of("linger.ms", 0, "transactional.id", "zones"));
        var consumer = consumer(Map.of("group.id", "readers"));
        var worker =
            new KafkaShareConsumer<>(
                cluster.access().with(Map.of("group.id", "workers", "fetch.max.wait.ms", 1)),
                new StringDeserializer(),
                new StringDeserializer())) {
      transactional.initTransactions();
      worker.subscribe(List.of(topic));
      for (int i = 0; i < SAMPLES; i++) {
        time(fewest, "produce", () -> producer.send(record).get());
        time(fewest, "offset commit", () -> consumer.commitSync(offsets));
        Await.until(() -> !worker.poll(ROUND_TRIP).isEmpty(), "the worker has a record");

        transactional.beginTransaction();
        time(fewest, "first produce of a transaction", () -> transactional.send(record).get());
        time(fewest, "transaction commit", transactional::commitTransaction);
        // By now, the write for the delivery is complete, so the acknowledgement does not wait for
        // it.
        time(
            fewest,
            "share acknowledgement",
            () -> assertThat(worker.commitSync().values()).containsExactly(Optional.empty()));
      }
    }
    return fewest;
  }

  private interface Request {
    void send() throws Exception;
  }

  private static void time(Map<String, Long> fewest, String name, Request request)
      throws Exception {
    long startNanos = System.nanoTime();
    request.send();
    fewest.merge(name, (System.nanoTime() - startNanos) / ROUND_TRIP.toNanos(), Math::min);
  }

  private KafkaProducer<String, String> producer(Map<String, ?> settings) {
    return new KafkaProducer<>(
        cluster.access().with(settings), new StringSerializer(), new StringSerializer());
  }

  private KafkaConsumer<String, String> consumer(Map<String, ?> settings) {
    return new KafkaConsumer<>(
        cluster.access().with(settings), new StringDeserializer(), new StringDeserializer());
  }
}
