package io.milena.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterLoadTest {

  @Test
  void combinesSetLoadReportedByOldAndNewLeader() {
    ClusterLoad load = new ClusterLoad();
    load.update(List.of(Map.of(1, 30L, 2, 5L), Map.of(1, 70L)));
    assertThat(load.bySet()).isEqualTo(Map.of(1, 100L, 2, 5L));
  }
}
