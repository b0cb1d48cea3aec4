package io.milena.connect.converters;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.connect.transforms.PlainJson;
import io.milena.node.TestNode;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.mapping.ConnectJson;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.Template;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.json.JsonConverter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the three converters against a node's registry. */
@ResourceLock("ClusterRegistry")
class RegistryConvertersTest {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String LATEST = "auto.register.schemas=false use.latest.version=true";
  private static final Schema ROW =
      SchemaBuilder.struct()
          .name("db.shop.Value")
          .field("id", Schema.INT16_SCHEMA)
          .field("note", SchemaBuilder.string().optional().defaultValue("none").build())
          .field("price", Decimal.builder(2).parameter("connect.decimal.precision", "10").build())
          .field("day", Date.builder().optional().build())
          .build();
  private static final Struct ROW_VALUE =
      new Struct(ROW).put("id", (short) 7).put("price", new BigDecimal("41.07"));

  @TempDir static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() {
    node = TestNode.start(directory, Map.of("milena.http", "127.0.0.1:0"));
  }

  @AfterAll
  static void stop() throws Exception {
    node.close();
  }

  @ParameterizedTest
  @CsvSource({
    "AVRO,",
    "PROTOBUF,",
    "PROTOBUF, wrapper.for.nullables=true",
    "JSON,",
    "JSON, use.optional.for.nonrequired=true decimal.format=BASE64"
        + " object.additional.properties=false"
  })
  @Seeded
  void randomRecordsAreValidAndSurviveARoundTrip(String type, String settings) {
    RegistryConverter writer = converter(type, settings);
    RegistryConverter reader = converter(type, settings);
    for (long seed : Seeds.range(25)) {
      RandomData random = new RandomData(seed, type.equals("PROTOBUF"));
      Schema schema = random.struct(3).build();
      String topic = "random-" + type + String.valueOf(settings).hashCode() + "-" + seed;
      Codec codec = null;
      for (int i = 0; i < 10; i++) {
        Object value = random.value(schema);
        byte[] bytes = writer.fromConnectData(topic, schema, value);
        Envelope envelope = Envelope.of(ByteBuffer.wrap(bytes), new Header[0], false).orElseThrow();
        codec = codec == null ? client(type).of(envelope).codec() : codec;
        envelope.open(codec).validate();
        SchemaAndValue read = reader.toConnectData(topic, bytes);
        assertThat(RandomData.comparable(read.value()))
            .as("seed %d", seed)
            .isEqualTo(RandomData.comparable(value));
        assertThat(describe(read.schema(), type))
            .as("seed %d", seed)
            .isEqualTo(describe(schema, type));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "AVRO,",
    "PROTOBUF,",
    "PROTOBUF, wrapper.for.nullables=true",
    "JSON,",
    "JSON, decimal.format=BASE64"
  })
  void logicalTypesAreShownAlikeInEveryFormatAndCanBeWrittenBack(String type, String settings) {
    Schema day = SchemaBuilder.int32().name("io.debezium.time.Date").build();
    Schema numeric =
        SchemaBuilder.struct()
            .name("io.debezium.data.VariableScaleDecimal")
            .field("scale", Schema.INT32_SCHEMA)
            .field("value", Schema.BYTES_SCHEMA)
            .optional()
            .build();
    Schema schema =
        SchemaBuilder.struct()
            .name("db.Value")
            .field("unit_price", Decimal.schema(2))
            .field("n", numeric)
            .field("days", SchemaBuilder.array(day).build())
            .field("at", Timestamp.SCHEMA)
            .field(
                "time", SchemaBuilder.int64().name("io.debezium.time.MicroTime").optional().build())
            .field("until", SchemaBuilder.int64().name("io.debezium.time.MicroTimestamp").build())
            .field("span", SchemaBuilder.int64().name("io.debezium.time.MicroDuration").build())
            .field(
                "bits",
                SchemaBuilder.bytes()
                    .name("io.debezium.data.Bits")
                    .parameter("length", "10")
                    .build())
            .build();
    Struct row =
        new Struct(schema)
            .put("unit_price", new BigDecimal("12.50"))
            .put("n", new Struct(numeric).put("scale", 9).put("value", new byte[] {-1}))
            .put("days", List.of(19_965, -1))
            .put("at", new java.util.Date(0))
            .put("time", -90_000_500_000L)
            .put("until", 9223372036825200000L)
            .put("span", 61_000_000L)
            .put("bits", new byte[] {-127, 1});
    String expected =
        """
        {"unit_price":12.50,"n":-0.000000001,"days":["2024-08-30","1969-12-31"],"at":"1970-01-01T00:00:00Z",\
        "time":"-25:00:00.5","until":"infinity","span":"PT1M1S","bits":"0110000001"}\
        """;
    JsonConverter embedding = new JsonConverter();
    embedding.configure(Map.of(), false);
    assertThat(ConnectJson.readable(ByteBuffer.wrap(embedding.fromConnectData("t", schema, row))))
        .isEqualTo(expected);

    String topic = "logical-" + type + String.valueOf(settings).hashCode();
    RegistryConverter converter = converter(type, settings);
    Envelope envelope =
        Envelope.of(
                ByteBuffer.wrap(converter.fromConnectData(topic, schema, row)),
                new Header[0],
                false)
            .orElseThrow();
    Codec codec = client(type).of(envelope).codec().readable();
    assertThat(envelope.open(codec).json()).isEqualTo(expected);
    SchemaAndValue copy =
        converter.toConnectData(
            topic, Envelope.write(envelope.id(), codec, UTF_8.encode(expected)));
    assertThat(new PlainJson().readable(copy.schema(), copy.value())).isEqualTo(expected);
    assertThat(Envelope.write(envelope.id(), codec, UTF_8.encode(Template.of(codec))))
        .as("the template is valid")
        .isNotEmpty();
  }

  /** Lists what a format preserves of a schema. */
  private static List<Object> describe(Schema schema, String type) {
    List<Object> parts = new ArrayList<>(List.of(schema.type()));
    if (schema.type().isPrimitive()) {
      parts.add(String.valueOf(schema.name()));
      parts.add(schema.parameters() == null ? "" : schema.parameters().getOrDefault("allowed", ""));
    } else if (schema.type() != Schema.Type.STRUCT) {
      parts.add(describe(schema.valueSchema(), type));
    } else {
      for (Field field : schema.fields()) {
        parts.add(describe(field.schema(), type));
        if (!type.equals("PROTOBUF")) {
          parts.add(String.valueOf(field.schema().name()));
          parts.add(field.schema().isOptional());
          parts.add(RandomData.comparable(field.schema().defaultValue()));
        }
      }
    }
    return parts;
  }

  @Test
  void avroSchemaAndBytesFollowTheDocumentedConventions() throws IOException {
    byte[] bytes = converter("AVRO", "").fromConnectData("avro-row", ROW, ROW_VALUE);
    assertThat(JSON.readTree(latest("avro-row-value")))
        .isEqualTo(
            JSON.readTree(
                """
                {"type":"record","name":"Value","namespace":"db.shop","connect.name":"db.shop.Value","fields":[
                 {"name":"id","type":{"type":"int","connect.type":"int16"}},
                 {"name":"note","type":[{"type":"string","connect.default":"none"},"null"],"default":"none"},
                 {"name":"price","type":{"type":"bytes","scale":2,"precision":10,"connect.version":1,
                  "connect.parameters":{"scale":"2","connect.decimal.precision":"10"},
                  "connect.name":"org.apache.kafka.connect.data.Decimal","logicalType":"decimal"}},
                 {"name":"day","type":["null",{"type":"int","connect.version":1,
                  "connect.name":"org.apache.kafka.connect.data.Date","logicalType":"date"}],"default":null}]}
                """));
    assertThat(bytes).hasSize(11).startsWith(0).endsWith(14, 2, 4, 0x10, 0x0B, 0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"AVRO", "PROTOBUF", "JSON"})
  void nullIsReplacedWithTheDefaultOnlyOnRequest(String type) {
    assertThat(roundTrip(type, "", "null-" + type, ROW_VALUE))
        .isEqualTo("{\"id\":7,\"note\":null,\"price\":41.07,\"day\":null}");
    assertThat(roundTrip(type, "ignore.default.for.nullables=false", "null-" + type, ROW_VALUE))
        .contains("\"note\":\"none\"");
    RegistryConverter converter = converter(type, "");
    assertThat(converter.fromConnectData("t", ROW, null)).isNull();
    assertThat(converter.toConnectData("t", null)).isEqualTo(SchemaAndValue.NULL);
    String topic = "text-" + type;
    assertThat(converter.toConnectData(topic, converter.fromConnectData(topic, null, "k")).value())
        .isEqualTo("k");
  }

  @Test
  void readsAndRewritesAnOrdinaryAvroRecord() {
    register("AVRO", "color", "{'type':'enum','name':'a.Color','symbols':['RED','BLUE']}", "");
    register(
        "AVRO",
        "tree-value",
        """
        {'type':'record','name':'a.Tree','fields':[{'name':'color','type':'a.Color'},
         {'name':'either','type':['null','int','string']},
         {'name':'tags','type':{'type':'map','values':'long'}},
         {'name':'children','type':{'type':'array','items':'Tree'}},
         {'name':'next','type':['null','Tree'],'default':null}]}
        """,
        "a.Color=color");
    String leaf = "{'color':'RED','either':null,'tags':{},'children':[],'next':null}";
    assertReads(
        "AVRO",
        "tree",
        "{'color':'BLUE','either':{'string':'x'},'tags':{'a':1},'children':[%s],'next':{'a.Tree':%s}}"
            .formatted(leaf, leaf),
        "{'color':'BLUE','either':{'int':null,'string':'x'},'tags':{'a':1},'children':[%s],'next':%s}"
            .formatted(leaf, leaf));
  }

  @Test
  void readsAndRewritesAnOrdinaryProtobufMessage() {
    register("PROTOBUF", "kind", "syntax='proto3'; package k; enum Kind { A=0; B=1; }", "");
    register(
        "PROTOBUF",
        "node-value",
        """
        syntax='proto3'; package p; import 'kind.proto'; import 'google/protobuf/timestamp.proto';
        message Node { k.Kind kind=1; uint32 big=2; map<string,int32> counts=4;
          oneof pick { string text=5; Node inner=6; } google.protobuf.Timestamp at=9; }
        """,
        "kind.proto=kind");
    assertReads(
        "PROTOBUF",
        "node",
        "{'kind':'B','big':4000000000,'counts':{'a':0},'inner':{'text':''},'at':'1970-01-01T00:00:01Z'}",
        "{'kind':'B','big':4000000000,'counts':{'a':0},'pick_0':{'text':null,'inner':"
            + "{'kind':'A','big':0,'counts':{},'pick_0':{'text':'','inner':null},'at':null}},'at':1000}");
  }

  @Test
  void readsTheProtobufMessageThatTheIndexesName() {
    register(
        "PROTOBUF",
        "second-value",
        "syntax='proto3'; message A { int32 a=1; } message B { message C { string c=1; } }",
        "");
    LoadedSchema entry = client("PROTOBUF").latest("second-value");
    byte[] bytes = Envelope.write(entry.id(), entry.codec().message("B.C"), "{\"c\":\"x\"}");
    assertThat(json(converter("PROTOBUF", "").toConnectData("second", bytes)))
        .isEqualTo("{\"c\":\"x\"}");
  }

  @Test
  void readsAnOrdinaryJsonRecord() {
    register(
        "JSON",
        "base",
        "{'properties':{'id':{'$ref':'#/definitions/id'}},'required':['id'],'definitions':{'id':{'type':'integer'}}}",
        "");
    register(
        "JSON",
        "doc-value",
        """
        {'allOf':[{'$ref':'base.json'}],'properties':{'state':{'enum':['on','off'],'default':'on'},
         'name':{'type':['string','null']},'free':{'type':'object'},'parent':{'$ref':'#'},
         'counts':{'type':'object','additionalProperties':{'type':'number'}},
         'size':{'oneOf':[{'type':'integer'},{'type':'string'}]}}}
        """,
        "base.json=base");
    String field = "io.confluent.connect.json.OneOf.field.";
    assertThat(
            json(
                converter("JSON", "")
                    .toConnectData(
                        "doc",
                        produce(
                            "JSON",
                            "doc",
                            "{'id':1,'free':{'a':[1]},'parent':{'id':2,'state':'off'},'counts':{'a':1.5},'size':'L'}"))))
        .isEqualTo(
            quoted(
                "{'state':'on','name':null,'free':'{\\'a\\':[1]}','parent':{'state':'off','name':null,'free':null,"
                    + "'parent':null,'counts':null,'size':null,'id':2},'counts':{'a':1.5},"
                    + "'size':{'%s0':null,'%s1':'L'},'id':1}".formatted(field, field)));
  }

  /** Also writes the value with a derived schema, and with the producer's, and reads it again. */
  private static void assertReads(String type, String topic, String produced, String expected) {
    byte[] bytes = produce(type, topic, produced);
    SchemaAndValue read = converter(type, "").toConnectData(topic, bytes);
    assertThat(json(read)).isEqualTo(quoted(expected));
    assertThat(read.schema().version()).isEqualTo(1);
    assertThat(converter(type, LATEST).fromConnectData(topic, read.schema(), read.value()))
        .isEqualTo(bytes);
    assertThat(roundTrip(type, "", topic + "-copy", (Struct) read.value()).replace("_0_0", "_0"))
        .isEqualTo(quoted(expected));
    for (String other : List.of("AVRO", "JSON")) {
      assertThat(roundTrip(other, "", topic + "-as-" + other, (Struct) read.value()))
          .contains("\"B");
    }
  }

  @Test
  void theLatestSchemaIsWrittenByFieldNameAndNeverDropsAFieldSilently() {
    register(
        "AVRO",
        "fixed-value",
        """
        {'type':'record','name':'R','fields':[
         {'name':'price','type':{'type':'fixed','name':'P','size':8,'logicalType':'decimal','precision':12,'scale':3}},
         {'name':'added','type':'string','default':'x'},{'name':'id','type':'long'}]}
        """,
        "");
    assertThat(roundTrip("AVRO", LATEST, "fixed", ROW_VALUE))
        .isEqualTo("{\"price\":41.070,\"added\":\"x\",\"id\":7}");
    Struct noted =
        new Struct(ROW).put("id", (short) 7).put("price", new BigDecimal("-1.00")).put("note", "a");
    assertThatThrownBy(() -> roundTrip("AVRO", LATEST, "fixed", noted))
        .isInstanceOf(DataException.class)
        .hasMessageContaining("no field 'note'");
    assertThat(roundTrip("AVRO", LATEST + " latest.compatibility.strict=false", "fixed", noted))
        .contains("-1.000");
  }

  @Test
  void subjectsFollowTheStrategyAndRegistrationCanBeDisabled() {
    String strategy = "value.subject.name.strategy=io.confluent.kafka.serializers.subject.";
    String lookUp = strategy + "TopicRecordNameStrategy auto.register.schemas=false";
    converter("AVRO", strategy + "TopicRecordNameStrategy").checkWrite("named", ROW, ROW_VALUE);
    assertThatThrownBy(() -> roundTrip("AVRO", lookUp, "named", ROW_VALUE))
        .isInstanceOf(DataException.class)
        .hasMessageContaining("subject named-db.shop.Value lacks");
    roundTrip("AVRO", strategy + "TopicRecordNameStrategy", "named", ROW_VALUE);
    assertThat(roundTrip("AVRO", lookUp, "named", ROW_VALUE)).contains("41.07");
    roundTrip("PROTOBUF", strategy + "RecordNameStrategy", "named", ROW_VALUE);
    assertThat(latest("db.shop.Value")).contains("optional string note = 2;");
  }

  @Test
  void anIncompatibleChangeInsideAnOptionalRecordNamesTheColumn() {
    RegistryConverter converter = converter("AVRO", "");
    SchemaBuilder row = SchemaBuilder.struct().name("t.Value").optional();
    Struct before = envelope(row.field("id", Schema.OPTIONAL_INT32_SCHEMA).build());
    converter.fromConnectData("altered", before.schema(), before);
    Struct after = envelope(row.field("must", Schema.INT32_SCHEMA).build());
    assertThatThrownBy(() -> converter.checkWrite("altered", after.schema(), after))
        .hasMessageContaining("'after.must'");
    assertThatThrownBy(() -> converter.fromConnectData("altered", after.schema(), after))
        .isInstanceOf(DataException.class)
        .satisfies(failure ->
            assertThat(Causes.summary(failure))
                .contains("altered-value", "'after.must' is in only one", "compatibility to NONE")
                .doesNotContain("errors.tolerance"));
  }

  private static Struct envelope(Schema row) {
    return new Struct(SchemaBuilder.struct().name("t.Envelope").field("after", row).build());
  }

  @Test
  void protobufFieldsKeepTheirNumbersWhenAColumnIsDropped() {
    List<byte[]> records = new ArrayList<>();
    for (String columns : List.of("abc", "ac", "a", "ad", "ad")) {
      SchemaBuilder row = SchemaBuilder.struct().name("t.Value").optional();
      columns
          .chars()
          .forEach(name -> row.field(Character.toString(name), Schema.OPTIONAL_STRING_SCHEMA));
      Struct after = new Struct(row.build());
      row.fields().forEach(field -> after.put(field.name(), field.name()));
      Struct change = envelope(after.schema()).put("after", after);
      records.add(converter("PROTOBUF", "").fromConnectData("dropped", change.schema(), change));
      assertThat(
              converter("PROTOBUF", "auto.register.schemas=false")
                  .fromConnectData("dropped", change.schema(), change))
          .isEqualTo(records.getLast());
    }
    assertThat(latest("dropped-value")).contains("reserved 2, 3;", "string d = 4;");
    assertThat(records.get(4)).as("a restart registers no new version").isEqualTo(records.get(3));
    assertThat(json(converter("PROTOBUF", LATEST).toConnectData("dropped", records.getFirst())))
        .isEqualTo(quoted("{'after':{'a':'a','d':null}}"));
  }

  @Test
  void protobufValuesThatConnectsTypesLackAreExactOrFail() {
    register(
        "PROTOBUF",
        "precise-value",
        "syntax='proto3'; import 'google/protobuf/timestamp.proto'; message M { uint64 n=1;"
            + " google.protobuf.Timestamp at=2; }",
        "");
    byte[] bytes =
        produce(
            "PROTOBUF",
            "precise",
            "{'n':'18446744073709551615','at':'1970-01-01T00:00:01.000002Z'}");
    assertThatThrownBy(() -> converter("PROTOBUF", "").toConnectData("precise", bytes))
        .isInstanceOf(DataException.class)
        .hasMessageContainingAll("'at'", "time.precision");
    SchemaAndValue read =
        converter("PROTOBUF", "time.precision=micros").toConnectData("precise", bytes);
    assertThat(json(read)).isEqualTo(quoted("{'n':18446744073709551615,'at':1000002}"));
    assertThat(read.schema().field("at").schema().name())
        .isEqualTo("io.debezium.time.MicroTimestamp");
    assertThat(
            converter("PROTOBUF", LATEST).fromConnectData("precise", read.schema(), read.value()))
        .isEqualTo(bytes);

    Struct noList =
        new Struct(
            SchemaBuilder.struct()
                .field("tags", SchemaBuilder.array(Schema.STRING_SCHEMA).optional().build())
                .build());
    assertThatThrownBy(() -> roundTrip("PROTOBUF", "", "lists", noList))
        .hasMessageContainingAll("'tags'", "empty.for.null.collections");
    assertThat(roundTrip("PROTOBUF", "empty.for.null.collections=true", "lists", noList))
        .isEqualTo("{\"tags\":[]}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{'extra':1} | ignore.undeclared.fields",
        "{'n':18446744073709551617} | is not between",
        "{'x':12345678901234567.89} | would be rounded"
      })
  void aJsonValueThatConnectWouldAlterFails(String value, String reason) {
    register(
        "JSON", "open-value", "{'properties':{'n':{'type':'integer'},'x':{'type':'number'}}}", "");
    byte[] bytes = produce("JSON", "open", value);
    assertThatThrownBy(() -> converter("JSON", "").toConnectData("open", bytes))
        .isInstanceOf(DataException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void undeclaredJsonPropertiesAreWrittenAndAreDroppedOnlyOnRequest() {
    register(
        "JSON",
        "extra-value",
        "{'properties':{'n':{'type':'integer'},'m':{'type':['null','string']}}}",
        "");
    byte[] bytes =
        converter("JSON", LATEST)
            .fromConnectData("extra", null, Map.of("n", 1, "more", List.of(true)));
    assertThat(new String(bytes, UTF_8)).endsWith(quoted("{'n':1,'more':[true]}"));
    assertThat(
            json(converter("JSON", "ignore.undeclared.fields=true").toConnectData("extra", bytes)))
        .isEqualTo(quoted("{'n':1,'m':null}"));
  }

  @Test
  void aSinkResolvesOldAvroRecordsWithTheLatestSchema() {
    String record =
        "{'type':'record','name':'R','fields':[%s,{'name':'e','type':{'type':'enum','name':'E',%s}}]}";
    register(
        "AVRO",
        "evolved-value",
        record.formatted(
            "{'name':'old','type':'int'},{'name':'gone','type':'int'}", "'symbols':['A','B']"),
        "");
    byte[] bytes = produce("AVRO", "evolved", "{'old':1,'gone':2,'e':'B'}");
    register(
        "AVRO",
        "evolved-value",
        record.formatted(
            "{'name':'now','aliases':['old'],'type':['string','long']},{'name':'added','type':'string','default':'x'}",
            "'symbols':['A'],'default':'A'"),
        "");
    assertThat(json(converter("AVRO", LATEST).toConnectData("evolved", bytes)))
        .isEqualTo(quoted("{'now':{'string':null,'long':1},'added':'x','e':'A'}"));
  }

  @Test
  void badRecordsAreDataErrors() {
    byte[] good = converter("AVRO", "").fromConnectData("bad", ROW, ROW_VALUE);
    byte[] huge =
        ByteBuffer.allocate(12).put(good, 0, 6).put(new byte[] {0, -2, -1, -1, -1, 7}).array();
    for (byte[] bytes :
        List.of(
            "text".getBytes(UTF_8),
            new byte[0],
            new byte[8],
            new byte[] {0, 9, 9, 9, 9, 0},
            new byte[] {0, -1, 9, 9, 9, 0},
            "\1 is followed by a GUID".getBytes(UTF_8),
            huge)) {
      assertThatThrownBy(() -> converter("AVRO", "").toConnectData("bad", bytes))
          .isInstanceOf(DataException.class);
    }
    assertThatThrownBy(() -> converter("JSON", "").toConnectData("bad", good))
        .hasMessageContaining("use AvroConverter");
    Schema spaced = SchemaBuilder.struct().field("a b", Schema.OPTIONAL_INT32_SCHEMA).build();
    assertThatThrownBy(() -> roundTrip("AVRO", "", "spaced", new Struct(spaced)))
        .hasMessageContaining("scrub.invalid.names");
    assertThat(
            roundTrip(
                "AVRO", "scrub.invalid.names=true", "spaced", new Struct(spaced).put("a b", 1)))
        .isEqualTo("{\"a_b\":1}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rule.executors=x",
        "auto.register.schema=false",
        "int.for.enums=true",
        "value.subject.name.strategy=com.example.Mine",
        "schema.registry.url=registry:8081"
      })
  void settingsThatAreNotImplementedAreRejected(String setting) {
    assertThatThrownBy(() -> converter("PROTOBUF", setting))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(setting.split("=")[0]);
  }

  /** Connect's error tolerance applies to every Exception, so none of these may be one. */
  @ParameterizedTest
  @ValueSource(ints = {401, 403, 404, 500, 503})
  void aFailingRegistryIsNeverBlamedOnTheRecord(int status) throws IOException {
    List<String> credentials = new CopyOnWriteArrayList<>();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          credentials.add(String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
          exchange.sendResponseHeaders(status, -1);
          exchange.close();
        });
    server.start();
    String url = "http://127.0.0.1:" + server.getAddress().getPort();
    try {
      String jaas =
          "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"a\""
              + " password=\"b\";";
      for (String own : List.of(url, "http://127.0.0.1:1")) {
        ClusterRegistry.use(
            Map.of(WorkerDirectory.SCHEMA_REGISTRY, own, "sasl.jaas.config", jaas), List::of);
        RegistryConverter converter = converter("AVRO", "max.retries=0 schema.registry.url=" + url);
        assertThatThrownBy(() -> converter.toConnectData("t", new byte[] {0, 0, 0, 0, 1, 0}))
            .isInstanceOf(RegistryUnavailableError.class)
            .isNotInstanceOf(Exception.class);
      }
      assertThat(credentials)
          .as("only the cluster's own registry gets the worker's password")
          .containsExactly("Basic YTpi", "null");
    } finally {
      ClusterRegistry.use(Map.of(), List::of);
      server.stop(0);
    }
  }

  @Test
  void anotherUrlIsTriedWhenOneIsUnreachable() {
    String urls = "max.retries=0 schema.registry.url=http://127.0.0.1:1";
    assertThatThrownBy(() -> roundTrip("AVRO", urls, "failover", ROW_VALUE))
        .isInstanceOf(RegistryUnavailableError.class);
    assertThat(roundTrip("AVRO", urls + "," + node.http(), "failover", ROW_VALUE))
        .contains("41.07");
  }

  private static RegistryConverter converter(String type, String settings) {
    Map<String, String> all = new HashMap<>(Map.of("schema.registry.url", "" + node.http()));
    if (settings != null && !settings.isEmpty()) {
      for (String setting : settings.split(" ")) {
        all.put(setting.split("=")[0], setting.split("=")[1]);
      }
    }
    RegistryConverter converter =
        switch (type) {
          case "AVRO" -> new AvroConverter();
          case "PROTOBUF" -> new ProtobufConverter();
          default -> new JsonSchemaConverter();
        };
    converter.configure(all, false);
    return converter;
  }

  private static String roundTrip(String type, String settings, String topic, Struct value) {
    byte[] bytes = converter(type, settings).fromConnectData(topic, value.schema(), value);
    return json(converter(type, settings).toConnectData(topic, bytes));
  }

  private static String json(SchemaAndValue data) {
    return new PlainJson().of(data.schema(), data.value());
  }

  private static HttpRegistryClient client(String type) {
    return new HttpRegistryClient(converter(type, "").settings(), type);
  }

  private static JsonNode send(String path, JsonNode body) {
    return new RegistryConnection(
            converter("AVRO", "").settings(), new ClusterRegistry(Map.of(), List::of))
        .send(path, body);
  }

  private static String latest(String subject) {
    return send("/subjects/" + subject + "/versions/latest", null).path("schema").asText();
  }

  /** Registers a schema with single quotes, and optionally one reference as NAME=SUBJECT. */
  private static void register(String type, String subject, String schema, String reference) {
    var body = JSON.createObjectNode().put("schemaType", type).put("schema", quoted(schema));
    if (!reference.isEmpty()) {
      body.putArray("references")
          .addObject()
          .put("name", reference.split("=")[0])
          .put("subject", reference.split("=")[1])
          .put("version", 1);
    }
    JsonNode response = send("/subjects/" + subject + "/versions", body);
    assertThat(response.has("id")).as(response.toString()).isTrue();
  }

  /** Encodes JSON with the registry's own codec, which shares no code with the converters. */
  private static byte[] produce(String type, String topic, String json) {
    LoadedSchema entry = client(type).latest(topic + "-value");
    return Envelope.write(entry.id(), entry.codec(), quoted(json));
  }

  private static String quoted(String text) {
    return text.replace('\'', '"');
  }
}
