package io.milena.connect.copy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.junit.jupiter.api.Test;

class DetectingConverterTest {

  private static SchemaAndValue read(boolean isKey, String text) {
    try (DetectingConverter converter = new DetectingConverter()) {
      converter.configure(Map.of(), isKey);
      return converter.toConnectData("t", text.getBytes(UTF_8));
    }
  }

  @Test
  void jsonIsReadWithAndWithoutItsSchema() {
    SchemaAndValue seven = new SchemaAndValue(Schema.INT32_SCHEMA, 7);
    assertThat(read(false, "{\"schema\":{\"type\":\"int32\"},\"payload\":7}")).isEqualTo(seven);
    assertThat(read(false, "{\"payload\":7,\"schema\":{\"optional\":false,\"type\":\"int32\"}}"))
        .isEqualTo(seven);
    assertThat(read(false, "{\"payload\":7}").value()).isEqualTo(Map.of("payload", 7L));
    assertThat(read(false, "{\"schema\":{\"type\":\"a\"},\"n\":1}").value())
        .isEqualTo(Map.of("schema", Map.of("type", "a"), "n", 1L));
    assertThatThrownBy(() -> read(false, "not JSON")).isInstanceOf(DataException.class);
  }

  @Test
  void aRecordThatOnlyBeginsLikeThePreviousOneHasNoSchema() {
    String start = "{\"schema\":{\"type\":\"int32\"},";
    try (DetectingConverter converter = new DetectingConverter()) {
      converter.configure(Map.of(), false);
      assertThat(
              Stream.of("\"payload\":7}", "\"payload\":8}", "\"payloads\":9}")
                  .map(end -> converter.toConnectData("t", (start + end).getBytes(UTF_8)).value()))
          .containsExactly(7, 8, Map.of("schema", Map.of("type", "int32"), "payloads", 9L));
    }
  }

  @Test
  void aKeyIsTextUnlessItIsAJsonObjectArrayOrString() {
    assertThat(read(true, "007").value()).isEqualTo("007");
    assertThat(read(true, "1.50").value()).isEqualTo("1.50");
    assertThat(read(true, "{\"id\":1}").value()).isEqualTo(Map.of("id", 1L));
    assertThatThrownBy(() -> read(true, "\0\0\0\1")).hasMessageContaining("set key.converter");
  }
}
