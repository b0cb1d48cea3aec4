package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UpdateBufferTest {

  /**
   * A change is a key and a value, a retraction begins with "-", and "|" ends a period. A change
   * that ends with "!" has a later cause.
   */
  @ParameterizedTest
  @CsvSource({
    "RETRACTION, a1 -a1 a2 -a2 b1, a1 a2 -a2 b1",
    "RETRACTION, -a1 | a2 -a2 | |, | a2 | -a2 |",
    "REPLACEMENTS, a0 b0 -a0 a_ -b0 b_ -a_ a1 -b_ b1 |, a0 b0 a1 b1 |",
    "RETRACTION, a1 -a1 a2!, a1 -a1 a2!",
    "REPLACEMENTS, -a0 a1 -a1! a2! |, a1 a2! |",
    "ALL, -a1 a2! |, a2! |",
    "ALL, a1 b1 -a1 a2 | -b1 | |, b1 a2 | | -b1 |"
  })
  void emitsTheChangesThatItsPolicyKeeps(
      UpdateBuffer.Policy policy, String input, String expected) {
    List<String> output = new ArrayList<>();
    UpdateBuffer<String> buffer = new UpdateBuffer<>(policy, row -> row, output::add);
    for (String change : input.split(" ")) {
      if (change.equals("|")) {
        buffer.onPeriodEnd();
        output.add(change);
      } else {
        buffer.add(
            change.replace("-", "").charAt(0),
            change,
            change.endsWith("!") ? 1 : 0,
            change.startsWith("-"));
      }
    }

    assertThat(String.join(" ", output)).isEqualTo(expected);
  }

  @Test
  void aFullCacheEmitsItsOldestChange() {
    List<Integer> output = new ArrayList<>();
    UpdateBuffer<Integer> buffer =
        new UpdateBuffer<>(UpdateBuffer.Policy.ALL, row -> row, output::add);
    IntStream.rangeClosed(0, 10_000).forEach(key -> buffer.add(key, key, 0, false));

    assertThat(output).containsExactly(0);
  }
}
