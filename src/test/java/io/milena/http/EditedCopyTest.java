package io.milena.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.TestNode;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaGuid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that edited copies and downloads keep the bytes that were not edited. */
class EditedCopyTest {
  private static final String EVENTS =
      "syntax='proto3'; message Created { string note=1; } message Cancelled { string note=1;"
          + " double refund=2; }";

  @TempDir static Path directory;
  private static TestNode node;
  private static HttpClients http;
  private static String topics;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory, Map.of("milena.http", "127.0.0.1:0", "num.partitions", "1"));
    http = new HttpClients(node.http());
    topics =
        "/v3/clusters/%s/topics/"
            .formatted(json(http.get("/v3/clusters").body()).at("/data/0/cluster_id").asText());
  }

  @AfterAll
  static void stop() throws Exception {
    node.close();
  }

  private static JsonNode json(String text) throws IOException {
    return Responses.JSON.readTree(text);
  }

  private static String post(String path, String body) throws Exception {
    return http.send("POST", path, "application/json", body).body();
  }

  private static JsonNode register(String topic, String type, String schema) throws Exception {
    String subject = "/subjects/" + topic + "-value/versions";
    post(
        subject,
        Responses.object()
            .put("schemaType", type)
            .put("schema", schema.replace('\'', '"'))
            .toString());
    return json(http.get(subject + "/latest").body());
  }

  private static String base64(String hex) {
    return Base64.getEncoder().encodeToString(HexFormat.of().parseHex(hex));
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(text.getBytes(UTF_8));
  }

  private static List<JsonNode> read(String topic, String more) throws Exception {
    List<JsonNode> records = new ArrayList<>();
    for (String line :
        http.get("/stream?from=earliest&follow=false&topics=" + topic + more)
            .body()
            .lines()
            .toList()) {
      records.add(json(line));
    }
    return records;
  }

  /** Returns the copy's value in hexadecimal digits, or the message of the error. */
  private static String edit(String topic, int id, String original, String headers, String edited)
      throws Exception {
    JsonNode receipt =
        json(
            post(
                topics + topic + "/records",
                "{\"headers\":[%s],\"value\":{\"serializer\":\"schema\",\"schema_id\":%d,\"original\":%s,\"data\":%s}}"
                    .formatted(
                        headers,
                        id,
                        original == null ? "null" : '"' + base64(original) + '"',
                        edited)));
    return receipt.has("message")
        ? receipt.path("message").asText()
        : read(topic, "&valueDeserializer=hex").getLast().path("value").asText();
  }

  @Test
  void aProtobufCopyKeepsItsMessageFramingAndNegativeZero() throws Exception {
    JsonNode schema = register("events", "PROTOBUF", EVENTS);
    int id = schema.path("id").asInt();
    String payload = "0a01%s110000000000000080";
    String edited = "{\"note\":\"b\",\"refund\":-0.0}";
    String byId = "00%08x0202".formatted(id);
    for (String framing :
        List.of(
            byId,
            "01"
                + SchemaGuid.of(
                        new SchemaContent(
                            "PROTOBUF", schema.path("schema").asText(), List.of(), null, null))
                    .toString()
                    .replace("-", "")
                + "0202")) {
      assertThat(edit("events", id, framing + payload.formatted("61"), "", edited))
          .isEqualTo(framing + payload.formatted("62"));
    }
    assertThat(read("events", "&decode=true").getLast().at("/valueSchema/message").asText())
        .isEqualTo("Cancelled");

    String header = "{\"name\":\"__value_schema_id\",\"value\":\"%s\"}".formatted(base64(byId));
    assertThat(edit("events", id, payload.formatted("61"), header, edited))
        .isEqualTo(payload.formatted("62"));
    assertThat(edit("events", id, null, header, "{}"))
        .contains("remove the header __value_schema_id");
    assertThat(edit("events", id, payload.formatted("61"), "", edited))
        .contains("does not refer to schema");
    assertThat(edit("events", id, byId + "0a01617801", "", edited))
        .contains("fields that the schema lacks");
  }

  @Test
  void aJsonCopyKeepsItsLineBreaks() throws Exception {
    int id = register("documents", "JSON", "{'type':'object'}").path("id").asInt();
    String framing = "00%08x".formatted(id);
    for (String original : List.of("{\n \"a\": 1\n}\n", " {\r\n \"a\": 1\r\n}\r\n")) {
      assertThat(edit("documents", id, framing + hex(original), "", "{\n \"a\": 2\n}"))
          .isEqualTo(framing + hex(original.replace('1', '2')));
    }
    assertThat(edit("documents", id, framing + hex("{\r\"a\":1}"), "", "{}"))
        .contains("several kinds of line breaks");
  }

  @Test
  void anAvroCopyKeepsItsBranchAndNegativeZero() throws Exception {
    int id =
        register(
                "rows",
                "AVRO",
                "{'type':'record','name':'R','fields':[{'name':'n','type':'int'},{'name':'u','type':['int','long']},{'name':'z','type':'float'}]}")
            .path("id")
            .asInt();
    String record = "00%08x".formatted(id) + "%s020200000080";
    assertThat(
            edit("rows", id, record.formatted("02"), "", "{\"n\":2,\"u\":{\"long\":1},\"z\":-0.0}"))
        .isEqualTo(record.formatted("04"));
  }

  @Test
  void aDecodedDownloadIsProducedAgainWithTheSameBytes() throws Exception {
    int id = register("source", "AVRO", "'string'").path("id").asInt();
    for (String value :
        List.of(
            "00010203",
            "00%08x0261".formatted(id),
            "007fffffff00",
            "",
            "ff",
            hex("text"),
            hex("{\"schema\":{\"type\":\"int8\"},\"payload\":1}"))) {
      post(
          "/records?topic=source",
          "{\"keyBase64\":\"%s\",\"valueBase64\":\"%1$s\",\"headers\":{\"\":null}}"
              .formatted(base64(value)));
    }
    String download = "/stream?from=earliest&follow=false&topics=source&decode=true";
    String lines = http.get(download + "&stored=true").body();
    assertThat(json(lines.lines().findFirst().orElseThrow()).path("valueDecoded").asText())
        .isEqualTo("66051");

    post("/records?topic=target", lines);

    assertThat(read("target", "").toString().replace("target", "source"))
        .isEqualTo(read("source", "").toString());
    assertThat(read("target", "")).hasSize(7);
    assertThat(post("/records?topic=target", http.get(download).body())).contains("stored=true");
  }
}
