package io.milena.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LoadInfoTest {

  private static final LoadInfo LOAD =
      new LoadInfo(
          Map.of(1, 1_000_000L, 40, 0L), List.of(new LoadInfo.PlacedSet(7, 12, 1, 40, -1, 3L)));

  @Test
  void responseRoundTrips() throws Exception {
    assertThat(LoadInfo.decode(ByteBuffer.wrap(LOAD.encode()))).isEqualTo(LOAD);
  }

  @Test
  void rejectsTruncatedResponse() {
    byte[] bytes = LOAD.encode();
    for (int length = 0; length < bytes.length; length++) {
      ByteBuffer truncated = ByteBuffer.wrap(Arrays.copyOf(bytes, length));
      assertThatThrownBy(() -> LoadInfo.decode(truncated)).isInstanceOf(IOException.class);
    }
  }

  @Test
  void combinesSetLoadReportedByOldAndNewLeader() {
    ClusterLoad load = new ClusterLoad();
    load.update(List.of(Map.of(1, 30L, 2, 5L), Map.of(1, 70L)));
    assertThat(load.bySet()).isEqualTo(Map.of(1, 100L, 2, 5L));
  }
}
