package io.milena.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JsonInputTest {

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 1000})
  void findsEachValueAndItsLineHoweverTheInputArrives(int chunkBytes) throws IOException {
    assertThat(read("[ {\"a\":\"}\\\\\"},\r\n [1,\n2], -1.5,\"ä\\\"]\",null]\n\n[]{}7", chunkBytes))
        .containsExactly(
            "1:{\"a\":\"}\\\\\"}", "2:[1,\n2]", "3:-1.5", "3:\"ä\\\"]\"", "3:null", "5:{}", "5:7");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          [{},{}     | no closing ]
          [{} {}]    | lacks a comma
          [{},]      | unexpected ]
          {},{}      | unexpected ,
          {"a":1     | ends before it is complete
          {"a":tru}  | unexpected tru
          """)
  void rejectsMalformedJson(String json, String error) {
    assertThatThrownBy(() -> read(json, 1000)).hasMessageContaining(error);
  }

  @Test
  void syntaxErrorHasItsLineInTheFile() {
    assertThatThrownBy(() -> read("{}\n\n{\n\"a\" 1}", 1000)).hasMessageContaining("at line 4");
  }

  private static List<String> read(String json, int chunkBytes) throws IOException {
    InputStream in =
        new ByteArrayInputStream(json.getBytes(UTF_8)) {
          @Override
          public int read(byte[] buffer, int offset, int length) {
            return super.read(buffer, offset, Math.min(length, chunkBytes));
          }
        };
    JsonInput input =
        new JsonInput(in, new JsonDocuments(new Destination("t", null, false), null, null, false));
    List<String> values = new ArrayList<>();
    while (input.advance()) {
      values.add(input.line() + ":" + new String(input.record().value(), UTF_8));
    }
    return values;
  }
}
