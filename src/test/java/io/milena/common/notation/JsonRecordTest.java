package io.milena.common.notation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonRecordTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"wei\":1234567.123456789012345678,\"price\":12.50,\"x\":1e400}",
        "{ \"a\" : [1,  2] , \"cut\":\"\\ud83d\" }",
        "12.50",
        "true",
        "[ ]"
      })
  void valuesAreTakenByteForByte(String value) {
    assertThat(text(read("{\"key\":\"k\", \"value\": " + value + " }").value())).isEqualTo(value);
    assertThat(text(read("\ufeff{\"value\":" + value + "}").value()))
        .as("behind a byte order mark")
        .isEqualTo(value);
  }

  @Test
  void writesTextUnquotedAndKeysInCanonicalForm() {
    assertThat(text(read("{\"key\":\"caf\\u00e9\",\"value\":\"😀\\n\"}").key())).isEqualTo("café");
    assertThat(text(read("{\"key\":{\"id\": 1001}}").key())).isEqualTo("{\"id\":1001}");
    assertThat(text(read("{\"value\":\"😀\\n\"}").value())).isEqualTo("😀\n");
  }

  @Test
  void aHeaderMayComeSeveralTimes() {
    RecordHeaders headers = new RecordHeaders();
    headers.add("h", new byte[] {'1'}).add("h", null);
    assertThat(read("{\"headers\":{\"h\":1,\"h\":null}}").headers())
        .containsExactly(headers.toArray());
    assertThat(
            read("{\"headers\":[{\"key\":\"h\",\"value\":1},{\"key\":\"h\",\"value\":null}]}")
                .headers())
        .containsExactly(headers.toArray());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"value\":\"cut \\ud83d\"}",
        "{\"key\":\"\\ude00\\ud83d\"}",
        "{\"key\":{\"a\":\"\\ud83d\"}}",
        "{\"headers\":{\"t\\ud83d\":1}}",
        "{\"headers\":[{\"key\":\"t\\ud83d\",\"value\":1}]}",
        "{\"headers\":{\"t\":\"\\ud83d\"}}"
      })
  void rejectsUnpairedSurrogateInText(String record) {
    assertThatThrownBy(() -> read(record))
        .isInstanceOf(InputException.class)
        .hasMessageContaining("unpaired surrogate");
  }

  @Test
  void rejectsInvalidUtf8() {
    for (String wrong : new String[] {"\u00ff", "\u00ed\u00a0\u00bd", "\u00c0\u00af"}) {
      byte[] record =
          ("{\"value\":{\"a\":\"" + wrong + "\"}}").getBytes(StandardCharsets.ISO_8859_1);
      assertThatThrownBy(() -> JsonRecord.read(record, "it", (_, _) -> false))
          .isInstanceOf(InputException.class)
          .hasMessageContaining("not UTF-8");
    }
  }

  private static NewRecord read(String record) {
    return JsonRecord.read(record.getBytes(StandardCharsets.UTF_8), "it", (_, _) -> false);
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }
}
