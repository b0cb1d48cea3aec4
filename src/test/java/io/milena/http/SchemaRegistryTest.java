package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.network.WireClient;
import io.milena.node.TestNode;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests Confluent's Schema Registry API as its clients use it, and the topic that stores the
 * schemas.
 */
@Timeout(120)
class SchemaRegistryTest {

  private static final String TYPE = "application/vnd.schemaregistry.v1+json";
  private static final String V1 = record("{\"name\":\"a\",\"type\":\"int\"}");
  private static final String V2 =
      record("{\"name\":\"a\",\"type\":\"int\"},{\"name\":\"b\",\"type\":\"int\",\"default\":0}");
  private static final String WITHOUT_DEFAULT =
      record("{\"name\":\"a\",\"type\":\"int\"},{\"name\":\"c\",\"type\":\"int\"}");

  @TempDir Path data;
  private TestNode node;
  private HttpClients http;

  @BeforeEach
  void start() {
    node = TestNode.start(data, Map.of("milena.http", "127.0.0.1:0"));
    http = new HttpClients(node.http());
  }

  @AfterEach
  void stop() {
    http.close();
    node.close();
  }

  private static String record(String fields) {
    return "{\"type\":\"record\",\"name\":\"Order\",\"fields\":[" + fields + "]}";
  }

  private static String body(String schema) {
    return Responses.object().put("schema", schema).toString();
  }

  private String send(String method, String path, String body) throws Exception {
    HttpResponse<String> response = http.send(method, path, TYPE, body);
    return response.statusCode() + " " + response.body();
  }

  private String get(String path) throws Exception {
    HttpResponse<String> response = http.get(path);
    return response.statusCode() + " " + response.body();
  }

  private static void assertCode(String response, int code) throws Exception {
    String[] parts = response.split(" ", 2);
    JsonNode error = Responses.JSON.readTree(parts[1]);
    assertThat(error.path("error_code").asInt()).as(response).isEqualTo(code);
    assertThat(Integer.toString(code)).startsWith(parts[0]);
  }

  @Test
  void serializersRegisterAndDeserializersFindById() throws Exception {
    assertThat(get("/subjects")).isEqualTo("200 []");
    assertCode(get("/schemas/ids/1?fetchMaxId=false&subject=orders-value"), 40403);
    assertThat(send("POST", "/subjects/orders-value/versions?normalize=false", body(V1)))
        .isEqualTo("200 {\"id\":1}");
    assertThat(send("POST", "/subjects/orders-value/versions", body(V1)))
        .isEqualTo("200 {\"id\":1}");
    assertThat(send("POST", "/subjects/other-value/versions", body(V1)))
        .as("one id for one schema")
        .isEqualTo("200 {\"id\":1}");
    assertThat(get("/schemas/ids/1?fetchMaxId=false&subject=")).isEqualTo("200 " + body(V1));
    assertThat(send("POST", "/subjects/orders-value?deleted=True", body(V1.replace(":", " : "))))
        .contains("\"version\":1,\"id\":1");
    assertThat(get("/subjects/orders-value/versions/latest")).contains("\"version\":1");
    assertThat(get("/subjects/orders-value/versions/latest/schema")).isEqualTo("200 " + V1);
    assertThat(get("/schemas/ids/1/versions"))
        .isEqualTo(
            "200 [{\"subject\":\"orders-value\",\"version\":1},"
                + "{\"subject\":\"other-value\",\"version\":1}]");
    assertThat(get("/schemas?latestOnly=true&subjectPrefix=or"))
        .contains("\"subject\":\"orders-value\"");
    assertThat(get("/schemas/types")).isEqualTo("200 [\"JSON\",\"PROTOBUF\",\"AVRO\"]");
    assertThat(get("/associations/resources/-/orders?resourceType=topic")).isEqualTo("200 []");
  }

  @Test
  void rejectsIncompatibleVersions() throws Exception {
    String versions = "/subjects/orders-value/versions";
    send("POST", versions, body(V1));
    assertCode(send("POST", versions, body(WITHOUT_DEFAULT)), 409);
    assertThat(
            send(
                "POST",
                "/compatibility" + versions + "/latest?verbose=true",
                body(WITHOUT_DEFAULT)))
        .startsWith("200 {\"is_compatible\":false")
        .contains("READER_FIELD_MISSING_DEFAULT_VALUE");
    assertThat(send("POST", versions, body(V2))).isEqualTo("200 {\"id\":2}");
    assertCode(get("/config/orders-value"), 40408);
    assertThat(get("/config")).isEqualTo("200 {\"compatibilityLevel\":\"BACKWARD\"}");
    assertCode(send("PUT", "/config/orders-value", "{\"compatibility\":\"SOME\"}"), 42203);
    assertThat(send("PUT", "/config/orders-value", "{\"compatibility\":\"NONE\"}"))
        .isEqualTo("200 {\"compatibility\":\"NONE\"}");
    assertThat(http.bytes(http.request("/config/orders-value/")).statusCode())
        .as("as kafkajs writes it")
        .isEqualTo(200);
    assertThat(send("POST", versions, body(WITHOUT_DEFAULT))).isEqualTo("200 {\"id\":3}");
    assertCode(send("POST", versions, body("{\"type\":\"recrod\"}")), 42201);
    assertCode(send("POST", versions, "{\"schemaType\":\"XML\",\"schema\":\"<a/>\"}"), 42201);
    send("PUT", "/config/orders-value", "{\"compatibility\":\"BACKWARD\"}");
    assertCode(send("POST", versions, "{\"schemaType\":\"JSON\",\"schema\":\"{}\"}"), 409);
  }

  @Test
  void softDeletedSchemaIsFoundByIdUntilHardDeleted() throws Exception {
    String subject = "/subjects/orders-value";
    send("POST", subject + "/versions", body(V1));
    send("POST", subject + "/versions", body(V2));
    assertCode(send("DELETE", subject + "?permanent=true", ""), 40405);
    assertThat(send("DELETE", subject + "/versions/1", "")).isEqualTo("200 1");
    assertCode(send("DELETE", subject + "/versions/1", ""), 40406);
    assertThat(send("DELETE", subject, "")).isEqualTo("200 [2]");
    assertCode(send("DELETE", subject, ""), 40404);
    assertCode(get(subject + "/versions"), 40401);
    assertThat(get(subject + "/versions?deleted=true")).isEqualTo("200 [1,2]");
    assertThat(get("/schemas/ids/1")).startsWith("200");
    assertThat(send("POST", subject + "/versions", body(V1)))
        .as("a new version with the old id")
        .isEqualTo("200 {\"id\":1}");
    assertThat(get(subject + "/versions?deleted=true")).isEqualTo("200 [2,3]");
    send("DELETE", subject, "");
    assertThat(send("DELETE", subject + "?permanent=true", "")).isEqualTo("200 [2,3]");
    assertCode(get("/schemas/ids/1"), 40403);
  }

  @Test
  void schemasSurviveRestart() throws Exception {
    send("POST", "/subjects/orders-value/versions", body(V1));
    stop();
    start();
    assertThat(get("/schemas/ids/1")).isEqualTo("200 " + body(V1));
    assertThat(send("POST", "/subjects/orders-value/versions", body(V2)))
        .isEqualTo("200 {\"id\":2}");
  }

  @Test
  void schemasReferToOthersWhichCannotBeDeletedThen() throws Exception {
    String item = "{\"type\":\"record\",\"name\":\"Item\",\"fields\":[]}";
    String order = record("{\"name\":\"item\",\"type\":\"Item\"}");
    send("POST", "/subjects/item/versions", body(item));
    ObjectNode body = Responses.object().put("schema", order);
    body.withArray("references")
        .addObject()
        .put("name", "Item")
        .put("subject", "item")
        .put("version", 1);
    assertThat(send("POST", "/subjects/orders-value/versions", body.toString()))
        .isEqualTo("200 {\"id\":2}");
    assertThat(get("/schemas/ids/2"))
        .isEqualTo(
            "200 {\"references\":[{\"name\":\"Item\",\"subject\":\"item\",\"version\":1}],"
                + body(order).substring(1));
    assertThat(get("/subjects/item/versions/1/referencedby")).isEqualTo("200 [2]");
    assertCode(send("DELETE", "/subjects/item", ""), 42206);
    assertThat(send("POST", "/subjects/orders-value", body(order.replace("\"Item\"", item))))
        .as("with its reference put in")
        .contains("\"id\":2");
    assertCode(send("POST", "/subjects/orders-value/versions", body(order)), 42201);
  }

  @Test
  void importedSchemasKeepTheirIds() throws Exception {
    String imported = body(V1).replace("{\"schema", "{\"id\":70,\"version\":7,\"schema");
    assertCode(send("POST", "/subjects/orders-value/versions", imported), 42205);
    assertThat(send("PUT", "/mode", "{\"mode\":\"IMPORT\"}"))
        .isEqualTo("200 {\"mode\":\"IMPORT\"}");
    assertThat(send("POST", "/subjects/orders-value/versions", imported))
        .isEqualTo("200 {\"id\":70}");
    assertCode(
        send("POST", "/subjects/b/versions", body(V2).replaceFirst("\\{", "{\"id\":70,")), 42207);
    send("PUT", "/mode", "{\"mode\":\"READWRITE\"}");
    assertThat(send("POST", "/subjects/orders-value/versions", body(V2)))
        .isEqualTo("200 {\"id\":71}");
    assertThat(get("/subjects/orders-value/versions")).isEqualTo("200 [7,8]");
    send("PUT", "/mode/orders-value", "{\"mode\":\"READONLY\"}");
    assertCode(send("DELETE", "/subjects/orders-value", ""), 42205);
  }

  /** Confluent's own registry has written such records; newer ones may have fields of their own. */
  @Test
  void aCopyOfAnotherRegistrysTopicIsServed() throws Exception {
    send("PUT", "/config", "{\"compatibility\":\"FULL\"}");
    try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (String[] each :
          new String[][] {
            {"{\"keytype\":\"NOOP\",\"magic\":0}", null},
            {
              "{\"magic\":1,\"keytype\":\"SCHEMA\",\"subject\":\"p\",\"version\":3}",
              "{\"subject\":\"p\",\"version\":3,\"id\":9,\"schemaType\":\"PROTOBUF\","
                  + "\"schema\":\"message A {}\",\"deleted\":false,\"new\":1}"
            }
          }) {
        producer.send(new ProducerRecord<>("_schemas", 0, each[0], each[1])).get();
      }
    }
    assertThat(get("/schemas/ids/9"))
        .isEqualTo("200 {\"schemaType\":\"PROTOBUF\",\"schema\":\"message A {}\"}");
    assertThat(send("POST", "/subjects/a/versions", body("\"int\""))).isEqualTo("200 {\"id\":10}");
    send("DELETE", "/subjects/p", "");
    send("DELETE", "/subjects/p?permanent=true", "");
    assertThat(log())
        .containsExactly(
            "{\"keytype\":\"CONFIG\",\"magic\":0} {\"compatibilityLevel\":\"FULL\"}",
            "{\"keytype\":\"NOOP\",\"magic\":0} null",
            "{\"magic\":1,\"keytype\":\"SCHEMA\",\"subject\":\"p\",\"version\":3}"
                + " {\"subject\":\"p\",\"version\":3,\"id\":9,\"schemaType\":\"PROTOBUF\","
                + "\"schema\":\"message A {}\",\"deleted\":false,\"new\":1}",
            "{\"keytype\":\"SCHEMA\",\"subject\":\"a\",\"version\":1,\"magic\":1}"
                + " {\"subject\":\"a\",\"version\":1,\"id\":10,\"schema\":\"\\\"int\\\"\",\"deleted\":false}",
            "{\"keytype\":\"DELETE_SUBJECT\",\"subject\":\"p\",\"magic\":0}"
                + " {\"subject\":\"p\",\"version\":3}",
            "{\"keytype\":\"SCHEMA\",\"subject\":\"p\",\"version\":3,\"magic\":1} null",
            "{\"magic\":1,\"keytype\":\"SCHEMA\",\"subject\":\"p\",\"version\":3} null");
  }

  @Test
  void metadataAndRulesAreKeptForClients() throws Exception {
    String more =
        "{\"metadata\":{\"properties\":{\"owner\":\"ana\"}},"
            + "\"ruleSet\":{\"domainRules\":[{\"name\":\"r\",\"type\":\"CEL\"}]},";
    send("POST", "/subjects/a/versions", body(V1).replaceFirst("\\{", more.replace("{", "\\{")));
    send("POST", "/subjects/a/versions", body(V2));
    assertThat(get("/schemas/ids/2")).isEqualTo("200 " + more + body(V2).substring(1));
    assertThat(get("/subjects/a/metadata?key=owner&value=ana")).contains("\"version\":2");
    assertCode(get("/subjects/a/metadata?key=owner&value=eva"), 40403);
  }

  @Test
  void theTopicOfTheSchemasIsProtected() throws Exception {
    send("POST", "/subjects/a/versions", body(V1));
    String cluster =
        Responses.JSON.readTree(http.get("/session").body()).path("cluster_id").asText();
    assertThat(send("DELETE", "/v3/clusters/" + cluster + "/topics/_schemas", ""))
        .startsWith("403");
    assertThat(
            Commands.run(
                ExitCode.FAILURE, "topics", "delete", "_schemas", "--bootstrap", node.bootstrap()))
        .contains("stores all registered schemas", "internal.topic.protection.enable=false");
    assertThat(get("/live/topics/_schemas?follow=false")).contains("\"stores\":");
  }

  @Test
  void aTopicThatWouldLoseSchemasIsNotWrittenTo() throws Exception {
    try (Admin admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic("_schemas", 1, (short) 1))).all().get();
    }
    assertCode(send("POST", "/subjects/a/versions", body(V1)), 50001);
  }

  /** Serializers that put IDs into headers identify a schema by the MD5 of its content. */
  @Test
  void newClientsGetAdditionalFields() throws Exception {
    String guid = "095d71cf-1255-6b9d-5e33-0ad575b3df5d"; // md5sum of "string"
    HttpRequest.Builder request =
        http.request("/subjects/a/versions")
            .header("Confluent-Accept-Unknown-Properties", "true")
            .POST(HttpRequest.BodyPublishers.ofString(body("\"string\"")));
    assertThat(new String(http.bytes(request).body(), StandardCharsets.UTF_8))
        .isEqualTo(
            "{\"id\":1,\"version\":1,\"guid\":\"%s\",\"schemaType\":\"AVRO\",\"schema\":\"\\\"string\\\"\"}"
                .formatted(guid));
    assertThat(get("/schemas/guids/" + guid)).isEqualTo("200 " + body("\"string\""));
    assertThat(get("/schemas/guids/" + guid + "/ids"))
        .isEqualTo("200 [{\"context\":\".\",\"id\":1}]");
    assertCode(get("/schemas/guids/none"), 40403);
  }

  @Test
  void contextsCountTheirOwnIds() throws Exception {
    send("POST", "/subjects/a/versions", body(V1));
    assertThat(send("POST", "/subjects/:.eu:a/versions", body(V2))).isEqualTo("200 {\"id\":1}");
    assertThat(get("/schemas/ids/1?subject=:.eu:a")).isEqualTo("200 " + body(V2));
    assertThat(get("/contexts")).isEqualTo("200 [\".\",\".eu\"]");
    for (String[] each :
        new String[][] {
          {"/contexts/.eu/subjects", "[\":.eu:a\"]"},
          {"/contexts/.eu/schemas/ids/1", body(V2)},
          {"/contexts/.eu/subjects/a/versions/1/schema", V2},
          {"/schemas/ids/1", body(V1)}
        }) {
      assertThat(new String(http.bytes(http.request(each[0])).body(), StandardCharsets.UTF_8))
          .isEqualTo(each[1]);
    }
  }

  @Test
  void anErrorQuotesOnlyAnExcerptOfTheTargetOfAnAlias() throws Exception {
    send("PUT", "/config/short", "{\"alias\":\"%s\"}".formatted("x".repeat(500)));

    assertThat(get("/subjects/short/versions")).contains("'" + "x".repeat(100) + "...' not found");
  }

  @Test
  void aSubjectIsFoundByItsAliasAndInAnotherContextUntilThatIsDeleted() throws Exception {
    send("POST", "/subjects/%3A.eu%3Aa%2Fb/versions", body(V1));
    assertThat(get("/subjects/a%2Fb/versions/1")).contains("\"subject\":\":.eu:a/b\"");
    assertThat(get("/schemas/ids/1?subject=a/b")).isEqualTo("200 " + body(V1));
    assertThat(get("/subjects?subjectPrefix=:.:")).isEqualTo("200 []");
    String alias = "{\"alias\":\":.eu:a/b\"}";
    assertThat(send("PUT", "/config/short", alias)).isEqualTo("200 " + alias);
    send("POST", "/subjects/short/versions", body(V2));
    send("DELETE", "/subjects/short/versions/1", "");
    assertThat(get("/subjects/:.eu:a%2Fb/versions?deleted=true&deletedAsNegative=true"))
        .isEqualTo("200 [-1,2]");
    assertThat(get("/schemas?subjectPrefix=sh&aliases=true")).contains("\"aliases\":[\"short\"]");
    assertThat(send("POST", "/compatibility/subjects/short/versions?verbose=true", body("{")))
        .contains("200 {\"is_compatible\":false", "Invalid schema");
    assertCode(send("DELETE", "/contexts/.eu", ""), 42211);
    send("DELETE", "/subjects/short", "");
    send("DELETE", "/subjects/short?permanent=true", "");
    assertThat(get("/contexts?contextPrefix=.e")).isEqualTo("200 [\".eu\"]");
    assertThat(send("DELETE", "/contexts/.eu", "")).startsWith("204");
    assertThat(get("/contexts")).isEqualTo("200 [\".\"]");
  }

  @Test
  void nothingIsWrittenBesideAnotherRegistry() throws Exception {
    JoinGroupRequestData join =
        new JoinGroupRequestData()
            .setGroupId("schema-registry")
            .setProtocolType("sr")
            .setSessionTimeoutMs(120_000)
            .setRebalanceTimeoutMs(120_000);
    join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("v0"));
    try (Admin admin = node.admin();
        WireClient other = new WireClient(Utils.getPort(node.bootstrap()))) {
      admin.listConsumerGroupOffsets("schema-registry").all().get();
      assertThat(other.call(ApiKeys.JOIN_GROUP, 3, join, new JoinGroupResponseData()).errorCode())
          .isZero();
      assertThat(send("POST", "/subjects/a/versions", body(V1)))
          .contains("42205", "another schema registry");
    }
  }

  @Test
  void securedNodesKeepSchemas(@TempDir Path secured) throws Exception {
    Map<String, String> settings =
        Map.of(
            "milena.secure", "true",
            "listeners", "SASL_SSL://127.0.0.1:0",
            "milena.http", "127.0.0.1:0",
            "super.users", "User:ana");
    try (TestNode other = TestNode.start(secured, settings);
        HttpClients clients = new HttpClients(other.http(), trusting(secured))) {
      other.setPassword("ana", "secret");
      HttpRequest.Builder request =
          HttpClients.as("ana", "secret", clients.request("/subjects/a/versions"))
              .POST(HttpRequest.BodyPublishers.ofString(body(V1)));
      assertThat(new String(clients.bytes(request).body(), StandardCharsets.UTF_8))
          .isEqualTo("{\"id\":1}");
    }
  }

  private static SSLContext trusting(Path data) throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (InputStream authority = Files.newInputStream(data.resolve("security/ca.pem"))) {
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(authority));
    }
    TrustManagerFactory trusted =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trusted.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trusted.getTrustManagers(), null);
    return context;
  }

  /** JavaScript and Python clients send and expect descriptors, while Java clients use text. */
  @Test
  void returnsProtobufInRequestedFormat() throws Exception {
    String text = "syntax = \"proto3\"; message A { int32 a = 1; }";
    String sent = Responses.object().put("schemaType", "PROTOBUF").put("schema", text).toString();
    assertThat(send("POST", "/subjects/p-value/versions", sent)).isEqualTo("200 {\"id\":1}");
    assertThat(get("/schemas/ids/1")).isEqualTo("200 " + sent);
    String descriptor =
        Responses.JSON
            .readTree(http.get("/schemas/ids/1?format=serialized").body())
            .path("schema")
            .asText();
    assertThat(
            send(
                "POST",
                "/subjects/p-value/versions",
                sent.replace(
                    Responses.object().put("schema", text).get("schema").toString(),
                    '"' + descriptor + '"')))
        .isEqualTo("200 {\"id\":1}");
  }

  private List<String> log() {
    List<String> records = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = node.consumer(Map.of())) {
      TopicPartition partition = new TopicPartition("_schemas", 0);
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        consumer
            .poll(Duration.ofMillis(100))
            .forEach(each -> records.add(each.key() + " " + each.value()));
      }
    }
    return records;
  }
}
