package io.milena.broker.monitor;

import static io.milena.broker.monitor.Reports.orders;
import static io.milena.broker.monitor.Reports.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterSnapshotTest {

  @Test
  void ratesAreInitiallyUnknownAndThenCoverRecentSeconds() {
    ClusterSnapshot snapshot = snapshot(null, 0, orders(0, 500, 500));
    assertThat(snapshot.recordsIn(List.of(orders(0, 500, 500)))).isNull();
    NodeReport.Partition later = orders(0, 520, 520);
    snapshot = snapshot(snapshot, 2_000, later);
    assertThat(snapshot.recordsIn(List.of(later))).isEqualTo(10);
    assertThat(snapshot.bytes(List.copyOf(snapshot.uses()), true)).isEqualTo(1_000);
    assertThat(snapshot.bytes(List.copyOf(snapshot.uses()), false)).isZero();
    assertThat(snapshot.load(1)).isEqualTo(new Load(0.5, 10, 1_000, 0, 4));
    for (long atMs = 3_000; atMs <= 10_000; atMs += 1_000) {
      snapshot = snapshot(snapshot, atMs, later);
    }
    assertThat(snapshot.recordsIn(List.of(later))).isZero();
  }

  @Test
  void requestsStallReasonsOnlyForStalledOffsets() {
    ClusterSnapshot first = snapshot(null, 0, orders(0, 5, 5));
    assertThat(snapshot(first, 1_000, orders(0, 5, 5)).suspectsStalls()).isFalse();
    assertThat(snapshot(first, 1_000, orders(0, 7, 9)).suspectsStalls()).isFalse();
    assertThat(snapshot(first, 1_000, orders(0, 5, 9)).suspectsStalls()).isTrue();
  }
}
