package io.milena.common.notation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FieldExportTest {

  @Test
  void whatHasNoColumnIsInTheLastOne() {
    List<String> late = new ArrayList<>();
    FieldExport export = new FieldExport(List.of(), false, late::add);
    assertThat(export.take()).isEmpty();
    export.add(record("{\"=a\":\"\"}"));
    export.add(record("{\"b\":null,\"_key\":1}"));
    assertThat(export.take())
        .isEqualTo(
            """
            \ufeff'=a,b,_key,_topic,_partition,_offset,_timestamp,_types,_other\r
            "",,,t,0,1,,"{""=a"":""string""}",\r
            ,,,t,0,1,,"{""b"":""null""}","{""_key"":1}"\r
            """);
    export.add(record("{\"c\":1.50,\"b\":2}"));
    export.add(record(null));
    export.add(record("[1]"));
    assertThat(export.take())
        .isEqualTo(
            """
            ,2,,t,0,1,,,"{""c"":1.50}"\r
            ,,,t,0,1,,"{""_other"":""null""}",null\r
            ,,,t,0,1,,"{""_other"":""string""}",[1]\r
            """);
    assertThat(late).containsExactly("_key", "c");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"=1", "'=1", "''+1", "@a", "\t=1", "-A1", "007", "'007", "1234567890123456"})
  void guardIsReversible(String cell) {
    assertThat(Spreadsheet.FIELDS.row(List.of(cell)).replace("\"", ""))
        .isEqualTo("'" + cell + "\r\n");
    assertThat(Spreadsheet.FIELDS.unguard("'" + cell)).isEqualTo(cell);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "0.5", "-1.5", "'tis", "'-1", "#1", "123456789012345"})
  void harmlessCellIsUnchanged(String cell) {
    assertThat(Spreadsheet.FIELDS.row(List.of(cell))).isEqualTo(cell + "\r\n");
    assertThat(Spreadsheet.FIELDS.unguard(cell)).isEqualTo(cell);
  }

  private static CsvRecord record(String value) {
    return new CsvRecord(
        new TopicPartition("t", 0),
        1,
        -1,
        CsvRecord.Cell.of(null),
        CsvRecord.Cell.of(value == null ? null : UTF_8.encode(value)),
        List.of(),
        null);
  }
}
