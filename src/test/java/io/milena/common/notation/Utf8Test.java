package io.milena.common.notation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class Utf8Test {

  @Test
  void decodesOnlyTheRemainingBytesAndKeepsARealReplacementCharacter() {
    ByteBuffer bytes = ByteBuffer.wrap("abé\ufffd".getBytes(UTF_8)).position(1).slice().position(1);
    assertThat(Utf8.decode(bytes)).isEqualTo("é\ufffd");
    assertThat(Utf8.decode(bytes.limit(3))).isEqualTo("é");
    assertThat(Utf8.decode(bytes.asReadOnlyBuffer())).isEqualTo("é");
  }

  @ParameterizedTest
  @ValueSource(strings = {"61c3", "80", "c080", "eda080", "f4908080", "efbfbdff"})
  void rejectsInvalidBytes(String hex) {
    assertThat(Utf8.decode(ByteBuffer.wrap(HexFormat.of().parseHex(hex)))).isNull();
  }
}
