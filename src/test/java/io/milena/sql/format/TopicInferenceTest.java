package io.milena.sql.format;

import static io.milena.sql.format.InMemorySchemas.record;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

class TopicInferenceTest {

  private final InMemorySchemas schemas = new InMemorySchemas();

  @SafeVarargs
  private Definition infer(ConsumerRecord<byte[], byte[]>... sample) {
    return TopicInference.infer("t", false, List.of(sample), schemas);
  }

  private static String columns(Definition definition) {
    return definition.columns().stream()
        .filter(column -> column.role() != Column.Role.SYSTEM)
        .map(column ->
            column.name()
                + " "
                + column.type().toString().replace("`", "")
                + (column.role() == Column.Role.KEY ? " KEY" : ""))
        .collect(joining(", "));
  }

  private static ConsumerRecord<byte[], byte[]> json(String key, String value) {
    return record(key == null ? null : key.replace('\'', '"'), value.replace('\'', '"'));
  }

  @Test
  void widensTheTypesOfJsonFieldsAndIgnoresFewMalformedRecords() {
    Definition definition =
        infer(
            json("a", "{'id':1,'price':2,'mixed':1,'tags':[],'address':{'zip':1},'unknown':null}"),
            json(null, "malformed"),
            json(null, "{'id':2,'price':2.5,'mixed':'x','tags':[true],'address':{'city':'Oslo'}}"));

    assertThat(definition.kind()).isEqualTo(Definition.Kind.STREAM);
    assertThat(columns(definition))
        .isEqualTo(
            "ROWKEY STRING KEY, id BIGINT, price DECIMAL, mixed STRING, tags ARRAY<BOOLEAN>,"
                + " address STRUCT<zip BIGINT, city STRING>, unknown STRING");
  }

  @Test
  void readsOtherDataAsOneColumn() {
    assertThat(columns(infer(record(new byte[] {0, 0, 0, 0, 0, 0, 0, 1}, "text".getBytes(UTF_8)))))
        .isEqualTo("ROWKEY BIGINT KEY, ROWVALUE STRING");
    assertThat(columns(infer(record(null, new byte[] {-2, 1})))).isEqualTo("ROWVALUE BYTES");
    assertThat(columns(infer())).isEqualTo("ROWVALUE STRING");
  }

  @Test
  void readsCompactedTopicAsTable() {
    assertThat(TopicInference.infer("t", true, List.of(json("a", "{'v':1}")), schemas).kind())
        .isEqualTo(Definition.Kind.TABLE);
  }

  @Test
  void readsDebeziumEventsAsTheChangesOfTable() {
    String key = "{'schema':null,'payload':{'id':7}}";
    var update =
        json(
            key,
            "{'schema':null,'payload':{'before':null,'after':{'id':7,'name':'ana'},'source':{},'op':'u'}}");
    var delete =
        json(
            key, "{'schema':null,'payload':{'before':{'id':7},'after':null,'source':{},'op':'d'}}");

    Definition definition = infer(update, delete);

    assertThat(definition.kind()).isEqualTo(Definition.Kind.TABLE);
    assertThat(schemas.decode(definition, update)).isEqualTo("{'id':7,'name':'ana'}");
    assertThat(schemas.decode(definition, delete)).isEqualTo("-{'id':7,'name':null}");
    assertThat(RowCodec.isWritable(definition)).isFalse();
  }

  @Test
  void takesTheLogicalTypesOfConnectJsonFromTheSchemaOfEachRecord() {
    String key =
        "{'schema':{'type':'struct','fields':[{'field':'day','type':'int32','name':'io.debezium.time.Date'}]},'payload':{'day':1}}";
    String value =
        """
        {'schema':{'type':'struct','fields':[{'field':'before'},{'field':'source'},{'field':'op'},{'field':'after','type':'struct','fields':[
          {'field':'price','type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'%d','connect.decimal.precision':'6'}},
          {'field':'rate','type':'struct','name':'io.debezium.data.VariableScaleDecimal',
           'fields':[{'field':'scale','type':'int32'},{'field':'value','type':'bytes'}]},
          {'field':'at','type':'array','items':{'type':'int64','optional':true,'name':'io.debezium.time.MicroTimestamp'}}]}]},
         'payload':{'after':{'price':'A+c=','rate':{'scale':1,'value':'/w=='},'at':[1500000,null]},'op':'c'}}
        """;

    Definition definition = infer(json(key, value.formatted(1)), json(key, value.formatted(2)));

    assertThat(columns(definition))
        .isEqualTo("day DATE KEY, price DECIMAL(6, 2), rate DECIMAL, at ARRAY<TIMESTAMP>");
    assertThat(schemas.decode(definition, json(key, value.formatted(1))))
        .isEqualTo(
            "{'day':'1970-01-02','price':99.90,'rate':-0.1,'at':['1970-01-01T00:00:01.500',null]}");
  }

  @Test
  void doesNotTruncateAFractionThatTheSampleLacked() {
    Definition definition = infer(json("k", "{'n':1}"));

    assertThatThrownBy(() -> schemas.decode(definition, json("k", "{'n':1.5}")))
        .isInstanceOf(InvalidPayloadException.class);
  }

  @Test
  void usesTheProtobufMessageOfTheRecords() {
    LoadedSchema schema =
        schemas.register(
            "t",
            false,
            "PROTOBUF",
            "syntax = \"proto3\"; message Address { string city = 1; } message Order { int32 qty ="
                + " 1; }");
    var record =
        record(null, Envelope.write(schema.id(), schema.codec().message("Order"), "{\"qty\":2}"));

    assertThat(schemas.decode(infer(record), record)).isEqualTo("{'qty':2}");
  }

  @Test
  void derivesNestedAndLogicalTypesFromAvro() {
    String schema =
        """
        {'type':'record','name':'Order','fields':[
          {'name':'state','type':{'type':'enum','name':'State','symbols':['NEW']}},
          {'name':'price','type':['null',{'type':'bytes','logicalType':'decimal','precision':5,'scale':2}]},
          {'name':'at','type':{'type':'long','logicalType':'timestamp-micros'}},
          {'name':'either','type':['int','string']},
          {'name':'next','type':['null','Order']}]}\
        """;
    String value =
        "{'state':'NEW','price':1.5,'at':'2026-01-31T12:00:00.123456Z','either':1,'next':null}";
    var record =
        record(null, schemas.value("AVRO", schema.replace('\'', '"'), value.replace('\'', '"')));

    Definition definition = infer(record);

    assertThat(columns(definition))
        .isEqualTo("state STRING, price DECIMAL(5, 2), at TIMESTAMP, either STRING, next STRING");
    assertThat(schemas.decode(definition, record))
        .isEqualTo(
            "{'state':'NEW','price':1.50,'at':'2026-01-31T12:00:00.123456','either':'1','next':null}");
  }

  @Test
  void readsProtobufFieldsByTheirDeclaredNames() {
    String schema =
        """
        syntax = "proto3";
        import "google/protobuf/wrappers.proto";
        message Order {
          uint64 order_id = 1 [json_name = "other"];
          map<int32, string> notes = 2;
          google.protobuf.Int32Value count = 3;
          int64 absent = 4;
        }\
        """;
    var record =
        record(
            null,
            schemas.value(
                "PROTOBUF",
                schema,
                "{\"order_id\":\"18446744073709551615\",\"notes\":{\"1\":\"a\"},\"count\":2}"));

    Definition definition = infer(record);

    assertThat(columns(definition))
        .isEqualTo(
            "order_id DECIMAL(20, 0), notes MAP<INTEGER, STRING>, count INTEGER, absent BIGINT");
    assertThat(schemas.decode(definition, record))
        .isEqualTo("{'order_id':18446744073709551615,'notes':{'1':'a'},'count':2,'absent':0}");
  }

  @Test
  void followsReferencesInJsonSchema() {
    String schema =
        """
        {'type':'object','definitions':{'address':{'properties':{'zip':{'type':'integer'}}}},
         'properties':{'home':{'oneOf':[{'type':'null'},{'$ref':'#/definitions/address'}]},'parent':{'$ref':'#'}}}\
        """;
    schemas.register("t", false, "JSON", schema.replace('\'', '"'));

    assertThat(columns(infer())).isEqualTo("home STRUCT<zip BIGINT>, parent STRING");
  }

  @Test
  void includesThePropertiesOfAllOf() {
    String schema =
        """
        {'type':'object','definitions':{'point':{'properties':{'x':{'type':'integer'}}}},
         'properties':{'n':{'minimum':0},'at':{'allOf':[{'$ref':'#/definitions/point'},{'properties':{'y':{'type':'string'}}}]}},
         'allOf':[{'properties':{'extra':{'type':'string'},'n':{'type':'integer'}}},{'required':['n']}]}\
        """;
    String value = "{'n':1,'at':{'x':2,'y':'Y'},'extra':'E'}";
    var record =
        record(null, schemas.value("JSON", schema.replace('\'', '"'), value.replace('\'', '"')));

    assertThat(columns(infer(record)))
        .isEqualTo("n BIGINT, at STRUCT<x BIGINT, y STRING>, extra STRING");
    assertThat(schemas.decode(infer(record), record)).isEqualTo(value);
  }

  @Test
  void doesNotRoundALargeIntegerAmongFractions() {
    var large = json(null, "{'a':9007199254740993}");

    Definition definition = infer(large, json(null, "{'a':0.5}"));

    assertThat(schemas.decode(definition, large)).isEqualTo("{'a':9007199254740993}");
  }

  @Test
  void rejectsSchemaThatExpandsExponentially() {
    String schema = "\"int\"";
    for (int i = 0; i < 20; i++) {
      schema =
          "{\"type\":\"record\",\"name\":\"R%d\",\"fields\":[{\"name\":\"a\",\"type\":%s},{\"name\":\"b\",\"type\":\"%s\"}]}"
              .formatted(i, schema, i == 0 ? "int" : "R" + (i - 1));
    }
    schemas.register("t", false, "AVRO", schema);

    assertThatThrownBy(this::infer)
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContaining("nested types");
  }

  @Test
  void keepsFieldsWithReservedNamesInLowerCase() {
    var record = InMemorySchemas.record("a", "{\"ROWKEY\":\"zz\",\"ROWTIME\":5}");

    assertThat(schemas.decode(TopicInference.infer("t", true, List.of(record), schemas), record))
        .isEqualTo("{'ROWKEY':'a','rowkey':'zz','rowtime':5}");
  }
}
