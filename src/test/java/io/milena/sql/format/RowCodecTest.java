package io.milena.sql.format;

import static io.milena.sql.format.InMemorySchemas.record;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.connect.converters.OfflineConverter;
import io.milena.connect.converters.RandomData;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ExactJson;
import io.milena.sql.TestCatalog;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Declarations;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.connect.data.Schema;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RowCodecTest {

  private static final String SCALARS =
      "b BOOLEAN, i INT, l BIGINT, d DOUBLE, s STRING, y BYTES, n DECIMAL(6, 2), dt DATE, tm TIME,"
          + " ts TIMESTAMP";

  private static final List<Object> SCALAR_VALUES =
      List.of(
          true,
          -1,
          Long.MAX_VALUE,
          0.1,
          "é, \"x\"",
          ByteBuffer.wrap(new byte[] {0, -1}),
          new BigDecimal("-10.50"),
          LocalDate.of(2026, 1, 31),
          LocalTime.of(12, 0, 0, 5_001_000),
          Instant.parse("2026-01-31T12:00:00.123456Z"));

  private final InMemorySchemas schemas = new InMemorySchemas();

  private static Definition define(String kind, String columns, String with) {
    String sql = "CREATE %s t (%s) WITH (KAFKA_TOPIC = 't', %s)".formatted(kind, columns, with);
    return Declarations.declare(
            (Statement.Create) Parser.parse(Script.Entry.of(sql), Map.of()), (_, _, _) -> List.of())
        .definition();
  }

  private static Definition json(String columns) {
    return define("STREAM", columns, "VALUE_FORMAT = 'JSON'");
  }

  private ProducerRecord<byte[], byte[]> assertRoundTrip(Definition definition, List<?> values) {
    RowCodec codec = new RowCodec(definition, schemas);
    List<Object> row = new ArrayList<>(values);
    row.add(3L);
    ProducerRecord<byte[], byte[]> written = codec.encode(row, false);
    assertThat(codec.decode(record(written.key(), written.value())).row().subList(0, row.size()))
        .isEqualTo(row);
    return written;
  }

  @ParameterizedTest
  @ValueSource(strings = {"JSON", "JSON_SR", "AVRO", "PROTOBUF", "DELIMITED"})
  void preservesEveryScalarTypeAndNull(String format) {
    Definition definition = define("STREAM", SCALARS, "VALUE_FORMAT = '" + format + "'");

    assertRoundTrip(definition, SCALAR_VALUES);
    assertRoundTrip(definition, Collections.nCopies(SCALAR_VALUES.size(), null));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ARRAY<INT>", "MAP<STRING, INT>"})
  void protobufRejectsANullCollectionInsteadOfWritingItEmpty(String type) {
    RowCodec codec =
        new RowCodec(define("STREAM", "n INT, c " + type, "VALUE_FORMAT = 'PROTOBUF'"), schemas);

    assertThatThrownBy(() -> codec.encode(Arrays.asList(1, null, 0L, 0, 0L), false))
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContaining("null");
  }

  @ParameterizedTest
  @ValueSource(strings = {"JSON_SR", "AVRO", "PROTOBUF"})
  void registersSchemaFromWhichTheSameColumnsAreDerived(String format) {
    Definition definition =
        define(
            "STREAM",
            "order_id INT KEY, a ARRAY<STRUCT<x_y INT>>, m MAP<STRING, DECIMAL(4, 1)>, st STRUCT<"
                + SCALARS
                + ">",
            "FORMAT = '" + format + "'");

    assertRoundTrip(
        definition,
        List.of(7, List.of(List.of(1)), Map.of("k", new BigDecimal("1.5")), SCALAR_VALUES));

    assertThat(SchemaTypes.columns(schemas.latest("t", false).orElseThrow(), false))
        .isEqualTo(definition.columns(Column.Role.VALUE));
  }

  @Test
  void writesWithTheLatestSchemaIfItHasAllColumns() {
    String schema =
        "{'type':'record','name':'Order','fields':[{'name':'unitPrice','type':'int'},{'name':'note','type':'string','default':''}]}";
    LoadedSchema latest = schemas.register("t", false, "AVRO", schema.replace('\'', '"'));

    byte[] value =
        assertRoundTrip(define("STREAM", "unitprice INT", "VALUE_FORMAT = 'AVRO'"), List.of(5))
            .value();

    assertThat(schemas.count()).isEqualTo(1);
    assertThat(new RecordText("t", schemas).of(record(null, value), false))
        .isEqualTo("{\"unitPrice\":5,\"note\":\"\"}");
    assertThat(SchemaLookup.formatOf(latest)).isEqualTo(Format.AVRO);
  }

  @Test
  void writesKeysAsKsqlDbDoes() {
    assertThat(
            assertRoundTrip(
                    define("STREAM", "k INT KEY, v INT", "VALUE_FORMAT = 'JSON'"), List.of(1, 2))
                .key())
        .containsExactly(0, 0, 0, 1);
    assertThat(
            assertRoundTrip(
                    define("STREAM", "k STRING KEY, v INT", "FORMAT = 'JSON'"), List.of("a", 2))
                .key())
        .asString(UTF_8)
        .isEqualTo("\"a\"");
    assertThat(
            assertRoundTrip(
                    define("STREAM", "k INT KEY, j INT KEY, v INT", "FORMAT = 'JSON'"),
                    List.of(1, 2, 3))
                .key())
        .asString(UTF_8)
        .isEqualTo("{\"K\":1,\"J\":2}");
  }

  @Test
  void appendsWindowsToKeysAsKafkaStreamsDoes() {
    Definition tumbling =
        define(
            "TABLE",
            "k STRING PRIMARY KEY, v INT",
            "VALUE_FORMAT = 'JSON', WINDOW_TYPE = 'TUMBLING', WINDOW_SIZE = '1 SECOND'");
    Definition session =
        define(
            "TABLE",
            "k STRING PRIMARY KEY, v INT",
            "VALUE_FORMAT = 'JSON', WINDOW_TYPE = 'SESSION'");

    assertThat(assertRoundTrip(tumbling, List.of("a", 1, 5L, 1005L)).key())
        .asHexString()
        .isEqualTo("610000000000000005");
    assertThat(assertRoundTrip(session, List.of("a", 1, 5L, 9L)).key())
        .asHexString()
        .isEqualTo("6100000000000000090000000000000005");
  }

  @Test
  void printsTheWindowOfAKey() {
    long start = 1_563_444_000_000L;
    byte[] tumbling = ByteBuffer.allocate(12).putInt(7).putLong(start).array();
    byte[] session =
        ByteBuffer.allocate(17).put((byte) 'a').putLong(start + 5).putLong(start).array();
    RecordText text = new RecordText("t", schemas);

    assertThat(text.of(record(tumbling, null), true)).isEqualTo("[7@1563444000000/-]");
    assertThat(text.of(record(session, null), true)).isEqualTo("[a@1563444000000/1563444000005]");
  }

  @Test
  void matchesFieldsExactlyAndOtherwiseIgnoringCase() {
    Definition definition = json("a INT, b INT, c STRUCT<d INT>, missing INT");

    assertThat(
            schemas.decode(
                definition,
                record(null, "{\"A\":1,\"a\":2,\"b\":3,\"B\":4,\"other\":[{}],\"c\":{\"d\":5}}")))
        .isEqualTo("{'A':1,'B':4,'C':{'D':5},'MISSING':null}");
  }

  @Test
  void matchesFieldsWhoseOrderChangesBetweenRecords() {
    RowCodec codec = new RowCodec(json("a INT, b INT"), schemas);

    assertThat(List.of("{'a':1,'b':2}", "{'b':3,'a':4}", "{'x':5,'B':6,'b':7}", "{'a':8}"))
        .map(json -> codec.decode(record(null, json.replace('\'', '"'))).row().subList(0, 2))
        .map(String::valueOf)
        .containsExactly("[1, 2]", "[4, 3]", "[null, 6]", "[8, null]");
  }

  @Test
  void convertsJsonValuesIfNothingIsLost() {
    Definition definition = json("i INT, j INT, s STRING, o STRING, t TIMESTAMP");

    assertThat(
            schemas.decode(
                definition,
                record(
                    null,
                    "{\"i\":\"1\",\"j\":2.0,\"s\":1.50,\"o\":[1.10,{}],\"t\":\"2026-01-31T13:00:00+01:00\"}")))
        .isEqualTo("{'I':1,'J':2,'S':'1.50','O':'[1.10,{}]','T':'2026-01-31T12:00:00.000'}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          INT           | {"v":"1.5"}        | v: '1.5' is not a value of type INTEGER
          INT           | {"v":1.9}          | v: '1.9' is not a value of type INTEGER
          INT           | {"v":2147483648}   | is not a value of type INTEGER
          BIGINT        | {"v":1e999999999}  | is not a value of type BIGINT
          DECIMAL(3, 1) | {"v":1.25}         | is not a value of type DECIMAL(3, 1)
          DECIMAL(3, 1) | {"v":100}          | is not a value of type DECIMAL(3, 1)
          BOOLEAN       | {"v":"true"}       | is not a value of type BOOLEAN
          ARRAY<INT>    | {"v":{"a":1}}      | is not a value of type ARRAY<INTEGER>
          ARRAY<INT>    | {"v":[1            | cannot be read as JSON
          INT           | {"v":1} {}         | more text follows
          INT           | 7                  | is not a value of type STRUCT
          INT           | ` `                | it is empty
          """)
  void rejectsValuesThatWouldChangeOrBecomeNull(String type, String value, String reason) {
    assertThatThrownBy(() -> schemas.decode(json("v " + type), record(null, value)))
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void anInvalidColumnLeavesTheOthersReadable() {
    RowCodec.Decoded decoded =
        new RowCodec(json("a STRUCT<b ARRAY<INT>>, i INT, j INT"), schemas)
            .decode(record(null, "{\"a\":{\"b\":[1,{\"x\":[]},2]},\"i\":1.9,\"j\":3}"));

    assertThat(decoded.row()).startsWith(null, null, 3);
    assertThat(decoded.defect().reasonFor(Set.of(2))).isNull();
    assertThat(decoded.defect().reasonFor(Set.of(1, 2)))
        .contains("'1.9' is not a value of type INTEGER");
  }

  @Test
  void matchesAFieldWhoseUpperCaseIsLonger() {
    assertThat(
            schemas.decode(
                json("straße STRING, s STRUCT<straße INT>"),
                record(null, "{\"straße\":\"A\",\"s\":{\"straße\":1}}")))
        .isEqualTo("{'STRASSE':'A','S':{'STRASSE':1}}");
  }

  @Test
  void delimitedFieldHasALineBreakOnlyInQuotes() {
    Definition definition = define("STREAM", "a STRING, b STRING", "VALUE_FORMAT = 'DELIMITED'");

    assertThat(schemas.decode(definition, record(null, "\"#\n\",\"\"")))
        .isEqualTo("{'A':'#\\n','B':''}");
    assertThatThrownBy(() -> schemas.decode(definition, record(null, "a,b\nc,d")))
        .hasMessageContaining("line break outside of quotes");
  }

  @Test
  void trimsDelimitedFieldsOtherThanStrings() {
    Definition definition =
        define(
            "STREAM",
            "s STRING, n DECIMAL(3, 2), t TIMESTAMP, d DATE",
            "VALUE_FORMAT = 'DELIMITED'");

    assertThat(
            schemas.decode(
                definition, record(null, " a, 1.00, 2026-01-31T13:00:00+0100, 2026-01-31\r")))
        .isEqualTo("{'S':' a','N':1.00,'T':'2026-01-31T12:00:00.000','D':'2026-01-31'}");
  }

  @ParameterizedTest
  @CsvSource({
    "DOUBLE, 3d",
    "DOUBLE, 7F",
    "DOUBLE, 0x1p3",
    "DOUBLE, 1e999",
    "DOUBLE, 1e-999",
    "DATE, 20260131"
  })
  void rejectsADelimitedFieldThatOnlyResemblesItsType(String type, String field) {
    assertThatThrownBy(() ->
            schemas.decode(
                define("STREAM", "v " + type, "VALUE_FORMAT = 'DELIMITED'"), record(null, field)))
        .hasMessageContaining("is not a value of type " + type);
  }

  @Test
  void anAbsentAvroFieldHasItsDefault() {
    String schema =
        "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"a\",\"type\":\"int\"}%s]}";
    byte[] older = schemas.value("AVRO", schema.formatted(""), "{\"a\":1}");
    schemas.register(
        "t",
        false,
        "AVRO",
        schema.formatted(",{\"name\":\"b\",\"type\":\"string\",\"default\":\"EUR\"}"));

    assertThat(schemas.decode(inferred(""), record(null, older))).isEqualTo("{'A':1,'B':'EUR'}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"JSON", "JSON_SR", "AVRO", "PROTOBUF", "DELIMITED"})
  void preservesNanosecondsAndDecimalsOfAnySize(String format) {
    assertRoundTrip(
        define(
            "STREAM",
            "tm TIME, ts TIMESTAMP, n DECIMAL",
            "TIME_PRECISION = 9, VALUE_FORMAT = '" + format + "'"),
        List.of(
            LocalTime.MAX,
            Instant.parse("1969-12-31T23:59:58.123456789Z"),
            new BigDecimal("-" + "9".repeat(50) + "." + "3".repeat(50))));
  }

  @Test
  void rejectsATimeThatItsSchemaWouldTruncate() {
    RowCodec codec =
        new RowCodec(
            define("STREAM", "ts TIMESTAMP", "TIME_PRECISION = 3, VALUE_FORMAT = 'AVRO'"), schemas);

    assertThatThrownBy(() -> codec.encode(List.of(Instant.ofEpochSecond(0, 1000), 0L), false))
        .hasMessageContaining("more precise");
  }

  @Test
  void readsTheOnlyFieldOfARegisteredKeyAsTheKeyColumn() {
    ProducerRecord<byte[], byte[]> written =
        assertRoundTrip(
            define(
                "TABLE", "id BIGINT PRIMARY KEY, v INT", "FORMAT = 'AVRO', WRAP_SINGLE_KEY = true"),
            List.of(10_000L, 1));
    Definition declared =
        Declarations.declare(
                (Statement.Create)
                    TestCatalog.parse(
                        "CREATE TABLE t (id BIGINT PRIMARY KEY, v INT) WITH (KAFKA_TOPIC = 't',"
                            + " VALUE_FORMAT = 'AVRO')"),
                (topic, _, isKey) ->
                    SchemaTypes.columns(schemas.latest(topic, isKey).orElseThrow(), isKey))
            .definition();

    assertThat(schemas.decode(declared, record(written.key(), written.value())))
        .isEqualTo("{'ID':10000,'V':1}");
  }

  @Test
  void readsDeclaredColumnsFromTheRowOfAChangeEvent() {
    String event =
        """
        {"schema":{"type":"struct","fields":[{"field":"before"},{"field":"source"},{"field":"op"},
        {"field":"after","type":"struct","optional":true,"fields":[{"field":"v","type":"int32"}]}]},"payload":{"after":%s}}\
        """;
    Definition table = define("TABLE", "k STRING PRIMARY KEY, v INT", "VALUE_FORMAT = 'JSON'");

    assertThat(schemas.decode(table, record("a", event.formatted("{\"v\":1}"))))
        .isEqualTo("{'K':'a','V':1}");
    assertThat(schemas.decode(table, record("a", event.formatted("null"))))
        .isEqualTo("-{'K':'a','V':null}");
  }

  @Test
  void storesAWindowInTheFieldsOfAWrappedKey() {
    Definition table =
        define(
            "TABLE",
            "k INT PRIMARY KEY, v INT",
            "FORMAT = 'JSON', WRAP_SINGLE_KEY = true, WINDOW_TYPE = 'SESSION'");

    assertThat(assertRoundTrip(table, List.of(7, 1, 5L, 9L)).key())
        .asString(UTF_8)
        .isEqualTo("{\"K\":7,\"WINDOWSTART\":5,\"WINDOWEND\":9}");
  }

  /** Declares a stream whose columns come from the latest schema. */
  private Definition inferred(String with) {
    LoadedSchema latest = schemas.latest("t", false).orElseThrow();
    String sql =
        "CREATE STREAM t WITH (KAFKA_TOPIC = 't', VALUE_FORMAT = '%s'%s)"
            .formatted(SchemaLookup.formatOf(latest), with);
    return Declarations.declare(
            (Statement.Create) TestCatalog.parse(sql),
            (_, _, isKey) -> SchemaTypes.columns(latest, isKey))
        .definition();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          AVRO     | {"type":"record","name":"R","fields":[{"name":"M","type":["null",{"type":"array","items":{"type":"record","name":"E",\
          "fields":[{"name":"key","type":["null","string"]},{"name":"value","type":["null","int"]}]}}]}]}
          PROTOBUF | syntax = "proto3"; message R { repeated E M = 1; message E { string key = 1; int32 value = 2; } }
          JSON     | {"properties":{"M":{"type":"array","items":{"properties":\
          {"value":{"type":"integer","connect.type":"int32"},"key":{"type":"string"}}}}}}
          """)
  void infersReadsAndWritesAListOfEntriesAsAMap(String type, String schema) {
    byte[] value = schemas.value(type, schema, "{\"M\":[{\"value\":1,\"key\":\"a\"}]}");
    Definition map = inferred("");
    Definition list =
        define(
            "STREAM",
            "m ARRAY<STRUCT<`key` STRING, `value` INT>>",
            "VALUE_FORMAT = '" + map.valueFormat() + "'");

    assertThat(schemas.decode(map, record(null, value))).isEqualTo("{'M':{'a':1}}");
    assertRoundTrip(map, List.of(Map.of("", 0, "b", 2)));
    assertRoundTrip(map, List.of(Map.of()));
    byte[] repeated =
        assertRoundTrip(list, List.of(List.of(List.of("a", 1), List.of("a", 2)))).value();
    assertThatThrownBy(() -> schemas.decode(map, record(null, repeated)))
        .hasMessageContaining("repeated");
    assertThat(schemas.count()).isEqualTo(1);
  }

  @Test
  void readsThePairsOfConnectsJsonConverterAsAMap() {
    assertThat(
            schemas.decode(
                json("m MAP<INT, ARRAY<INT>>"), record(null, "{\"m\":[[1,[2]],[3,null]]}")))
        .isEqualTo("{'M':{'1':[2],'3':null}}");
  }

  @ParameterizedTest
  @CsvSource({"b, MAP", "a, ARRAY"})
  void infersAMapFromPlainJsonUnlessItsKeysRepeat(String secondKey, String type) throws Exception {
    String json = "[{'key':'a','value':1},{'key':'%s','value':2}]".formatted(secondKey);

    assertThat(JsonInference.typeOf(List.of(ExactJson.read(json.replace('\'', '"')))))
        .asString()
        .startsWith(type);
  }

  @Test
  void followsARenamedFieldInTheValuesOfEntries() {
    String schema =
        "syntax = \"proto3\"; message M { repeated E m = 1; } message E { string key = 1; V value ="
            + " 2; } message V { int32 %s = 1; }";
    byte[] older =
        schemas.value(
            "PROTOBUF", schema.formatted("a"), "{\"m\":[{\"key\":\"k\",\"value\":{\"a\":1}}]}");
    schemas.register("t", false, "PROTOBUF", schema.formatted("b"));

    assertThat(schemas.decode(inferred(""), record(null, older))).isEqualTo("{'M':{'k':{'B':1}}}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"AVRO", "PROTOBUF", "JSON"})
  @Seeded
  void copiesRandomRecordsOfConnectWithTheirOwnSchema(String type) {
    OfflineConverter connect = new OfflineConverter(type);
    for (long seed : Seeds.range(20)) {
      RandomData random = new RandomData(seed, type.equals("PROTOBUF"));
      Schema schema = random.struct(3).build();
      LoadedSchema registered = schemas.register("t", false, type, connect.schemaText(schema));
      Definition definition = inferred("");
      RowCodec codec = new RowCodec(definition, schemas);
      assertThat(definition.columns().toString()).as("seed %d", seed).doesNotContain("`KEY`");
      for (int i = 0; i < 5; i++) {
        Object value = random.value(schema);
        assertThatCode(
                () -> {
                  var row =
                      codec.decode(record(null, connect.write(registered, schema, value))).row();
                  byte[] copy = codec.encode(row, false).value();
                  assertThat(schemas.count()).isEqualTo(registered.id());
                  assertThat(RandomData.comparable(connect.read(registered, copy)))
                      .isEqualTo(RandomData.comparable(value));
                })
            .as("seed %d", seed)
            .doesNotThrowAnyException();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"qty INT, items ARRAY<STRUCT<a INT>>", "quantity INT, parts ARRAY<STRUCT<b INT>>"})
  void identifiesProtobufFieldsByNumber(String columns) {
    String schema =
        "syntax = \"proto3\"; message M { int32 %s = 1; repeated N %s = 2; } message N { int32 %s ="
            + " 1; }";
    byte[] older =
        schemas.value(
            "PROTOBUF", schema.formatted("qty", "items", "a"), "{\"qty\":5,\"items\":[{\"a\":1}]}");
    byte[] newer =
        schemas.value(
            "PROTOBUF",
            schema.formatted("quantity", "parts", "b"),
            "{\"quantity\":6,\"parts\":[{\"b\":2}]}");
    RowCodec codec = new RowCodec(define("STREAM", columns, "VALUE_FORMAT = 'PROTOBUF'"), schemas);

    assertThat(codec.decode(record(null, older)).row()).startsWith(5, List.of(List.of(1)));
    assertThat(codec.decode(record(null, newer)).row()).startsWith(6, List.of(List.of(2)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"before BIGINT", "after BIGINT"})
  void identifiesAvroFieldsByAlias(String column) {
    String schema = "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{%s}]}";
    byte[] older =
        schemas.value(
            "AVRO", schema.formatted("\"name\":\"before\",\"type\":\"int\""), "{\"before\":7}");
    byte[] newer =
        schemas.value(
            "AVRO",
            schema.formatted("\"name\":\"after\",\"aliases\":[\"before\"],\"type\":\"long\""),
            "{\"after\":8}");
    RowCodec codec = new RowCodec(define("STREAM", column, "VALUE_FORMAT = 'AVRO'"), schemas);

    assertThat(codec.decode(record(null, older)).row()).startsWith(7L);
    assertThat(codec.decode(record(null, newer)).row()).startsWith(8L);
  }

  @Test
  void rejectsAnotherMessageTypeButNotAnOlderVersion() {
    String schema =
        "syntax = \"proto3\"; message M { int32 a = 1; %s } message N { string other = 1; }";
    byte[] older = schemas.value("PROTOBUF", schema.formatted(""), "{\"a\":1}");
    LoadedSchema latest =
        schemas.register("t", false, "PROTOBUF", schema.formatted("int32 added = 2;"));
    byte[] other = Envelope.write(latest.id(), latest.codec().message("N"), "{\"other\":\"x\"}");
    Definition definition = define("STREAM", "added INT", "VALUE_FORMAT = 'PROTOBUF'");

    assertThat(schemas.decode(definition, record(null, older))).isEqualTo("{'ADDED':0}");
    assertThatThrownBy(() -> schemas.decode(definition, record(null, other)))
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContaining("its type N has none of the columns");
  }

  @Test
  void usesTheLastOfDuplicateFieldsButPrefersTheExactName() {
    assertThat(schemas.decode(json("i INT"), record(null, "{\"i\":1,\"i\":2}")))
        .isEqualTo("{'I':2}");
    assertThat(schemas.decode(json("i INT"), record(null, "{\"I\":1,\"i\":2}")))
        .isEqualTo("{'I':1}");
  }

  @Test
  void checksSchemasWithoutRegistry() {
    assertThatThrownBy(
            () -> RowCodec.checkSchemas(define("STREAM", "`a b` INT", "VALUE_FORMAT = 'AVRO'")))
        .isInstanceOf(InvalidPayloadException.class);
  }

  @Test
  void readsTombstonesButNoTableRowWithoutKey() {
    Definition table = define("TABLE", "k STRING PRIMARY KEY, v INT", "VALUE_FORMAT = 'JSON'");

    assertThat(schemas.decode(table, record("a", null))).isEqualTo("-{'K':'a','V':null}");
    assertThatThrownBy(() -> schemas.decode(table, record(null, "{}")))
        .hasMessageContaining("no key");
  }

  @Test
  void takesTimeFromItsColumnAndReadsHeaders() {
    Definition definition =
        define("STREAM", "t BIGINT, h BYTES HEADER('a')", "VALUE_FORMAT = 'JSON', TIMESTAMP = 't'");
    ConsumerRecord<byte[], byte[]> record = record(null, "{\"t\":99}");
    record.headers().add("a", new byte[] {1}).add("a", new byte[] {2});

    assertThat(new RowCodec(definition, schemas).decode(record).row())
        .containsExactly(99L, ByteBuffer.wrap(new byte[] {2}), 99L, 1, 2L);
    assertThatThrownBy(() -> schemas.decode(definition, record(null, "{}")))
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContaining("timestamp");
  }

  @ParameterizedTest
  @ValueSource(strings = {"JSON", "JSON_SR", "AVRO", "PROTOBUF", "DELIMITED"})
  void reportsEveryCorruptionAsADefect(String format) {
    Definition definition = define("STREAM", SCALARS, "VALUE_FORMAT = '" + format + "'");
    byte[] valid = assertRoundTrip(definition, SCALAR_VALUES).value();
    RowCodec codec = new RowCodec(definition, schemas);
    int rejected = 0;

    for (int i = 0; i < valid.length; i++) {
      for (byte replacement : new byte[] {0, -1, '"', '9', 'e'}) {
        byte[] corrupt = Arrays.copyOf(valid, replacement == 0 ? i + 1 : valid.length);
        corrupt[i] = replacement;
        rejected += codec.decode(record(null, corrupt)).defect() == null ? 0 : 1;
      }
    }

    assertThat(rejected).isPositive();
  }

  @Test
  void infersOneColumnForAnUnwrappedRecord() {
    byte[] value =
        schemas.value(
            "AVRO",
            "{'type':'record','name':'R','fields':[{'name':'a','type':'int'}]}".replace('\'', '"'),
            "{\"a\":1}");

    assertThat(schemas.decode(inferred(", WRAP_SINGLE_VALUE = false"), record(null, value)))
        .isEqualTo("{'ROWVAL':{'A':1}}");
  }
}
