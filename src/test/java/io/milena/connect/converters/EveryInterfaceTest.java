package io.milena.connect.converters;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.cli.records.ConsumeCommand;
import io.milena.connect.converters.EveryRouteTest.Stored;
import io.milena.http.HttpClients;
import io.milena.node.TestNode;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.data.Conversion;
import io.milena.schema.data.DataType;
import io.milena.schema.data.RandomTypes;
import io.milena.schema.mapping.SchemaText;
import io.milena.schema.mapping.ValueCodec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Reads random values from a node with the CLI and over HTTP, and writes what each has shown with
 * each of them again. {@link EveryRouteTest} covers the way from one format to another.
 */
class EveryInterfaceTest {
  private static final int VALUES = 4;
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir static Path directory;

  private static TestNode node;
  private static HttpClients http;
  private static String topics;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            directory.resolve("data"), Map.of("milena.http", "127.0.0.1:0", "num.partitions", "1"));
    http = new HttpClients(node.http());
    String cluster =
        JSON.readTree(http.get("/v3/clusters").body()).at("/data/0/cluster_id").asText();
    topics = "/v3/clusters/" + cluster + "/topics/";
    http.send("PUT", "/config", "application/json", "{\"compatibility\":\"NONE\"}");
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"AVRO", "PROTOBUF", "JSON"})
  @Seeded
  void aValueReturnsExactlyFromEachReaderThroughEachWriter(String format) throws Exception {
    String source = format + "-source";
    String copy = format + "-copy";
    createTopics(source, copy);
    List<Stored> originals = new ArrayList<>();
    for (long seed : Seeds.range(12)) {
      originals.addAll(generate(seed, format, source, copy));
    }
    assertThat(originals).hasSizeGreaterThan(VALUES);
    post(
        "/records?topic=" + source,
        originals.stream()
            .map(each ->
                "{\"valueBase64\":\"%s\"}"
                    .formatted(Base64.getEncoder().encodeToString(each.bytes())))
            .collect(Collectors.joining("\n")));
    List<String> fromCli = consume(source).lines().toList();
    List<String> fromHttp =
        records(source, "&decode=true").stream().map(each -> each.path("value").asText()).toList();

    List<Stored> expected = new ArrayList<>();
    for (int from = 0, to; from < originals.size(); from = to) {
      LoadedSchema schema = originals.get(from).schema();
      to =
          from
              + (int)
                  originals.stream()
                      .skip(from)
                      .takeWhile(each -> each.schema().equals(schema))
                      .count();
      List<Stored> values = originals.subList(from, to);
      List<Stored> twice = Stream.of(values, values).flatMap(List::stream).toList();
      List<String> texts =
          Stream.of(fromCli.subList(from, to), fromHttp.subList(from, to))
              .flatMap(List::stream)
              .toList();
      produce(copy, "--schema", "" + schema.id(), file(texts));
      expected.addAll(twice);
      expected.addAll(
          produceV3(copy, "\"serializer\":\"schema\",\"schema_id\":" + schema.id(), texts, twice));
      List<String> standard =
          values.stream().map(each -> each.payload(schema.codec()).json()).toList();
      expected.addAll(produceV3(copy, "\"schema_id\":" + schema.id(), standard, values));
    }
    post("/records?topic=" + copy, consume(source, "--output", "json"));
    produce(
        copy,
        "--input",
        "json",
        file(records(source, "").stream().map(JsonNode::toString).toList()));
    expected.addAll(originals);
    expected.addAll(originals);

    List<JsonNode> copies = records(copy, "");
    assertThat(copies).hasSameSizeAs(expected);
    for (int i = 0; i < copies.size(); i++) {
      Stored original = expected.get(i);
      assertThat(new Stored(original.schema(), bytes(copies.get(i))).decode().value())
          .as("offset %d, with the schema %s", i, original.schema().schema().text())
          .isEqualTo(original.decode().value());
    }
  }

  /** Registers a random schema, and returns those of its random values that the format can hold. */
  private static List<Stored> generate(long seed, String format, String... topics)
      throws Exception {
    RandomTypes random = new RandomTypes(seed, true);
    DataType type = random.struct(2);
    List<Stored> values = new ArrayList<>();
    LoadedSchema schema = null;
    for (int i = 0; i < VALUES; i++) {
      try {
        if (schema == null) {
          schema = register(format, SchemaText.of(format, type, Set.of(), null), topics);
        }
        ValueCodec codec = ValueCodec.of(schema.schema(), schema.codec(), Set.of());
        byte[] payload =
            codec.encode(Conversion.EXACT.apply(random.value(type), type, codec.type()));
        values.add(new Stored(schema, Envelope.wrap(schema.id(), schema.codec(), payload)));
      } catch (InvalidPayloadException rejected) {
        assertThat(rejected).hasMessageMatching(EveryRouteTest.LIMITATIONS);
      }
    }
    return values;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          avro       | {'f':0.1,'d':1e23}                 | {'f':0.1,'d':1.0E23}
          avro       | {'f':0.10000000149011612,'d':-0.0} | {'f':0.1,'d':-0.0}
          avro       | {'d':1}                            | {'f':3.1415927,'d':1.0}
          avro       | {'f':16777217,'d':0}               | would be rounded
          avro       | {'d':9007199254740993}             | would be rounded
          avro       | {'d':1e-400}                       | would be rounded
          protobuf   | {'f':0.1,'d':'0.1'}                | {'f':0.1,'d':0.1}
          protobuf   | {'f':16777217}                     | would be rounded
          protobuf   | {'f':'16777217'}                   | would be rounded
          protobuf   | {'d':9007199254740993}             | would be rounded
          protobuf   | {'t':'2026-01-31T12:00:00.0000000019Z'} | more precise than a nanosecond
          jsonschema | {'d':9007199254740993.10}          | {'d':9007199254740993.10}
          """)
  void theRestProxyApiWritesANumberExactlyOrRejectsIt(String format, String value, String expected)
      throws Exception {
    String schema =
        switch (format) {
          case "avro" ->
              "{'type':'record','name':'R','fields':[{'name':'f','type':'float','default':3.14159265358979},{'name':'d','type':'double'}]}";
          case "protobuf" ->
              "syntax = 'proto3'; import 'google/protobuf/timestamp.proto'; message R { float f ="
                  + " 1; double d = 2; google.protobuf.Timestamp t = 3; }";
          default -> "{'type':'object','properties':{'d':{'type':'number'}}}";
        };
    createTopics(format);

    String receipt =
        http.send(
                "POST",
                "/topics/" + format,
                "application/vnd.kafka.%s.v2+json".formatted(format),
                "{'value_schema':'%s','records':[{'value':%s}]}"
                    .formatted(schema.replace("'", "\\'"), value)
                    .replace('\'', '"'))
            .body();

    String outcome =
        JSON.readTree(receipt).at("/offsets/0/offset").isNumber()
            ? records(format, "&decode=true").getLast().path("value").asText()
            : receipt;
    assertThat(outcome.replace(" ", "")).contains(expected.replace(" ", "").replace('\'', '"'));
  }

  private static void createTopics(String... names) throws Exception {
    for (String name : names) {
      if (!node.knows(name)) {
        post(topics.substring(0, topics.length() - 1), "{\"topic_name\":\"%s\"}".formatted(name));
      }
    }
  }

  private static LoadedSchema register(String format, String text, String... topics)
      throws Exception {
    String request =
        JSON.createObjectNode().put("schemaType", format).put("schema", text).toString();
    int id = 0;
    for (String topic : topics) {
      id =
          JSON.readTree(post("/subjects/" + topic + "-value/versions", request)).path("id").asInt();
    }
    return LoadedSchema.parse(id, format, text, List.of());
  }

  /** Returns the values whose texts were written. Only a very long number may be rejected. */
  private static List<Stored> produceV3(
      String topic, String schema, List<String> texts, List<Stored> values) throws Exception {
    String receipts =
        post(
            topics + topic + "/records",
            texts.stream()
                .map(text -> "{\"value\":{%s,\"data\":%s}}".formatted(schema, text))
                .collect(Collectors.joining("\n")));
    List<Stored> written = new ArrayList<>();
    List<String> lines = receipts.lines().toList();
    for (int i = 0; i < texts.size(); i++) {
      if (JSON.readTree(lines.get(i)).has("offset")) {
        written.add(values.get(i));
      } else {
        assertThat(lines.get(i)).as(texts.get(i)).contains("number or name is too long");
        assertThat(texts.get(i)).containsPattern("[\\d.]{1000}");
      }
    }
    return written;
  }

  private static String post(String path, String body) throws Exception {
    // HttpClients.send would parse the body, whose numbers are too long for it.
    HttpResponse<byte[]> response =
        http.bytes(
            http.request(path)
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body)));
    String text = new String(response.body(), UTF_8);
    assertThat(response.statusCode()).as(text).isBetween(200, 201);
    return text;
  }

  private static List<JsonNode> records(String topic, String parameters) throws Exception {
    List<JsonNode> records = new ArrayList<>();
    for (String position = ""; position != null; ) {
      JsonNode page =
          JSON.readTree(
              http.get(
                      "/records?direction=forward&limit=1000&topic="
                          + topic
                          + parameters
                          + position)
                  .body());
      page.required("records").forEach(records::add);
      position =
          page.hasNonNull("next")
              ? "&position=" + URLEncoder.encode(page.get("next").asText(), UTF_8)
              : null;
    }
    return records;
  }

  private static byte[] bytes(JsonNode record) {
    return record.has("valueBase64")
        ? Base64.getDecoder().decode(record.get("valueBase64").asText())
        : record.get("value").asText().getBytes(UTF_8);
  }

  private static String file(List<String> lines) throws IOException {
    return Files.write(Files.createTempFile(directory, "", ""), lines).toString();
  }

  private static String consume(String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    CommandLine command =
        new CommandLine(new ConsumeCommand(out)).setCaseInsensitiveEnumValuesAllowed(true);
    assertThat(command.execute(withBootstrap(Stream.of(arguments)))).isEqualTo(ExitCode.OK);
    return out.toString(UTF_8);
  }

  private static void produce(String... arguments) {
    Commands.run(
        ExitCode.OK, withBootstrap(Stream.concat(Stream.of("produce"), Stream.of(arguments))));
  }

  private static String[] withBootstrap(Stream<String> arguments) {
    return Stream.concat(arguments, Stream.of("--bootstrap", node.bootstrap()))
        .toArray(String[]::new);
  }
}
