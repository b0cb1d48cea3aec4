package io.milena.common.notation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JsonKeyTest {

  /** The REST Proxy parses a key into a Jackson tree and serializes that tree. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"café\"",
        "\"caf\\u00e9\"",
        "\"a\\/b\"",
        "\"a/b\\\\\\\"\\n\\u000b\\u007f\\u2028\"",
        "\"\\ud83d\\ude00\"",
        "{ \"id\" : 1001 ,\t\"n\":[ 1, -0, 2.50, 1e3, 1E-7, true, null, {} ] }",
        "{\"b\":1,\"a\":\" x \"}",
        "{\"caf\\u00e9\":{\"\\n\":\"\"}}",
        "[]",
        "1001",
        "-0",
        "12.50",
        "1e3",
        "0.10000000000000000",
        "123456789012345678901234567890",
        "false",
        "\"\""
      })
  void serializesKeyLikeRestProxy(String sent) throws Exception {
    assertThat(key(sent)).isEqualTo(new JsonMapper().readTree(sent).toString());
  }

  /** Jackson would turn one of these into Infinity and round the other. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "1e400",
        "1e-400",
        "1234567.123456789012345678",
        "{\"wei\":0.12345678901234567891}"
      })
  void numbersBeyondDoublePrecisionKeepTheirDigits(String sent) {
    assertThat(key(sent)).isEqualTo(sent);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "\"cut \\ud83d\" | surrogate",
        "{\"\\ude00\":1} | surrogate",
        "{\"a\":1,\"\\u0061\":2} | duplicate field"
      })
  void rejectsKeyWithoutCanonicalForm(String sent, String reason) {
    assertThatThrownBy(() -> key(sent))
        .isInstanceOf(InputException.class)
        .hasMessageContaining(reason);
  }

  /** Converts a key that is part of a larger buffer, as it is in a request body. */
  private static String key(String sent) {
    byte[] bytes = (" " + sent + "}").getBytes(StandardCharsets.UTF_8);
    return StandardCharsets.UTF_8
        .decode(JsonKey.of(ByteBuffer.wrap(bytes, 1, bytes.length - 2)))
        .toString();
  }
}
