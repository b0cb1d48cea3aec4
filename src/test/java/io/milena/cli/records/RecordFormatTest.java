package io.milena.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.common.notation.InputException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordFormatTest {

  private static final byte[] NOT_TEXT = {(byte) 0xff, 0, (byte) 0xfe};

  @Test
  void templateHasEveryField() throws IOException {
    RecordFormat format = RecordFormat.template("%t/%p/%o %T %I %k(%K)=%s(%S) %h %%\\t|\\n", "-");
    assertThat(text(format, record(utf8("key"), utf8("value"))))
        .isEqualTo("orders/2/7 1500 1970-01-01T00:00:01.500Z key(3)=value(5) a=1,b=- %\t|\n");
  }

  @Test
  void printsNullAsMarker() throws IOException {
    assertThat(text(RecordFormat.template("%k=%s %S", "NULL"), record(null, null)))
        .isEqualTo("NULL=NULL -1");
  }

  @Test
  void writesBinaryDataUnchanged() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    RecordFormat.template("%s", "").write(record(null, NOT_TEXT), out);
    assertThat(out.toByteArray()).isEqualTo(NOT_TEXT);
  }

  @Test
  void rejectsUnknownPlaceholders() {
    assertThatThrownBy(() -> RecordFormat.template("%x", "")).hasMessageContaining("%x");
    assertThatThrownBy(() -> RecordFormat.template("\\q", "")).hasMessageContaining("\\q");
    assertThatThrownBy(() -> RecordFormat.template("50%", "")).hasMessageContaining("ends");
  }

  @Test
  void separatorsTakeEscapes() {
    assertThat(RecordFormat.unescape("a\\tb\\\\")).isEqualTo("a\tb\\");
    assertThat(RecordFormat.unescape("\\")).isEqualTo("\\");
  }

  @Test
  void jsonOfConsumeIsReadByProduceByteForByte() throws IOException {
    for (byte[] value : new byte[][] {utf8("väl\n\"ue 😀"), NOT_TEXT, new byte[0], null}) {
      ConsumerRecord<byte[], byte[]> consumed = record(utf8("key"), value);
      ProducerRecord<byte[], byte[]> produced = read(text(RecordFormat.json(), consumed));
      assertThat(produced.topic()).isEqualTo("copy");
      assertThat(produced.key()).isEqualTo(consumed.key());
      assertThat(produced.value()).isEqualTo(value);
      assertThat(produced.partition()).isEqualTo(2);
      assertThat(produced.timestamp()).isEqualTo(1_500);
      assertThat(produced.headers().toArray()).isEqualTo(consumed.headers().toArray());
    }
  }

  @Test
  void thePartitionOfTheCommandWins() {
    assertThat(
            new JsonRecords(new Destination("t", 4, false))
                .read(utf8("{\"value\":\"v\",\"partition\":1}"), 1))
        .usingRecursiveComparison()
        .isEqualTo(new ProducerRecord<>("t", 4, null, null, utf8("v")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " \t", "{\"position\":\"orders@Xk3f:0=15\"}"})
  void skipsBlankAndPositionLines(String line) throws IOException {
    JsonInput input =
        new JsonInput(
            new ByteArrayInputStream(utf8(line)),
            new JsonRecords(new Destination("t", null, false)));
    assertThat(input.advance() ? input.record() : null).isNull();
  }

  @Test
  void reportsErrorAtEndOfStream() {
    assertThatThrownBy(() -> read("{\"error_code\":40403,\"message\":\"Topic not found: a\"}"))
        .isInstanceOfSatisfying(
            CliException.class, e -> assertThat(e.exitCode()).isEqualTo(ExitCode.FAILURE))
        .hasMessageContaining("Topic not found: a");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{                                    | not JSON",
        "7                                    | not a JSON object",
        "{'key':'k'}                          | tombstone",
        "{'value':1,'partition':'x'}          | partition",
        "{'valueBase64':'*'}                  | Base64",
        "{'value':'a'}{'value':'b'}           | content after",
        "{'value':'a'} xyz                    | not JSON",
        "{'value':'a'},                       | not JSON",
        "{'value':'a','vlaue':'b'}            | vlaue",
        "{'value':'a','value':'b'}            | duplicate field value",
        "{'value':'a','valueBase64':'Yg=='}   | duplicate field value",
        "{'value':'a','headers':{'t\\ud83d':1}} | surrogate",
      })
  void rejectsInvalidJsonRecordWithReason(String line, String reason) {
    assertThatThrownBy(() -> read(line.replace('\'', '"')))
        .isInstanceOf(InputException.class)
        .hasMessageContaining(reason);
  }

  private static ProducerRecord<byte[], byte[]> read(String line) {
    ProducerRecord<byte[], byte[]> record =
        new JsonRecords(new Destination("copy", null, false)).read(utf8(line), 1);
    assertThat(record).isNotNull();
    return record;
  }

  private static ConsumerRecord<byte[], byte[]> record(byte[] key, byte[] value) {
    return new ConsumerRecord<>(
        "orders",
        2,
        7,
        1_500,
        TimestampType.CREATE_TIME,
        key == null ? -1 : key.length,
        value == null ? -1 : value.length,
        key,
        value,
        new RecordHeaders().add("a", utf8("1")).add("b", null),
        Optional.empty());
  }

  private static String text(RecordFormat format, ConsumerRecord<byte[], byte[]> record)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    format.write(record, out);
    return out.toString(StandardCharsets.UTF_8);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void anAbortedRecordIsNotCopied() {
    byte[] line = utf8("{\"value\":\"v\",\"transaction\":\"aborted\"}");
    assertThatThrownBy(() -> RecordJson.read(line, 1))
        .hasMessageContaining("isolation=read_committed");
  }
}
