package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.network.TestCertificates;
import io.milena.network.transport.ServerCertificateChain;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests two nodes whose only listener uses TLS. Nodes and clients authenticate with certificates.
 */
@Timeout(180)
class TlsNodesTest {

  private static final String TOPIC = "encrypted";
  private static final ConfigResource FIRST = new ConfigResource(ConfigResource.Type.BROKER, "1");

  @TempDir static Path directory;
  private static TestCertificates authority;
  private static TestNode first;
  private static TestNode second;

  @BeforeAll
  static void start() throws Exception {
    authority = new TestCertificates(directory, "authority");
    first = node(1, Map.of());
    second = node(2, Map.of("milena.cluster.join", first.bootstrap()));
    try (Admin admin = Admin.create(client("admin"))) {
      Await.until(() -> liveNodes() == 2, "both nodes live");
      TestNode.createTopics(
          admin, List.of(first, second), List.of(new NewTopic(TOPIC, 1, (short) 2)));
    }
  }

  private static TestNode node(int id, Map<String, String> more) throws Exception {
    Map<String, String> settings = new HashMap<>(authority.of("node" + id));
    settings.put("node.id", Integer.toString(id));
    settings.put("listeners", "SSL://127.0.0.1:0");
    settings.put("ssl.client.auth", "required");
    settings.put("min.insync.replicas", "2");
    settings.putAll(more);
    return TestNode.start(directory.resolve("data" + id), settings);
  }

  private static long liveNodes() {
    return first.node().metadata().service().image().nodes().values().stream()
        .filter(node -> !node.fenced())
        .count();
  }

  @AfterAll
  static void stop() {
    second.close();
    first.close();
  }

  private static Map<String, Object> client(String user) throws Exception {
    Map<String, Object> settings = new HashMap<>(authority.of(user));
    settings.put("bootstrap.servers", first.bootstrap());
    settings.put("security.protocol", "SSL");
    return settings;
  }

  private static Map<String, String> strings(Map<String, Object> settings) {
    Map<String, String> strings = new HashMap<>();
    settings.forEach((name, value) -> strings.put(name, value.toString()));
    return strings;
  }

  /** Both replicas must acknowledge each record, so this also tests the inter-node connection. */
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void stockClientsProduceAndConsume(String version) throws Exception {
    Map<String, String> settings = strings(client("ana"));
    settings.put("ssl.enabled.protocols", version);
    settings.put("acks", "all");
    byte[] value = new byte[20_000];
    new java.util.Random(1).nextBytes(value);
    try (KafkaProducer<byte[], byte[]> producer = first.bytesProducer(settings)) {
      long offset = 0;
      for (int i = 0; i < 100; i++) {
        value[0] = (byte) i;
        offset = producer.send(new ProducerRecord<>(TOPIC, value.clone())).get().offset();
      }
      TopicPartition partition = new TopicPartition(TOPIC, 0);
      try (KafkaConsumer<byte[], byte[]> consumer = first.bytesConsumer(settings)) {
        consumer.assign(List.of(partition));
        consumer.seek(partition, offset - 99);
        int count = 0;
        while (count < 100) {
          ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofSeconds(10));
          assertThat(records.isEmpty()).isFalse();
          for (var each : records) {
            value[0] = (byte) count++;
            assertThat(each.value()).isEqualTo(value);
          }
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void replacesCertificatesWithoutInterruptingClients() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    AtomicInteger acknowledged = new AtomicInteger();
    Map<String, String> settings = strings(client("load"));
    settings.put("retries", "0");
    settings.put("connections.max.idle.ms", "100000");
    try (KafkaProducer<byte[], byte[]> producer = first.bytesProducer(settings);
        Admin admin = Admin.create(client("admin"))) {
      Thread load =
          Thread.ofPlatform()
              .start(() -> {
                while (!done.get()) {
                  try {
                    producer.send(new ProducerRecord<>(TOPIC, new byte[100])).get();
                    acknowledged.incrementAndGet();
                  } catch (Exception failure) {
                    acknowledged.set(Integer.MIN_VALUE);
                    return;
                  }
                }
              });
      X509Certificate previous = presented();
      authority.keyStore("node1");
      Await.until(() -> !presented().equals(previous), "the file that has changed is used");

      X509Certificate fromFile = presented();
      Path other = authority.keyStore("other");
      assertThatThrownBy(() -> change(admin, "ssl.keystore.location", other.toString()))
          .hasCauseInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("ssl.allow.dn.changes");
      assertThatThrownBy(() -> change(admin, "ssl.keystore.password", "a guess"))
          .hasMessageContaining("check ssl.keystore.location")
          .hasMessageNotContaining("a guess");
      assertThat(first.node().metadata().service().image().overrides(FIRST)).isEmpty();
      assertThat(presented()).as("another subject is rejected").isEqualTo(fromFile);
      java.nio.file.Files.move(authority.keyStore("node1"), directory.resolve("moved.p12"));
      change(admin, "ssl.keystore.location", directory.resolve("moved.p12").toString());
      Await.until(() -> !presented().equals(fromFile), "the file that AlterConfigs names is used");

      int before = acknowledged.get();
      Await.until(() -> acknowledged.get() != before, "the producer continues");
      done.set(true);
      load.join();
      assertThat(acknowledged.get()).as("acknowledged without a failure").isPositive();
    }
  }

  private static void change(Admin admin, String name, String value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                FIRST,
                List.of(
                    new AlterConfigOp(
                        new ConfigEntry("listener.name.ssl." + name, value),
                        AlterConfigOp.OpType.SET))))
        .all()
        .get(60, TimeUnit.SECONDS);
  }

  /** Returns the certificate that the first node presents to a new connection. */
  private static X509Certificate presented() {
    String address = first.bootstrap();
    int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    try {
      return ServerCertificateChain.at(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 10_000)
          .getFirst();
    } catch (IOException failure) {
      throw new AssertionError(failure);
    }
  }
}
