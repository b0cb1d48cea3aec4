package io.milena.schema.mapping;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogicalChangesTest {
  private static List<String> changes(String format, String reader, String writer)
      throws InvalidSchemaException {
    return LogicalChanges.between(
        ParsedSchema.of(format, reader.replace('\'', '"'), List.of(), true),
        ParsedSchema.of(format, writer.replace('\'', '"'), List.of(), true));
  }

  /** Expands "P/S" to a decimal, and "TYPE NAME" to a logical type or one of Debezium's. */
  private static String avro(String type) {
    String[] parts = type.split("[ /]");
    return type.contains("/")
        ? "{'type':'bytes','logicalType':'decimal','precision':%s,'scale':%s}"
            .formatted(parts[0], parts[1])
        : parts.length == 1
            ? "'" + type + "'"
            : "{'type':'%s','%s':'%s'}"
                .formatted(parts[0], type.contains(".") ? "connect.name" : "logicalType", parts[1]);
  }

  @ParameterizedTest
  @CsvSource({
    "10/2, 10/2, true",
    "10/2, 12/2, true",
    "10/2, 9/2, false",
    "10/2, 12/4, false",
    "10/2, bytes, false",
    "bytes, 10/2, false",
    "10/2, bytes big-decimal, false",
    "long timestamp-millis, long timestamp-micros, false",
    "long timestamp-millis, long local-timestamp-millis, false",
    "long io.debezium.time.Timestamp, long io.debezium.time.MicroTimestamp, false",
    "long io.debezium.time.MicroTimestamp, long local-timestamp-micros, true",
    "int date, int io.debezium.time.Date, true",
    "int date, long timestamp-millis, false",
    "int time-millis, long, false",
    "string, string uuid, true",
    "int, long, true"
  })
  void avroTypesKeepTheirMeaningWhereverTheyAre(String before, String after, boolean isCompatible)
      throws InvalidSchemaException {
    for (String place :
        List.of(
            "%s",
            "['null','boolean',%s]",
            "{'type':'map','values':{'type':'array','items':%s}}",
            "{'type':'record','name':'R','fields':[{'name':'next','type':['null','R']},{'name':'a','type':['null',%s]}]}")) {
      assertThat(changes("AVRO", place.formatted(avro(after)), place.formatted(avro(before))))
          .as(place)
          .hasSize(isCompatible ? 0 : 1);
    }
  }

  @Test
  void aRenamedAvroFieldIsFoundByItsAlias() throws InvalidSchemaException {
    String record = "{'type':'record','name':'R','fields':[{%s,'type':%s}]}";
    assertThat(
            changes(
                "AVRO",
                record.formatted("'name':'b','aliases':['a']", avro("12/4")),
                record.formatted("'name':'a'", avro("10/2"))))
        .containsExactly(
            "field 'b' is written as a decimal(10, 2), and would be read as a decimal(12, 4): use a"
                + " new field for the new type");
  }

  @ParameterizedTest
  @CsvSource({
    "int64, connect.name, io.debezium.time.Timestamp, io.debezium.time.MicroTimestamp, false",
    "confluent.type.Decimal, scale, 2, 4, true",
    "confluent.type.Decimal, scale, 4, 2, false"
  })
  void protobufFieldsAreMatchedByNumber(
      String type, String key, String before, String after, boolean isCompatible)
      throws InvalidSchemaException {
    String file =
        "syntax='proto3'; import 'confluent/meta.proto'; import 'confluent/type/decimal.proto';"
            + " message First {} message M { %s %s = 1 [(confluent.field_meta) = {params: [{key:"
            + " '%s', value: '%s'}]}]; }";
    assertThat(
            changes(
                "PROTOBUF",
                file.formatted(type, "b", key, after),
                file.formatted(type, "a", key, before)))
        .hasSize(isCompatible ? 0 : 1);
  }

  @ParameterizedTest
  @CsvSource({"number, 2, 4, true", "number, 4, 2, false", "string, 2, 4, false"})
  void onlyAJsonNumberCanGainDecimalPlaces(String type, int before, int after, boolean isCompatible)
      throws InvalidSchemaException {
    String schema =
        "{'properties':{'a':{'type':'%s','title':'org.apache.kafka.connect.data.Decimal','connect.type':'bytes','connect.parameters':{'scale':'%d'}}}}";
    assertThat(changes("JSON", schema.formatted(type, after), schema.formatted(type, before)))
        .hasSize(isCompatible ? 0 : 1);
  }
}
