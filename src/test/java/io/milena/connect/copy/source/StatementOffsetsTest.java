package io.milena.connect.copy.source;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatementOffsetsTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0-1-48                | 0-1-49  | 0-1-49
          10-1-48,0-2-48,1-1-48 | 0-1-49  | 10-1-48,0-1-49,1-1-48
          0-1-49                | 0-1-49  | 0-1-49
          0-1-148               | 0-1-49  | 0-1-148
          0-1-48                | ''      | 0-1-48
          U:1-48                | U:49    | U:1-49
          U:1-5:8-48,V:1-48     | U:49    | U:1-5:8-49,V:1-48
          U:1-49                | U:49    | U:1-49
          U:1-48                | U:a:49  | U:1-48
          """)
  void onlyTheNextGtidIsAdded(String set, String gtid, String expected) {
    assertThat(StatementOffsets.plus(withUuids(set), withUuids(gtid)))
        .isEqualTo(withUuids(expected));
  }

  private static String withUuids(String text) {
    return text.replace("U", "3e11fa47-71ca-11e1-9e33-c80aa9429562")
        .replace("V", "4e11fa47-71ca-11e1-9e33-c80aa9429562");
  }
}
