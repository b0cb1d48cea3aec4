package io.milena.connect.dryrun;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConverterAdviceTest {

  @Test
  void infersConverterFromRecordBytes() {
    Map.of(
            "{\"a\": 1}",
            "key.converter.schemas.enable = false",
            "{\"schema\": null, \"payload\": 1}",
            "schemas.enable = true",
            "{} and more",
            "StringConverter",
            "\0\0\0\0\1a",
            "schema registry",
            "\377",
            "ByteArrayConverter")
        .forEach((bytes, advice) ->
            assertThat(ConverterAdvice.of("key", bytes.getBytes(StandardCharsets.ISO_8859_1)))
                .contains(advice));
  }
}
