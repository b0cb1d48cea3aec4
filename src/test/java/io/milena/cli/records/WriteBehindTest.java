package io.milena.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WriteBehindTest {

  private final WriteBehind behind = new WriteBehind();
  private final List<Integer> written = new ArrayList<>();

  @Test
  void writesKeepTheirOrder() throws IOException {
    List<Integer> numbers = IntStream.range(0, 200).boxed().toList();
    for (Integer number : numbers) {
      behind.start(() -> written.add(number));
    }
    assertThat(behind.await()).isTrue();
    assertThat(written).isEqualTo(numbers);
    assertThat(behind.await()).isFalse();
  }

  @Test
  void nothingIsWrittenAfterAFailure() throws IOException {
    IOException full = new IOException("No space left on device");
    behind.start(() -> {
      throw full;
    });

    assertThatThrownBy(() -> behind.start(() -> written.add(1))).isSameAs(full);
    assertThatThrownBy(behind::await).isSameAs(full);
    assertThat(written).isEmpty();
  }
}
