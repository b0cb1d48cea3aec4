package io.milena.connect.copy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedEntriesTest {

  @ParameterizedTest
  @ValueSource(ints = {1, 2_000, 1 << 20})
  void entriesAreSortedStablyHoweverManyAreInMemory(int bytesMax) {
    List<SortedEntries.Entry> expected = new ArrayList<>();
    try (SortedEntries entries = new SortedEntries(bytesMax)) {
      for (int round = 0; round < 2; round++) {
        for (int i = 0; i < 500; i++) {
          expected.add(new SortedEntries.Entry("ключ" + i * 31 % 37, round + " " + i));
          entries.add(expected.getLast().key(), expected.getLast().value());
        }
        expected.sort(Comparator.comparing(SortedEntries.Entry::key));
        assertThat(entries).containsExactlyElementsOf(expected);
      }
    }
  }
}
