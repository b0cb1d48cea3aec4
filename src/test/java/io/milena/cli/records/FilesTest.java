package io.milena.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.TextNode;
import io.milena.cli.ExitCode;
import io.milena.node.TestNode;
import io.milena.node.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests the files that go into a topic and come out of it, through the commands and HTTP. */
class FilesTest {

  private static final String ORDER =
      """
      {"type": "record", "name": "Order", "fields": [
        {"name": "id", "type": "long"},
        {"name": "zip", "type": "string"},
        {"name": "total", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}},
        {"name": "day", "type": ["null", {"type": "int", "logicalType": "date"}]},
        {"name": "paid", "type": "boolean", "default": false}]}\
      """;

  private static final AtomicInteger NAMES = new AtomicInteger();

  @TempDir static Path directory;
  private static TestNode node;

  private final StringWriter err = new StringWriter();
  private String topic = newTopic();

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            directory.resolve("data"), Map.of("milena.http", "127.0.0.1:0", "num.partitions", "1"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void byteOrderMarkIsNoPartOfTheFirstKeyButOtherBytesAreExact() throws IOException {
    produce("-K ,", "\ufeffk1,a\n\ufeffk2,b\n".getBytes(UTF_8));
    produce("-K ,", "\ufeffk3,größe\r\n".getBytes(UTF_16LE));
    assertThat(texts()).containsExactly("k1=a", "\ufeffk2=b", "k3=größe");

    topic = newTopic();
    byte[] whole = "\ufeff{\r\n}\n".getBytes(UTF_8);
    produce("", new byte[] {(byte) 0xe4, 0, '\n'});
    produce("--input file", whole);
    assertThat(records()).map(ConsumerRecord::value).containsExactly(new byte[] {-28, 0}, whole);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--acks all", "--acks 1", "-X buffer.memory=20000"})
  void longInputStaysInOrderAndWithinTheBatchLimitOfItsTopic(String options) throws IOException {
    topic = "limited-" + NAMES.incrementAndGet();
    assertThat(run("topics", "create", topic, "--config", "max.message.bytes=100000")).isZero();
    List<String> lines =
        IntStream.range(0, 2 * TopicProducer.LONG_INPUT_BYTES / 1000)
            .mapToObj("%01000d"::formatted)
            .toList();
    produce(options, String.join("\n", lines));
    assertThat(consume().lines()).containsExactlyElementsOf(lines);
  }

  @ParameterizedTest
  @ValueSource(strings = {"gzip", "snappy", "lz4", "zstd"})
  void longInputOfRandomBytesFitsTheBatchLimitOfItsCompressedTopic(String codec)
      throws IOException {
    topic = "limited-" + NAMES.incrementAndGet();
    String[] create = {
      "topics",
      "create",
      topic,
      "--config=max.message.bytes=100000",
      "--config=compression.type=" + codec
    };
    assertThat(run(create)).isZero();
    byte[] bytes = new byte[2 * TopicProducer.LONG_INPUT_BYTES];
    new Random(1).nextBytes(bytes);
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (i % 1024 == 1023 ? '\n' : bytes[i] == '\n' ? 0 : bytes[i]);
    }
    produce("--input text", bytes);
    assertThat(records()).hasSize(bytes.length / 1024);
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 300_000})
  void oversizedLineEndsTheInputWithItsNumber(int limitBytes) throws IOException {
    topic = "limited-" + NAMES.incrementAndGet();
    assertThat(run("topics", "create", topic, "--config=max.message.bytes=" + limitBytes)).isZero();
    String lines = "a\n%s\nc\nd\n".formatted("x".repeat(limitBytes + 1));
    assertThat(run("produce", topic, file(".txt", lines.getBytes(UTF_8))))
        .isEqualTo(ExitCode.FAILURE);
    assertThat(err.toString()).contains("line 2", "max.message.bytes");
    assertThat(consume()).isEqualTo("a\n");
  }

  @Test
  void documentWithRepeatedKeyFieldIsRejected() throws IOException {
    String file = file(".json", "{\"id\":4,\"id\":5}".getBytes(UTF_8));
    assertThat(run("produce", topic, "-idocuments", "--key-field=id", file))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("line 1", "ambiguous", "'id'");
    assertThat(records()).isEmpty();
  }

  @Test
  void compressedFileIsNotSentAsLines() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    new GZIPOutputStream(bytes).close();
    assertThat(run("produce", topic, file(".gz", bytes.toByteArray()))).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("gzip", "zcat");
    assertThat(records()).isEmpty();
  }

  @Test
  void tableWithoutSchemaStaysText() throws IOException {
    produce(
        "--input csv --key-column name",
        "\ufeffname;zip;note\r\n\"Doe; J\";01234;\"two\nlines\"\r\n;;\r\nZoë;1.234;\r\n"
            .getBytes(UTF_16LE));
    assertThat(texts())
        .containsExactly(
            "Doe; J={\"name\":\"Doe; J\",\"zip\":\"01234\",\"note\":\"two\\nlines\"}",
            "Zoë={\"name\":\"Zoë\",\"zip\":\"1.234\",\"note\":null}");
  }

  @Test
  void rowsNeedNotHaveTheSpacesOfTheHeadings() throws IOException {
    produce(
        "--input csv --key-column id",
        "id, name, total\n1, \"Doe, A\", \n2,\"Doe, J\", 7.25\n3,Roe,1\n".getBytes(UTF_8));
    assertThat(texts())
        .containsExactly(
            "1={\"id\":\"1\",\"name\":\"Doe, A\",\"total\":null}",
            "2={\"id\":\"2\",\"name\":\"Doe, J\",\"total\":\"7.25\"}",
            "3={\"id\":\"3\",\"name\":\"Roe\",\"total\":\"1\"}");
  }

  @Test
  void schemaTypesTheCellsAndTheExportOfFieldsIsReadAgain() throws IOException {
    String schema = " --schema " + file(".avsc", ("\ufeff" + ORDER).getBytes(UTF_8));
    produce(
        "--input csv --key-column ref --decimal-separator ," + schema,
        """
        ref;ID;zip;total;day;paid
        a;007;01234;1.234,50;2026-01-31;TRUE
        b;9007199254740993;=1+1;-3;;
        """);
    String values = consume();
    assertThat(values)
        .isEqualTo(
            """
            {"id":7,"zip":"01234","total":1234.50,"day":"2026-01-31","paid":true}
            {"id":9007199254740993,"zip":"=1+1","total":-3.00,"day":null,"paid":false}
            """);
    String export = consume("--csv-fields");
    assertThat(export.replaceAll(topic + ",0,(\\d),[^,]+", "@$1"))
        .isEqualTo(
            """
            \ufeffid,zip,total,day,paid,_key,_topic,_partition,_offset,_timestamp,_types,_other\r
            7,'01234,1234.50,2026-01-31,true,a,@0,,\r
            '9007199254740993,'=1+1,-3.00,,false,b,@1,"{""day"":""null""}",\r
            """);

    topic = newTopic();
    produce("--input csv" + schema, export);
    assertThat(consume()).isEqualTo(values);
    assertThat(consume("--format", "%k")).isEqualTo("ab");
  }

  @Test
  void keyIsTypedLikeItsFieldAndSpacesAfterDelimitersAreNoData() throws IOException {
    produce(
        "-icsv --key-column id --ignore-column note --schema "
            + file(".avsc", ORDER.getBytes(UTF_8)),
        "ID, zip, total, day, Note\n007.0, \"a, b\", 1, , x\n");
    assertThat(consume("--format", "%k=%s\\n"))
        .isEqualTo("7={\"id\":7,\"zip\":\"a, b\",\"total\":1.00,\"day\":null,\"paid\":false}\n");
  }

  @Test
  void protobufAndJsonSchemaTypeNestedColumns() throws IOException {
    String table = "unit_price,to.city,to.zip,tags\n1.5,Oslo,150,\"[\"\"a\"\"]\"\n,,,[]\n";
    String proto =
        "\ufeffsyntax = 'proto3'; message M { message To { string city = 1; int32 zip = 2; }"
            + " double unit_price = 1; To to = 2; repeated string tags = 3; }";
    produce("--input csv --schema " + file(".proto", proto.getBytes(UTF_8)), table);
    assertThat(consume())
        .startsWith(
            "{\"unitPrice\":1.5,\"to\":{\"city\":\"Oslo\",\"zip\":150},\"tags\":[\"a\"]}\n");

    topic = newTopic();
    String json =
        """
        {"type": "object", "properties": {"unit_price": {"type": "number"}, "tags": {"type": "array"},
          "to": {"type": "object", "properties": {"city": {"type": "string"}, "zip": {"type": "integer"}}}}}\
        """;
    produce("--input csv --schema " + file(".json", json.getBytes(UTF_8)), table);
    assertThat(consume())
        .isEqualTo(
            """
            {"unit_price":1.5,"to":{"city":"Oslo","zip":150},"tags":["a"]}
            {"tags":[]}
            """);
  }

  @Test
  void fieldsOfAnyTypeAreJsonOrElseText() throws Exception {
    String proto =
        "syntax = 'proto3'; import 'google/protobuf/struct.proto';"
            + " message M { google.protobuf.Value v = 1; google.protobuf.Struct s = 2; }";
    produce(
        "--input csv --schema " + file(".proto", proto.getBytes(UTF_8)),
        "v,s\n5,\"{\"\"a\"\":true}\"\n[1],\n007,\n\"\",{}\n");
    produce("-icsv --schema latest --decimal-separator ,", "v;s\n1,5;\n1.234;\n");
    assertThat(consume())
        .isEqualTo(
            """
            {"v":5.0,"s":{"a":true}}
            {"v":[1.0]}
            {"v":"007"}
            {"v":"","s":{}}
            {"v":1.5}
            {"v":1234.0}
            """);
    assertThat(stream("&columns=v")).contains("\n5.0,", "\n[1.0],");
  }

  @Test
  void exportedCellThatMayBeTextOrNumberNeedsItsType() throws IOException {
    String object =
        "{\"type\":\"object\",\"properties\":{\"%s\":{\"type\":[\"string\",\"number\"]}}}";
    String proto =
        "syntax = 'proto3'; import 'google/protobuf/struct.proto';"
            + " message M { google.protobuf.Value v = 1; }";
    for (String schema :
        List.of(
            file(".proto", proto.getBytes(UTF_8)),
            file(".json", object.formatted("v").getBytes(UTF_8)),
            file(".json", object.formatted("another").getBytes(UTF_8)))) {
      topic = newTopic();
      produce("--schema " + schema, "{\"v\":\"five\"}\n{\"v\":\"5\"}\n");
      String typed = consume("--csv-fields");
      String untyped = file(".csv", without(typed, "_types").getBytes(UTF_8));
      topic = newTopic();
      assertThat(run("produce", topic, "-icsv", "--schema", schema, untyped))
          .isEqualTo(ExitCode.USAGE);
      assertThat(err.toString()).contains("line 3", "may have been text", "keep that column");
      produce("-icsv --schema " + schema, typed);
      assertThat(consume()).isEqualTo("{\"v\":\"five\"}\n".repeat(2) + "{\"v\":\"5\"}\n");
    }
  }

  @Test
  void everyPairOfValuesReturnsFromAnExportWithoutASchema() throws Exception {
    List<String> json =
        List.of(
            "null true false 0 -0 1.50 -1e-7 1E5 9007199254740993 [] [null] {} {\"a\":\"5\"}"
                .split(" "));
    List<String> texts =
        List.of("|x| |'|=1|007|'007|TRUE|NULL|1,5|1.2.3| 5 |[x|\"q\"|a\nb;c,d|é".split("\\|"));
    List<String> values = new ArrayList<>(json);
    Stream.concat(json.stream(), texts.stream())
        .forEach(text -> values.add(TextNode.valueOf(text).toString()));
    StringBuilder lines = new StringBuilder();
    for (String a : values) {
      values.forEach(b -> lines.append("{\"a\":%s,\"b\":%s}\n".formatted(a, b)));
      lines.append("{\"a\":%1$s}\n{\"b\":%1$s}\n{}\n".formatted(a));
    }
    produce("-i text", lines.toString());
    // Spreadsheets save empty text without its quotes.
    String saved = consume("--csv-fields").replaceAll("(?m)(?<=^|,)\"\"(?=,)", "");

    for (String export : List.of(consume("--csv-fields"), stream("&columns=*"), saved)) {
      topic = newTopic();
      produce("-icsv", export);
      assertThat(consume()).isEqualTo(lines.toString());
    }
  }

  @Test
  void exportThatASpreadsheetHasSavedKeepsItsTypesAndKeys() throws IOException {
    String export =
        """
        n;ok;zip;_key;_topic;_partition;_offset;_timestamp;_types;_other
        1,5;TRUE;12345;7;t;0;0;;"{""zip"":""string"",""_key"":""int""}";
        ;;;;t;0;1;;"{""n"":""null"",""_key"":""string""}";
        """;
    assertThat(run("produce", topic, "-icsv", file(".csv", export.getBytes(UTF_8))))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("line 2", "--decimal-separator");

    produce("-icsv --decimal-separator ,", export);
    assertThat(consume("--key-deserializer", "hex", "--format", "%K %k %s\\n"))
        .isEqualTo("4 00000007 {\"n\":1.5,\"ok\":true,\"zip\":\"12345\"}\n0  {\"n\":null}\n");
    assertThat(consume("--csv-fields"))
        .contains("\"\"_key\"\":\"\"int\"\"", "\"\"_key\"\":\"\"string\"\"");
  }

  @Test
  void exportWithoutAnyOneOfItsOwnColumnsIsRestoredOrRejected() throws IOException {
    String records = "k|{\"id\":1,\"zip\":\"01234\"}\nk|NULL\nk|null\nk|[1]\nk|\n";
    produce("-K | --null-marker NULL", records);
    String export = consume("--csv-fields");
    for (String column : List.of("_topic", "_partition", "_offset", "_timestamp")) {
      topic = newTopic();
      produce("-icsv", without(export, column));
      assertThat(consume("--format", "%S ")).as(column).isEqualTo("22 -1 4 3 0 ");
      assertThat(consume("--format", "%k|%s\\n")).startsWith(records.substring(0, 25));
    }

    topic = newTopic();
    assertThat(
            run("produce", topic, "-icsv", file(".csv", without(export, "_other").getBytes(UTF_8))))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("line 4", "had no fields");
    assertThat(consume("--format", "%S ")).isEqualTo("22 -1 ");

    topic = newTopic();
    assertThat(
            run(
                "produce",
                topic,
                "-icsv",
                file(".csv", export.replace("\n,,k", "\n2,,k").getBytes(UTF_8))))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("line 3", "the row has fields");
  }

  @Test
  void tableOfAnotherProgramKeepsItsKafkaColumns() throws IOException {
    produce("-icsv", "id,_topic,_partition,_offset\n1,t,0,7\n");
    assertThat(consume())
        .isEqualTo("{\"id\":\"1\",\"_topic\":\"t\",\"_partition\":\"0\",\"_offset\":\"7\"}\n");
  }

  @Test
  void tombstoneThatWasGivenAValueDeletesNoKey() throws IOException {
    produce("-K | --null-marker NULL", "k|NULL\n");
    String edited = consume("--csv-fields").replace(",null\r", ",{}\r");

    topic = newTopic();
    assertThat(run("produce", topic, "-icsv", file(".csv", edited.getBytes(UTF_8))))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("line 2", "marks a tombstone");
    assertThat(consume("--format", "%k")).isEmpty();
  }

  @Test
  void chosenColumnsInventNoValues() throws IOException {
    String schema =
        """
        {"type": "record", "name": "R", "fields": [
          {"name": "b", "type": "bytes", "default": "x"},
          {"name": "c", "default": null, "type": ["null",
            {"type": "record", "name": "C", "fields": [{"name": "zip", "type": "string"}]}]}]}\
        """;
    String options = "--schema " + file(".avsc", schema.getBytes(UTF_8));
    produce(
        "--null-marker NULL " + options, "{\"b\":\"\",\"c\":null}\nNULL\n{\"c\":{\"zip\":\"\"}}\n");
    String values = consume("--format", "%S %s\\n");
    String export = consume("--columns", "b,c.zip");

    topic = newTopic();
    produce("-icsv " + options, export);
    assertThat(consume("--format", "%S %s\\n")).isEqualTo(values).contains("\n-1 ");
  }

  @Test
  void exportRestoresAnExponentButNotANumberThatASpreadsheetHasRounded() throws IOException {
    String value = "{\"x\":1.5E+12,\"id\":123456789012}\n";
    produce("-itext", value);
    String export = consume("--csv-fields");

    topic = newTopic();
    produce("-icsv", export);
    assertThat(consume()).isEqualTo(value);

    String saved = file(".csv", export.replace("123456789012", "1.23457E+11").getBytes(UTF_8));
    assertThat(run("produce", topic, "-icsv", saved)).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("rounded by a spreadsheet");
  }

  @Test
  void mistypedColumnIsReported() throws IOException {
    produce("-itext", "{\"id\":1}\n{\"city\":null}\n");

    assertThat(consume("--columns", "id,city,cty")).contains("id,city,cty,");

    assertThat(err.toString()).containsOnlyOnce("no record has the field").contains("cty");
  }

  /** Removes a column of an export that has no line breaks in its cells. */
  private static String without(String export, String heading) {
    int index = List.of(export.lines().findFirst().orElseThrow().split(",")).indexOf(heading);
    String cell = "(?:(?:\"[^\"]*\")++|[^,\"\r]*+)";
    return export.replaceAll("(?m)^(%1$s(?:,%1$s){%2$d}),%1$s".formatted(cell, index - 1), "$1");
  }

  @Test
  void invalidSchemaOrMissingFileCreatesNoTopic() throws IOException {
    String broken = file(".avsc", "{".getBytes(UTF_8));
    assertThat(run("produce", topic, "--schema", broken, broken)).isEqualTo(ExitCode.FAILURE);
    assertThat(err.toString()).contains(broken + ": ");
    assertThat(run("produce", topic, broken, broken + ".missing")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run("produce", topic, broken, directory.toString())).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains(directory + " is a directory");
    assertThat(run("topics", "describe", topic)).isEqualTo(ExitCode.NOT_FOUND);
  }

  @Test
  void schemaThatFitsNoRecordCanBeCorrected() throws IOException {
    String wrong = file(".avsc", "\"int\"".getBytes(UTF_8));
    String right = file(".avsc", "\"string\"".getBytes(UTF_8));
    String input = file(".txt", "1:\"text\"\n".getBytes(UTF_8));
    String[] attempt = {"produce", topic, "-K:", "--key-schema", wrong, "--schema", wrong, input};
    assertThat(run(attempt)).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("the value does not match schema " + wrong);

    produce("-K: --key-schema %1$s --schema %1$s".formatted(right), "\"1\":\"text\"\n");
    assertThat(consume()).isEqualTo("\"text\"\n");
    assertThat(run(attempt)).isEqualTo(ExitCode.FAILURE);
    assertThat(err.toString()).contains("incompatible", "schemas delete");
  }

  @Test
  void badRowIsReportedWithWhatWasSentAndTheRestCanFollow() throws IOException {
    String schema = file(".avsc", ORDER.getBytes(UTF_8));
    String table = "id,zip,total,day\n1,\"a\nb\",1,\n2,b,2,%s\n3,c,3,\n";
    String bad = file(".csv", table.formatted("01/02/2024").getBytes(UTF_8));
    assertThat(run("produce", topic, "-icsv", "--schema", schema, bad)).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString())
        .contains(
            bad + ", line 4: ",
            "$.day: a valid date such as \"2026-01-31\"",
            "\n  2,b,2,01/02/2024\n",
            "The record before it was sent, and none after it.",
            "--start-line 4");
    produce("-icsv --start-line 4 --schema " + schema, table.formatted("2024-02-01"));
    assertThat(consume().lines())
        .map(line -> line.substring(0, 7))
        .containsExactly("{\"id\":1", "{\"id\":2", "{\"id\":3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"id\":\"x\"}", "{\"id\":]"})
  void recordsThatAreConvertedInParallelStayInOrderAndEndAtTheFirstBadOne(String badLine)
      throws IOException {
    String schema = file(".avsc", ORDER.getBytes(UTF_8));
    String order = "{\"id\":%d,\"zip\":\"a\",\"total\":1.00,\"day\":null,\"paid\":true}";
    List<String> good = IntStream.range(0, 25_000).mapToObj(order::formatted).toList();
    String lines = String.join("\n", good) + "\n" + badLine + "\n";
    String bad = file(".json", (lines + lines).getBytes(UTF_8));

    assertThat(run("produce", topic, "-idocuments", "--schema", schema, bad))
        .isEqualTo(ExitCode.USAGE);

    assertThat(err.toString())
        .contains(bad + ", line 25001: ", "The 25000 records before it were sent, and none after");
    assertThat(consume().lines().toList()).isEqualTo(good);
  }

  @Test
  void malformedTablesAreRejectedAtTheirLine() throws IOException {
    Map<String, String> errors =
        Map.of(
            "a,b\n1\n", "line 2: the row has only 1 of 2 columns",
            "Report\na,b\n", "line 2: column 2 has no heading",
            "a,b\n\n1,\"x\n", "line 3: a quoted field has no closing quote",
            "a,a\n", "line 1: two columns are named 'a'",
            "a,b;c\n", "choose with --delimiter",
            "a,b\na,b\n", "line 2: the row repeats the headings",
            "a,b\n1,größe\n", "it is not UTF-8 text");
    for (var error : errors.entrySet()) {
      String table = file(".csv", error.getKey().getBytes(ISO_8859_1));
      assertThat(run("produce", topic, "-icsv", table)).isEqualTo(ExitCode.USAGE);
      assertThat(err.toString()).contains(table, error.getValue());
    }
    assertThat(records()).isEmpty();
    produce("-icsv --skip-lines 1 --columns x,y", "Report, 2026\nsep=|\n1,5|2\n");
    assertThat(texts()).containsExactly("null={\"x\":\"1,5\",\"y\":\"2\"}");
  }

  @Test
  void jsonMayBeIndentedOrAnArray() throws IOException {
    produce(
        "--input json",
        "[\n {\"key\": \"a\",\n  \"value\": \"]}\\\"\"},{\"value\":1}\n]\n{\n\"value\":2}");
    produce("--input documents --key-field o.id", "[{\"o\": {\"id\": \"x\"},\n \"n\": 1.50}]");
    assertThat(texts())
        .containsExactly("a=]}\"", "null=1", "null=2", "x={\"o\": {\"id\": \"x\"},\n \"n\": 1.50}");

    assertThat(run("produce", topic, "-ijson", file(".json", "[{\"id\":1}]".getBytes(UTF_8))))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("--input documents");
  }

  @Test
  void blankLineIsSkippedWithSchemaAndIndentedJsonGetsAdvice() throws IOException {
    String schema = file(".avsc", "\"int\"".getBytes(UTF_8));
    produce("--schema " + schema, "1\n\n2\n");
    assertThat(consume()).isEqualTo("1\n2\n");
    assertThat(run("produce", topic, "--schema", schema, file(".json", "{\n}".getBytes(UTF_8))))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("it ends before it is complete", "see --input");
  }

  @Test
  void jsonOfKcatKeepsBinaryDataAndTombstones() throws IOException {
    String start =
        "{\"topic\":\"a\",\"partition\":0,\"offset\":0,\"tstype\":\"create\",\"ts\":5,\"broker\":1,";
    produce(
        "--input json",
        (start
                + "\"headers\":[\"h\",\"1\",\"h\",null],\"key\":\"\u00ff\\u0000\",\"payload\":null}\n"
                + start
                + "\"key\":null,\"payload\":\"\u00c3\u00a4\"}\n")
            .getBytes(ISO_8859_1));
    assertThat(exact()).containsExactly("5 ff00 null [h=31, h=null]", "5 null c3a4 []");
  }

  @Test
  void downloadsOfWholeRecordsAreProducedAgainWithIdenticalBytes() throws Exception {
    produce(
        "-icsv --key-column id --key-serializer long --schema "
            + file(".avsc", ORDER.getBytes(UTF_8)),
        "id,zip,total,day\n1,a,2,\n");
    try (var producer = node.bytesProducer(Map.of())) {
      for (String data :
          Arrays.asList(
              null, "", "=1", "'=1", "'", "a\r\nb\r", "\"", "\0\0\0*", "\u00ff\u00fe", "a\0")) {
        byte[] bytes = data == null ? null : data.getBytes(ISO_8859_1);
        producer.send(
            new ProducerRecord<>(
                topic, 0, bytes, bytes, new RecordHeaders().add("h", bytes).add(data + "", null)));
      }
    }
    List<String> original = exact();
    String download = stream("&decode=true&stored=true");
    assertThat(download).startsWith("\ufefftopic,");
    String plain = consume("--csv");
    assertThat(plain)
        .startsWith(
            "topic,partition,offset,timestamp,key,value,headers,key_format,value_format\r\n");

    for (String export : List.of(download, consume("--csv", "--stored"))) {
      topic = newTopic();
      produce("--input csv", export);
      assertThat(exact()).isEqualTo(original);
    }
    String edited = download.replace("2.00", "3.00");
    assertThat(run("produce", topic, "-icsv", file(".csv", edited.getBytes(UTF_8))))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("line 2: the row was edited");
    assertThat(run("produce", topic, "-icsv", file(".csv", plain.getBytes(UTF_8))))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("line 2: the value is decoded", "--stored");
  }

  @Test
  void downloadHasTheChosenFieldsOrAll() throws Exception {
    produce("-k k", "{\"a\":{\"b\":\"@x\"},\"c\":1.50}\nplain\n");
    assertThat(stream("&columns=a.b,c").replaceAll(topic + ",0,\\d,[^,]+", "@"))
        .isEqualTo(
            """
            \ufeffa.b,c,_key,_topic,_partition,_offset,_timestamp,_transaction,_types\r
            '@x,1.50,k,@,,\r
            ,,k,@,,"{""_other"":""string""}"\r
            """);
    assertThat(stream("&columns=*").replaceAll(topic + ",0,\\d,[^,]+", "@"))
        .isEqualTo(
            """
            \ufeffa,c,_key,_topic,_partition,_offset,_timestamp,_transaction,_types,_other\r
            "{""b"":""@x""}",1.50,k,@,,,\r
            ,,k,@,,"{""_other"":""string""}",plain\r
            """);
  }

  @Test
  void fileThatIsNoSchemaOfItsTypeIsNotRegistered() throws IOException {
    Map<String, String> errors =
        Map.of(
            file(
                ".json", "{\"subject\":\"s\",\"id\":1,\"schema\":\"\\\"int\\\"\"}".getBytes(UTF_8)),
            "jq -r .schema",
            file(".json", ORDER.getBytes(UTF_8)),
            "rename it to .avsc",
            file(".avsc", "{\"doc\":\"größe\"}".getBytes(ISO_8859_1)),
            "is not UTF-8 text",
            file(".avsc", "{\"type\":\n\"int\",}".getBytes(UTF_8)),
            "is not JSON: unexpected } at line 2",
            file(".proto", "syntax = 'proto3'; import 'a.proto'; message M {}".getBytes(UTF_8)),
            "--reference");
    errors.forEach((schema, error) -> {
      assertThat(run("schemas", "register", topic, schema)).isNotEqualTo(ExitCode.OK);
      assertThat(err.toString()).contains(error).doesNotContain("validateNewSchemas", "Exception");
    });
    String umlaut = "{\"type\":\"record\",\"name\":\"Straße\",\"fields\":[]}";
    assertThat(
            run(
                "schemas",
                "register",
                topic,
                file(".AVSC", ("\ufeff" + umlaut).getBytes(UTF_16LE))))
        .as("%s", err)
        .isEqualTo(ExitCode.OK);
  }

  private static String newTopic() {
    return "files-" + NAMES.incrementAndGet();
  }

  private static String file(String extension, byte[] content) throws IOException {
    return Files.write(directory.resolve(NAMES.incrementAndGet() + extension), content).toString();
  }

  private void produce(String options, String content) throws IOException {
    produce(options, content.getBytes(UTF_8));
  }

  private void produce(String options, byte[] content) throws IOException {
    String command = "produce %s %s %s".formatted(topic, file(".in", content), options);
    assertThat(run(command.split(" "))).as("%s", err).isEqualTo(ExitCode.OK);
  }

  private int run(String... arguments) {
    err.getBuffer().setLength(0);
    return Main.run(new StringWriter(), err, withBootstrap(arguments));
  }

  private static String[] withBootstrap(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--bootstrap", node.bootstrap()));
    return all.toArray(String[]::new);
  }

  private String consume(String... options) {
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.add(topic);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int exitCode =
        new CommandLine(new ConsumeCommand(out))
            .setErr(new PrintWriter(err))
            .execute(withBootstrap(arguments.toArray(String[]::new)));
    assertThat(exitCode).as("%s", err).isEqualTo(ExitCode.OK);
    return out.toString(UTF_8);
  }

  private String stream(String query) throws Exception {
    URI uri =
        URI.create(
            "%s/stream?from=earliest&follow=false&as=csv&topics=%s%s"
                .formatted(node.http(), topic, query));
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  private List<ConsumerRecord<byte[], byte[]>> records() {
    try (var consumer = node.bytesConsumer(Map.of("fetch.max.wait.ms", "10"))) {
      TopicPartition partition = new TopicPartition(topic, 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      long count = consumer.endOffsets(List.of(partition)).get(partition);
      List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
      while (records.size() < count) {
        consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
      }
      return records;
    }
  }

  private List<String> texts() {
    return records().stream()
        .map(each ->
            (each.key() == null ? null : new String(each.key(), UTF_8))
                + "="
                + new String(each.value(), UTF_8))
        .toList();
  }

  private List<String> exact() {
    return records().stream()
        .map(each ->
            "%d %s %s %s"
                .formatted(
                    each.timestamp(),
                    hex(each.key()),
                    hex(each.value()),
                    Arrays.stream(each.headers().toArray())
                        .map(header -> header.key() + "=" + hex(header.value()))
                        .toList()))
        .toList();
  }

  private static String hex(byte[] bytes) {
    return bytes == null ? null : HexFormat.of().formatHex(bytes);
  }
}
