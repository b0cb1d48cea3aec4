package io.milena.clients;

import static io.milena.clients.ForeignClient.installed;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.NodeProcesses;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests unmodified Schema Registry clients. Each registers schemas, produces and consumes, and
 * prints {@code record TOPIC VALUE [HEADER]} in Base64. The node must validate and decode these
 * records, and encode the resulting JSON to the same bytes. The tests are skipped unless {@code mvn
 * verify -Pclients} has installed the clients.
 */
@Timeout(240)
@Tag("clients")
class SchemaClientsIT {

  @TempDir static Path data;
  private static NodeProcess node;

  @BeforeAll
  static void start() throws Exception {
    ForeignClient.assumeClientsProfile();
    node = NodeProcesses.start(data, "milena.http=127.0.0.1:0");
  }

  @AfterAll
  static void stop() throws Exception {
    if (node != null) {
      node.close();
    }
  }

  @Test
  void confluentsJavaClient() throws Exception {
    check(
        "ConfluentClient.java",
        1,
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-ea",
        "-XX:TieredStopAtLevel=1",
        "-cp",
        installed("flink") + "/*:" + installed("slf4j") + "/*");
  }

  @Test
  void confluentsPythonSerializers() throws Exception {
    String python = installed("python/bin/python").toString();
    ForeignClient.assumeInstalled("python-confluent-kafka", python, "--version");
    check("confluent.py", 6, python);
  }

  @ParameterizedTest
  @CsvSource({"confluent.js, 3", "kafkajs.js, 2"})
  void clientsForNode(String script, int records) throws Exception {
    Path modules = installed("registry/node_modules");

    check(script, records, "env", "NODE_PATH=" + modules, "node");
  }

  private static void check(String script, int count, String... runner) throws Exception {
    Stream<String> arguments =
        Stream.of(ForeignClient.SCRIPTS.resolve("schemas/" + script).toString(), url());
    List<String> records =
        ForeignClient.run(Stream.concat(Stream.of(runner), arguments).toArray(String[]::new))
            .lines()
            .filter(line -> line.startsWith("record "))
            .toList();
    assertThat(records).hasSize(count);
    for (String each : records) {
      String[] fields = each.split(" ");
      ProducerRecord<byte[], byte[]> record =
          new ProducerRecord<>(fields[1], Base64.getDecoder().decode(fields[2]));
      if (fields.length > 3) {
        record.headers().add("__value_schema_id", Base64.getDecoder().decode(fields[3]));
      }
      check(record);
    }
  }

  private static void check(ProducerRecord<byte[], byte[]> record) throws Exception {
    String topic = record.topic();
    Map<String, Object> settings = Map.of("bootstrap.servers", node.bootstrap());
    try (Admin admin = Admin.create(settings);
        var producer =
            new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        var consumer =
            new KafkaConsumer<>(
                settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        HttpClient http = HttpClient.newHttpClient()) {
      admin
          .createTopics(
              List.of(
                  new NewTopic(topic, 1, (short) 1)
                      .configs(Map.of("milena.value.payload.validation", "true"))))
          .all()
          .get();
      producer.send(record).get();

      JsonNode shown =
          send(
                  http,
                  HttpRequest.newBuilder(URI.create(url() + "/records?decode=true&topic=" + topic)))
              .at("/records/0");
      assertThat(shown.path("value").asText()).as(topic).contains("\"tea\"");
      send(
          http,
          HttpRequest.newBuilder(URI.create(url() + "/topics/" + topic))
              .header(
                  "Content-Type",
                  "application/vnd.kafka.%s.v2+json"
                      .formatted(topic.substring(topic.lastIndexOf('-') + 1)))
              .POST(
                  HttpRequest.BodyPublishers.ofString(
                      "{\"value_schema_id\":%s,\"records\":[{\"value\":%s}]}"
                          .formatted(shown.at("/valueSchema/id"), shown.path("value").asText()))));

      TopicPartition partition = new TopicPartition(topic, 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 1);
      assertThat(consumer.poll(Duration.ofSeconds(60)).iterator().next().value())
          .as(topic)
          .endsWith(record.value());
    }
  }

  private static String url() throws IOException {
    return "http://" + node.http();
  }

  private static JsonNode send(HttpClient http, HttpRequest.Builder request) throws Exception {
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return new ObjectMapper().readTree(response.body());
  }
}
