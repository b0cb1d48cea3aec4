package io.milena.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;

class LineReaderTest {

  @Test
  void aPlainLineIsAValue() {
    assertThat(new LineReader("t", null, false, null, null, null).read(utf8("a:b")))
        .usingRecursiveComparison()
        .isEqualTo(new ProducerRecord<>("t", null, null, null, utf8("a:b")));
  }

  @Test
  void theFirstSeparatorEndsTheKey() {
    assertThat(new LineReader("t", "::", false, null, 3, null).read(utf8("k::v::w")))
        .usingRecursiveComparison()
        .isEqualTo(new ProducerRecord<>("t", 3, null, utf8("k"), utf8("v::w")));
  }

  @Test
  void theMarkerMakesTombstonesAndAnEmptyValueStaysEmpty() {
    LineReader reader = new LineReader("t", ":", false, "NULL", null, null);
    assertThat(reader.read(utf8("k:NULL")).value()).isNull();
    assertThat(reader.read(utf8("NULL:v")).key()).isNull();
    assertThat(reader.read(utf8("k:")).value()).isEmpty();
  }

  @Test
  void headersComeBeforeATab() {
    assertThat(new LineReader("t", ":", true, null, null, null).read(utf8("a=1,b=\tk:v")))
        .usingRecursiveComparison()
        .isEqualTo(
            new ProducerRecord<>(
                "t",
                null,
                null,
                utf8("k"),
                utf8("v"),
                new RecordHeaders().add("a", utf8("1")).add("b", utf8(""))));
  }

  @Test
  void aFixedKeyServesLinesWithoutOne() {
    assertThat(new LineReader("t", null, false, null, null, "k").read(utf8("v")).key())
        .isEqualTo(utf8("k"));
  }

  @Test
  void aMissingSeparatorIsNamed() {
    assertThatThrownBy(() -> new LineReader("t", ":", false, null, null, null).read(utf8("v")))
        .hasMessageContaining("':'");
    assertThatThrownBy(() -> new LineReader("t", null, true, null, null, null).read(utf8("v")))
        .hasMessageContaining("tab");
    assertThatThrownBy(() -> new LineReader("t", null, true, null, null, null).read(utf8("x\tv")))
        .hasMessageContaining("'x'");
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void preservesBinaryData() {
    byte[] line = {(byte) 0xff, 'k', (byte) 0xc3, (byte) 0xa9, 0, (byte) 0xfe, '\r', 'v'};
    var record = new LineReader("t", "é", false, "NULL", null, null).read(line);
    assertThat(record.key()).containsExactly(0xff, 'k');
    assertThat(record.value()).containsExactly(0, 0xfe, '\r', 'v');
  }

  @Test
  void linesEndWithLfOrCrLfAndTheLastNeedNot() throws Exception {
    InputLines lines =
        new InputLines(new java.io.ByteArrayInputStream(utf8("a\n\nb\rc\r\n\r\nlast")));
    for (String expected : List.of("a", "", "b\rc", "", "last")) {
      assertThat(lines.next()).isEqualTo(utf8(expected));
    }
    assertThat(lines.next()).isNull();
  }

  @Test
  void rejectsEndlessLineBeforeExhaustingMemory() {
    InputLines lines =
        new InputLines(
            new java.io.InputStream() {
              @Override
              public int read() {
                return 'x';
              }

              @Override
              public int read(byte[] into, int from, int count) {
                java.util.Arrays.fill(into, from, from + count, (byte) 'x');
                return count;
              }
            });
    assertThatThrownBy(lines::next).hasMessageContaining("longer than");
  }
}
