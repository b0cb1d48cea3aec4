package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that the REST Proxy APIs produce and consume Avro, JSON Schema and Protobuf. */
@Timeout(120)
class RestSchemasTest {

  private static final String V2 = "application/vnd.kafka.v2+json";

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;

  @BeforeAll
  static void start() {
    node = TestNode.start(data, Map.of("milena.http", "127.0.0.1:0"));
    http = new HttpClients(node.http());
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  private static JsonNode post(String path, String type, String body, Object... parts)
      throws Exception {
    return Responses.JSON.readTree(
        http.send("POST", path, type, body.replace('\'', '"').formatted(parts)).body());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          avro       | {"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]} | 9007199254740993
          jsonschema | {"title":"Order","properties":{"id":{"type":"integer"}}}                | 9007199254740993
          protobuf   | syntax = "proto3"; message Order { int64 id = 1; }                      | "9007199254740993"
          """)
  void recordsOfBothApiVersionsPassValidationAndRoundTrip(String format, String text, String shown)
      throws Exception {
    try (Admin admin = node.admin()) {
      admin
          .createTopics(
              List.of(
                  new NewTopic(format, 1, (short) 1)
                      .configs(Map.of("milena.value.payload.validation", "true"))))
          .all()
          .get();
    }
    String type = "application/vnd.kafka.%s.v2+json".formatted(format);
    TextNode schema = TextNode.valueOf(text);
    String v2 = "/topics/" + format;
    int id =
        post(
                v2,
                type,
                "{'value_schema':%s,'records':[{'value':{'id':9007199254740993}},{'value':null}]}",
                schema)
            .path("value_schema_id")
            .asInt();
    assertThat(
            post(
                    v2,
                    type,
                    "{'value_schema_id':%d,'records':[{'value':{'id':1}},{'value':{'id':'x'}}]}",
                    id)
                .toString())
        .contains("42203", "records[1]: the value");
    assertThat(post(v2, type, "{'records':[{'value':{'id':1}}]}").toString()).contains("42202");
    assertThat(post(v2, type, "{'value_schema':'{','records':[{'value':1}]}").toString())
        .contains("42205");

    String cluster =
        Responses.JSON.readTree(http.get("/v3/clusters").body()).at("/data/0/cluster_id").asText();
    String upper = format.toUpperCase(Locale.ROOT);
    JsonNode batch =
        post(
            "/v3/clusters/" + cluster + v2 + "/records:batch",
            "application/json",
            """
            {'entries':[
              {'id':'id','value':{'schema_id':%1$d,'data':{'id':2}}},
              {'id':'wrong','value':{'schema_version':1,'data':{'id':'x'}}},
              {'id':'latest','value':{'subject_name_strategy':'TOPIC_NAME','data':{'id':3}}},
              {'id':'plain','value':{'type':'STRING','data':'x'}},
              {'id':'unknown','value':{'schema_id':999,'data':{}}},
              {'id':'key','key':{'type':'%2$s','schema':%3$s,'subject_name_strategy':'TOPIC_RECORD_NAME','data':{'id':4}}}]}\
            """,
            id,
            upper,
            schema);
    assertThat(batch.path("successes").findValuesAsText("subject"))
        .containsExactly(format + "-value", format + "-value", format + "-Order");
    assertThat(batch.path("successes").findValuesAsText("type")).containsOnly(upper);
    assertThat(batch.path("failures").findValuesAsText("error_code"))
        .containsExactly("42203", "400", "40403");

    String consumer =
        post("/consumers/" + format, V2, "{'format':'%s','auto.offset.reset':'earliest'}", format)
            .path("base_uri")
            .asText()
            .substring(node.http().length());
    post(consumer + "/assignments", V2, "{'partitions':[{'topic':'%s','partition':0}]}", format);
    JsonNode records =
        Responses.JSON.readTree(http.get(consumer + "/records?timeout=30000").body());
    assertThat(records.at("/0/value/id")).hasToString(shown);
    assertThat(records.at("/1/value").isNull()).isTrue();
    assertThat(records.findValuesAsText("id")).containsExactly("9007199254740993", "2", "3", "4");
  }
}
