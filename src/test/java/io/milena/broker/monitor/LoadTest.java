package io.milena.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LoadTest {
  @Test
  void historiesWithDifferentSampleTimesAddUpWithoutGaps() {
    List<List<Sample>> histories =
        Stream.of(
                LongStream.of(9_999, 20_001, 29_999, 40_001),
                LongStream.of(5_000, 15_000, 25_000, 35_000))
            .map(times -> times.mapToObj(atMs -> new Sample(atMs, 0, atMs, 0, 0, 1)).toList())
            .toList();
    Load both = new Load(0, 2_000, 0, 0, 2);
    assertThat(Load.overTime(histories))
        .isEqualTo(Map.of(10_000L, both, 20_000L, both, 30_000L, both));
  }
}
