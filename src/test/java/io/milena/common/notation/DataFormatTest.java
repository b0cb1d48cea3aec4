package io.milena.common.notation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataFormatTest {

  private static ByteBuffer hex(String digits) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(digits));
  }

  @ParameterizedTest
  @CsvSource({
    "long, 9223372036854775807, 7fffffffffffffff",
    "int, -2, fffffffe",
    "short, 258, 0102",
    "double, 1.5, 3ff8000000000000",
    "float, -Infinity, ff800000",
    "uuid, 00000000-0000-0001-0000-0000000000ff, 000000000000000100000000000000ff",
    "base64, /wA=, ff00",
    "hex, ff00, ff00",
  })
  void textAndBytesConvertBothWays(String format, String text, String bytes) {
    assertThat(DataFormat.named(format).deserialize(hex(bytes))).isEqualTo(text);
    assertThat(ByteBuffer.wrap(DataFormat.named(format).serialize(text))).isEqualTo(hex(bytes));
  }

  @ParameterizedTest
  @CsvSource({"int, 2147483648", "long, 1.5", "float, 1e50", "double, 1d", "uuid, 1-2-3-4-5"})
  void aValueOutsideTheFormatIsRejected(String format, String text) {
    assertThatThrownBy(() -> DataFormat.named(format).serialize(text))
        .hasMessageContaining("is not a valid " + format);
  }

  @ParameterizedTest
  @CsvSource({"000000000000002a, LONG", "fffffffe, INT", "61626364,", "0000000001,"})
  void onlyBytesThatCannotBeTextAreGuessedToBeIntegers(String bytes, DataFormat guess) {
    assertThat(DataFormat.guess(hex(bytes))).isEqualTo(guess);
  }

  @Test
  void csvQuotesCellsAndDisarmsFormulasButNotNumbers() {
    Header[] headers = {
      new RecordHeader("n", hex("0000002a").array()), new RecordHeader("none", null)
    };
    CsvExport export = CsvExport.ofRecords(false, false);
    export.add(
        new CsvRecord(
            new TopicPartition("t", 1),
            2,
            3,
            CsvRecord.Cell.of(null),
            CsvRecord.Cell.of(hex("ff00")),
            List.of(headers),
            null));
    assertThat(export.take())
        .isEqualTo(
            "topic,partition,offset,timestamp,key,value,headers,key_format,value_format\r\n"
                + "t,1,2,1970-01-01T00:00:00.003Z,,/wA=,\"n=42\nnone\",null,base64\r\n");
    assertThat(Spreadsheet.RECORDS.row(List.of("a\"b", "=1+1", "-1.5", "-1+A1")))
        .isEqualTo("\"a\"\"b\",'=1+1,-1.5,'-1+A1\r\n");
  }
}
