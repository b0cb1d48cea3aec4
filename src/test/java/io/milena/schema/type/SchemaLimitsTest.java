package io.milena.schema.type;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the limits on the parts of a schema for which its parser takes quadratic time. */
class SchemaLimitsTest {

  private static String repeat(String format, int count, String separator) {
    return IntStream.range(0, count)
        .mapToObj(i -> format.replace("#", String.valueOf(i)))
        .collect(Collectors.joining(separator));
  }

  private static ParsedSchema withAliases(int count) throws InvalidSchemaException {
    String text =
        "{'type':'fixed','name':'F','size':1,'aliases':[" + repeat("'a#'", count, ",") + "]}";
    return ParsedSchema.of("AVRO", text.replace('\'', '"'), List.of(), true);
  }

  private static ParsedSchema withMessages(int count) throws InvalidSchemaException {
    String text = "syntax = 'proto3'; /* { */" + repeat("message M# { message N {} }", count, "");
    return ParsedSchema.of("PROTOBUF", text, List.of(), true);
  }

  @Test
  void avroAliases() throws Exception {
    assertThat(withAliases(100).whole()).contains("a99");
    assertThatThrownBy(() -> withAliases(101)).hasMessageContaining("more than 100 aliases");
  }

  @Test
  void topLevelProtobufDeclarations() throws Exception {
    assertThat(withMessages(2_000).text()).contains("M1999");
    assertThatThrownBy(() -> withMessages(2_001)).hasMessageContaining("at most 2000 top-level");
  }
}
