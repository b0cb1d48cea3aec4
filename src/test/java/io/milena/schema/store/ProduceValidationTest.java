package io.milena.schema.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.config.SubjectStrategy;
import io.milena.network.WireClient;
import io.milena.network.peer.PrivateClient;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaGuid;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests schema validation of produced records on a node without an HTTP port. */
@Timeout(120)
class ProduceValidationTest {

  private static final String IDS = "confluent.value.schema.validation";
  private static final String PAYLOADS = "milena.value.payload.validation";
  private static final int VERSION = 9;

  @TempDir static Path data;
  private static TestNode node;
  private static Admin admin;
  private static int port;

  @BeforeAll
  static void start() {
    node = TestNode.start(data);
    admin = node.admin();
    port = Utils.getPort(node.bootstrap());
    assertThat(node.node().httpAddress()).isEmpty();
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  private static void create(String topic, Map<String, String> settings) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(settings))).all().get();
    admin.listOffsets(Map.of(new TopicPartition(topic, 0), OffsetSpec.latest())).all().get();
  }

  private static void set(String topic, String name, boolean value) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, topic),
                List.of(
                    new AlterConfigOp(
                        new ConfigEntry(name, Boolean.toString(value)), AlterConfigOp.OpType.SET))))
        .all()
        .get();
  }

  /** Returns an enum schema with two symbols, for which the payloads 0 and 2 are valid. */
  private static SchemaContent schema(String name) {
    return new SchemaContent(
        "AVRO",
        "{\"type\":\"enum\",\"name\":\"%s\",\"symbols\":[\"A\",\"B\"]}".formatted(name),
        List.of(),
        null,
        null);
  }

  private static int register(String subject, String name) throws Exception {
    SchemaChoice choice =
        new SchemaChoice(false, subject, SubjectStrategy.TOPIC_NAME, schema(name), -1, -1, null);
    SchemaApi.SchemaResponse response =
        SchemaApi.RPC.call(
            PrivateClient.ANONYMOUS,
            new InetSocketAddress("127.0.0.1", port),
            new SchemaApi.SchemaRequest("", choice, null, null),
            60_000);
    assertThat(response.errorMessage()).isNull();
    return response.id();
  }

  private static byte[] bytes(int id, int payload) {
    return ByteBuffer.allocate(6).put((byte) 0).putInt(id).put((byte) payload).array();
  }

  private static SimpleRecord value(int id, int payload) {
    return new SimpleRecord(bytes(id, payload));
  }

  private static ProduceRequestData request(String topic, MemoryRecords records) {
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
    return request;
  }

  private static PartitionProduceResponse only(ProduceResponseData response) {
    return response.responses().iterator().next().partitionResponses().getFirst();
  }

  private static PartitionProduceResponse produce(String topic, MemoryRecords records)
      throws Exception {
    try (WireClient client = new WireClient(port)) {
      return only(
          client.call(
              ApiKeys.PRODUCE, VERSION, request(topic, records), new ProduceResponseData()));
    }
  }

  private static List<String> faults(
      String topic, CompressionType compression, SimpleRecord... records) throws Exception {
    PartitionProduceResponse response =
        produce(topic, MemoryRecords.withRecords(Compression.of(compression).build(), records));
    assertThat(Errors.forCode(response.errorCode()))
        .as(response.errorMessage())
        .isEqualTo(response.recordErrors().isEmpty() ? Errors.NONE : Errors.INVALID_RECORD);
    return response.recordErrors().stream()
        .map(each -> each.batchIndex() + " " + each.batchIndexErrorMessage())
        .toList();
  }

  @Test
  void reportsEachInvalidRecordWithItsReason() throws Exception {
    create("orders", Map.of(IDS, "true"));
    int own = register("orders-value", "Order");
    int other = register("other-value", "Other");
    for (CompressionType each : CompressionType.values()) {
      assertThat(
              faults(
                  "orders",
                  each,
                  value(own, 0),
                  new SimpleRecord(Utils.utf8("plain")),
                  value(other, 0),
                  new SimpleRecord((byte[]) null),
                  value(999, 0),
                  value(own, 8)))
          .containsExactly(
              "1 the value has no schema ID: write it with a serializer that uses the schema"
                  + " registry",
              "2 the value refers to schema "
                  + other
                  + ", which is not registered under the subject orders-value",
              "4 the value refers to schema 999, which is not registered");
    }
    set("orders", PAYLOADS, true);
    assertThat(faults("orders", CompressionType.NONE, value(own, 2), value(own, 8)))
        .containsExactly(
            "1 the value does not match schema " + own + ": index 4 is out of range for 2 choices");
    assertThat(
            produce("orders", MemoryRecords.withRecords(Compression.NONE, value(own, 0)))
                .baseOffset())
        .isZero();
  }

  @Test
  void keysSupportRecordNameStrategyAndSchemaInHeader() throws Exception {
    create(
        "events",
        Map.of(
            "confluent.key.schema.validation",
            "true",
            "confluent.key.subject.name.strategy",
            SubjectStrategy.TOPIC_RECORD_NAME.className()));
    register("events-Click", "Click");
    int misplaced = register("events-key", "View");
    UUID guid = SchemaGuid.of(schema("Click"));
    Header[] headers = {
      new RecordHeader("other", null),
      new RecordHeader(
          "__key_schema_id",
          ByteBuffer.allocate(17)
              .put((byte) 1)
              .putLong(guid.getMostSignificantBits())
              .putLong(guid.getLeastSignificantBits())
              .array())
    };
    assertThat(
            faults(
                "events",
                CompressionType.NONE,
                new SimpleRecord(-1, new byte[1], new byte[1], headers),
                new SimpleRecord(bytes(misplaced, 0), null)))
        .singleElement()
        .asString()
        .startsWith("1 the key")
        .endsWith("events-View");
  }

  @Test
  void doesNotRejectRetryOfAppendedBatch() throws Exception {
    create("again", Map.of());
    MemoryRecords batch =
        MemoryRecords.withIdempotentRecords(Compression.NONE, 77, (short) 0, 0, value(999, 0));
    PartitionProduceResponse first = produce("again", batch);
    set("again", IDS, true);
    assertThat(produce("again", batch)).isEqualTo(first);
    assertThat(
            produce(
                    "again",
                    MemoryRecords.withIdempotentRecords(
                        Compression.NONE, 77, (short) 0, 1, value(999, 0)))
                .errorCode())
        .isEqualTo(Errors.INVALID_RECORD.code());
  }

  @Test
  void quickBatchesDoNotOvertakeSlowOnes() throws Exception {
    create("line", Map.of(PAYLOADS, "true"));
    SimpleRecord record = value(register("line-value", "Line"), 0);
    List<Integer> sizes = List.of(20_000, 1, 5_000, 1, 1);
    try (WireClient client = new WireClient(port)) {
      for (int size : sizes) {
        client.send(
            WireClient.frame(
                ApiKeys.PRODUCE,
                VERSION,
                size,
                request(
                    "line",
                    MemoryRecords.withRecords(
                        Compression.NONE,
                        Collections.nCopies(size, record).toArray(SimpleRecord[]::new)))));
      }
      long offset = 0;
      for (int size : sizes) {
        assertThat(
                only(client.receive(ApiKeys.PRODUCE, VERSION, size, new ProduceResponseData()))
                    .baseOffset())
            .isEqualTo(offset);
        offset += size;
      }
    }
  }

  @Test
  void ignoresSchemaOfAbortedTransactionAndContinuesTransactionAfterRejection() throws Exception {
    create("paid", Map.of(IDS, "true"));
    register("any", "Any");
    try (KafkaProducer<byte[], byte[]> producer =
        node.bytesProducer(Map.of("transactional.id", "copier"))) {
      producer.initTransactions();
      for (int id : List.of(501, 502)) {
        producer.beginTransaction();
        producer
            .send(
                new ProducerRecord<>(
                    "_schemas",
                    Utils.utf8(
                        "{\"keytype\":\"SCHEMA\",\"subject\":\"paid-value\",\"version\":%d,\"magic\":1}"
                            .formatted(id)),
                    Utils.utf8("{\"id\":%d,\"schema\":\"\\\"int\\\"\"}".formatted(id))))
            .get();
        if (id == 501) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
      Await.until(
          () -> faults("paid", CompressionType.NONE, value(502, 0)).isEmpty(),
          "the commit's marker is written");
      producer.beginTransaction();
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>("paid", bytes(501, 0))).get())
          .hasMessageContaining("501, which is not registered");
      producer.abortTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("paid", bytes(502, 0))).get();
      producer.commitTransaction();
    }
  }
}
