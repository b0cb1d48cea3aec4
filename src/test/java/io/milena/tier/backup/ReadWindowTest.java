package io.milena.tier.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadWindowTest {

  @ParameterizedTest
  @ValueSource(
      longs = {Long.MIN_VALUE, -1, 0, ReadWindow.PERIOD_MS, 1_800_000_000_000L, Long.MAX_VALUE})
  void adjacentWindowsReadAnObjectOncePerPeriod(long digest) {
    long startMs = 1_800_000_000_000L;
    long lengthMs = ReadWindow.PERIOD_MS / 112;
    List<ReadWindow> windows =
        LongStream.range(0, 112)
            .mapToObj(i -> new ReadWindow(startMs + i * lengthMs, startMs + (i + 1) * lengthMs))
            .toList();

    assertThat(windows).filteredOn(window -> window.includes(digest)).hasSize(1);
  }
}
