package io.milena.storage.batch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class LogConfigTest {

  @Test
  void internalSegmentBytesOverridesSegmentBytes() {
    var both = Map.of("segment.bytes", "2000000", "internal.segment.bytes", "900");

    assertThat(LogConfig.of(both).segmentBytes()).isEqualTo(900);
    assertThat(LogConfig.of(Map.of("segment.bytes", "2000000")).segmentBytes()).isEqualTo(2000000);
  }
}
