package io.milena.connect.converters;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Envelope;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.json.JsonConverter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the converters with what release 0.5.0 wrote and read. A changed schema text would be
 * registered as a new version, and a changed Connect schema would alter a sink's columns.
 */
class RecordedOutputsTest {
  private static final Path RECORDED = Path.of("src/test/resources/converters");

  @ParameterizedTest
  @CsvSource({
    "AVRO, ''",
    "AVRO, connect.meta.data=false",
    "AVRO, enhanced.avro.schema.support=true",
    "PROTOBUF, ''",
    "PROTOBUF, wrapper.for.nullables=true",
    "PROTOBUF, enhanced.protobuf.schema.support=true",
    "JSON, ''",
    "JSON, decimal.format=BASE64",
    "JSON, use.optional.for.nonrequired=true"
  })
  void schemasAndRecordsAreUnchanged(String type, String setting) throws IOException {
    OfflineConverter converter = new OfflineConverter(type, setting);
    StringBuilder outputs = new StringBuilder(written(converter, type, change()));
    outputs.append(written(converter, type, foreign(converter, type, outputs)));
    for (int seed = 1; seed <= 2; seed++) {
      RandomData random = new RandomData(seed * 1_000_003L, type.equals("PROTOBUF"));
      outputs.append(written(converter, type, (Struct) random.value(random.struct(2).build())));
    }
    Path file =
        RECORDED.resolve(
            (type + "-" + setting).toLowerCase(Locale.ROOT).replaceAll("=.*|-$", "") + ".txt");

    assertThat(outputs.toString()).isEqualTo(Files.readString(file));
  }

  private static String written(OfflineConverter converter, String type, Struct value) {
    String text = converter.schemaText(value.schema());
    LoadedSchema schema = LoadedSchema.parse(1, type, text, List.of());
    byte[] record = converter.write(schema, value.schema(), value);
    return "%s\n%s\n%s\n\n"
        .formatted(
            text,
            type.equals("JSON")
                ? new String(record, 5, record.length - 5, UTF_8)
                : HexFormat.of().formatHex(record),
            show(converter.readWithSchema(schema, record)));
  }

  /** Shows data with all attributes of its schema, and with its parameters in a fixed order. */
  private static String show(SchemaAndValue data) {
    try (JsonConverter json = new JsonConverter()) {
      json.configure(Map.of("replace.null.with.default", "false"), false);
      ObjectMapper mapper = new ObjectMapper();
      return mapper
          .writer()
          .with(JsonNodeFeature.WRITE_PROPERTIES_SORTED)
          .writeValueAsString(
              mapper.readTree(json.fromConnectData("t", data.schema(), data.value())));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /** Returns a change event as Debezium writes it. */
  private static Struct change() {
    Schema numeric =
        SchemaBuilder.struct()
            .name("io.debezium.data.VariableScaleDecimal")
            .version(1)
            .doc("Variable scaled decimal")
            .optional()
            .field("scale", Schema.INT32_SCHEMA)
            .field("value", Schema.BYTES_SCHEMA)
            .build();
    Schema row =
        SchemaBuilder.struct()
            .name("db.public.orders.Value")
            .optional()
            .field("id", SchemaBuilder.int16().defaultValue((short) 0).build())
            .field(
                "total",
                Decimal.builder(2)
                    .parameter("connect.decimal.precision", "12")
                    .optional()
                    .defaultValue(new BigDecimal("1.50"))
                    .build())
            .field("rate", numeric)
            .field(
                "day",
                SchemaBuilder.int32()
                    .name("io.debezium.time.Date")
                    .version(1)
                    .optional()
                    .defaultValue(3)
                    .build())
            .field("at", SchemaBuilder.int64().name("io.debezium.time.MicroTimestamp").build())
            .field("zoned", SchemaBuilder.string().name("io.debezium.time.ZonedTimestamp").build())
            .field("uuid", SchemaBuilder.string().name("io.debezium.data.Uuid").optional().build())
            .field(
                "tags",
                SchemaBuilder.map(Schema.STRING_SCHEMA, Schema.OPTIONAL_STRING_SCHEMA).build())
            .build();
    Struct after =
        new Struct(row)
            .put("id", (short) 1)
            .put("rate", new Struct(numeric).put("scale", 18).put("value", new byte[] {7, -1}))
            .put("day", -1)
            .put("at", Long.MIN_VALUE)
            .put("zoned", "infinity")
            .put("uuid", "__debezium_unavailable_value")
            .put("tags", Map.of("a", "b"));
    return new Struct(
            SchemaBuilder.struct()
                .name("db.public.orders.Envelope")
                .version(2)
                .field("before", row)
                .field("after", row)
                .build())
        .put("after", after);
  }

  /** Reads a record of an ordinary producer. */
  private static Struct foreign(OfflineConverter converter, String type, StringBuilder outputs) {
    List<String> example =
        switch (type) {
          case "AVRO" ->
              List.of(
                  """
                  {"type":"record","name":"a.R","doc":"An order","fields":[
                   {"name":"color","type":{"type":"enum","name":"Color","symbols":["RED","BLUE"]},"default":"RED"},
                   {"name":"either","type":["null","int","Color",{"type":"record","name":"b.P","fields":[{"name":"x","type":"float"}]}]},
                   {"name":"price","type":{"type":"fixed","name":"F","size":2,"logicalType":"decimal","precision":4,"scale":1}},
                   {"name":"id","type":{"type":"string","logicalType":"uuid"}},
                   {"name":"micros","type":{"type":"long","logicalType":"timestamp-micros"},"default":5},
                   {"name":"millis","type":{"type":"long","logicalType":"timestamp-millis"}},
                   {"name":"time","type":{"type":"int","logicalType":"time-millis"}}]}
                  """,
                  """
                  {"color":"BLUE","either":{"b.P":{"x":0.1}},"price":"ab","id":"x","micros":1,"millis":2,"time":3}
                  """);
          case "PROTOBUF" ->
              List.of(
                  """
                  syntax="proto3"; package p; import "google/protobuf/timestamp.proto"; import "google/protobuf/duration.proto";
                  import "google/protobuf/wrappers.proto"; import "google/type/date.proto"; import "confluent/type/decimal.proto";
                  message M { enum E { A=0; B=1; } message N { sint64 n=1; }
                   E e=1; fixed32 big=2; map<string,int32> counts=4; oneof pick { string text=5; N inner=6; }
                   google.protobuf.Timestamp at=9; google.protobuf.Duration span=10; google.protobuf.Int32Value wrapped=11;
                   google.type.Date day=12; confluent.type.Decimal amount=13; repeated N list=14; }
                  """,
                  """
                  {"e":"B","big":4000000000,"counts":{"a":0},"inner":{"n":-1},"at":"1970-01-01T00:00:01.5Z","span":"1.5s","wrapped":0,
                   "day":{"year":2027,"month":1,"day":8},"amount":{"value":"AQ==","scale":3,"precision":1},"list":[{}]}
                  """);
          default ->
              List.of(
                  """
                  {"title":"Doc","type":"object","required":["id"],"properties":{"id":{"type":"integer"},"state":{"enum":["on","off"],"default":"on"},
                   "name":{"type":["string","null"],"description":"A name"},"free":{"type":"object"},"ratio":{"type":"number","default":1.5},
                   "list":{"type":"array","items":{"type":"boolean"}},"size":{"oneOf":[{"type":"integer"},{"type":"string"}]}}}
                  """,
                  """
                  {"id":1,"free":{"a":[1.50,null]},"ratio":0.1,"list":[true],"size":"L"}
                  """);
        };
    LoadedSchema schema = LoadedSchema.parse(1, type, example.getFirst(), List.of());
    SchemaAndValue read =
        converter.readWithSchema(schema, Envelope.write(1, schema.codec(), example.getLast()));
    outputs.append(show(read)).append("\n\n");
    return (Struct) read.value();
  }
}
