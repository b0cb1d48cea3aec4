package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.security.quota.QuotaType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DeleteTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests standard Java clients that exceed quotas set through the admin client. */
@Timeout(60)
class QuotasTest {

  private static final int RECORD_BYTES = 150_000;

  @TempDir static Path data;

  private static TestNode node;
  private static Admin admin;

  @BeforeAll
  static void start() {
    // Rates cover only the last second or two, so one record exceeds the quota and soon leaves the
    // window.
    node =
        TestNode.start(data, Map.of("quota.window.num", "2", "controller.quota.window.num", "2"));
    admin = node.admin();
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  private static void limit(String clientId, QuotaType type, Double value) throws Exception {
    admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, clientId)),
                    List.of(new ClientQuotaAlteration.Op(type.key(), value)))))
        .all()
        .get();
  }

  /** Returns the maximum throttle time that a client has received, in milliseconds. */
  private static double throttleMs(Map<MetricName, ? extends Metric> metrics, String name) {
    Optional<? extends Metric> found =
        metrics.values().stream().filter(each -> each.metricName().name().equals(name)).findFirst();
    return (double) found.orElseThrow().metricValue();
  }

  /** Sends records with a new producer and returns its maximum throttle time in milliseconds. */
  private static double produce(String clientId, int records) throws Exception {
    try (var producer = node.bytesProducer(Map.of("client.id", clientId))) {
      for (int i = 0; i < records; i++) {
        producer.send(new ProducerRecord<>("bytes", new byte[RECORD_BYTES])).get();
      }
      return throttleMs(producer.metrics(), "produce-throttle-time-max");
    }
  }

  @Test
  void throttlesProducersWhileQuotaIsSet() throws Exception {
    limit("writer", QuotaType.PRODUCER_BYTE_RATE, 100_000.0);
    assertThat(produce("writer", 2)).isPositive();
    limit("writer", QuotaType.PRODUCER_BYTE_RATE, null);
    assertThat(produce("writer", 2)).isZero();
  }

  @Test
  void throttledConsumersReceiveAllRecords() throws Exception {
    produce("free", 3);
    limit("reader", QuotaType.CONSUMER_BYTE_RATE, 100_000.0);
    try (var consumer = node.bytesConsumer(Map.of("client.id", "reader"))) {
      consumer.assign(List.of(new TopicPartition("bytes", 0)));
      int read = 0;
      while (read < 3) {
        read += consumer.poll(Duration.ofSeconds(10)).count();
      }
      assertThat(throttleMs(consumer.metrics(), "fetch-throttle-time-max")).isPositive();
    }
  }

  @Test
  void rejectsTopicChangesAboveControllerMutationRate() throws Exception {
    limit("builder", QuotaType.CONTROLLER_MUTATION_RATE, 0.01);
    try (Admin builder = builder()) {
      builder.createTopics(List.of(new NewTopic("first", 3, (short) 1))).all().get();
    }
    assertRejected(builder ->
        builder
            .createTopics(
                List.of(new NewTopic("second", 1, (short) 1)),
                new CreateTopicsOptions().retryOnQuotaViolation(false))
            .all());
    assertRejected(builder ->
        builder
            .createPartitions(
                Map.of("first", NewPartitions.increaseTo(4)),
                new CreatePartitionsOptions().retryOnQuotaViolation(false))
            .all());
    assertRejected(builder ->
        builder
            .deleteTopics(List.of("first"), new DeleteTopicsOptions().retryOnQuotaViolation(false))
            .all());
    assertThat(admin.listTopics().names().get()).contains("first").doesNotContain("second");
  }

  private static Admin builder() {
    return Admin.create(Map.of("bootstrap.servers", node.bootstrap(), "client.id", "builder"));
  }

  /**
   * Asserts that a change is throttled. Uses a new client, because a throttled client delays its
   * next request.
   */
  private static void assertRejected(Function<Admin, KafkaFuture<Void>> change) {
    try (Admin builder = builder()) {
      assertThatThrownBy(() -> change.apply(builder).get())
          .hasCauseInstanceOf(ThrottlingQuotaExceededException.class);
    }
  }
}
