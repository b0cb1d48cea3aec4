package io.milena.monitor;

import static io.milena.broker.monitor.Reports.group;
import static io.milena.broker.monitor.Reports.orders;
import static io.milena.broker.monitor.Reports.report;
import static io.milena.broker.monitor.Reports.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.monitor.ClusterSnapshot;
import io.milena.broker.monitor.Load;
import io.milena.broker.monitor.NodeReport;
import io.milena.broker.monitor.Reports;
import io.milena.broker.monitor.Sample;
import io.milena.broker.monitor.Traffic;
import io.milena.common.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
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

  @Test
  void reportRoundTrips() {
    NodeReport sent = report(77, orders(1, 2, 3), group(GroupState.PREPARING_REBALANCE, 2, 10, 11));
    assertRoundTrips(sent, 0);
    assertRoundTrips(sent, 1);
  }

  /** A TopicPartition caches its hash code in a field, so its fields must not be compared. */
  private static void assertRoundTrips(NodeReport report, int version) {
    assertThat(roundTrip(report, version))
        .usingRecursiveComparison()
        .withEqualsForType(TopicPartition::equals, TopicPartition.class)
        .isEqualTo(report);
  }

  private static NodeReport roundTrip(NodeReport report, int version) {
    return NodeReportCodec.decode(NodeReportCodec.encode(report, (short) version), (short) version);
  }

  @Test
  void reportCarriesEpochsRevocationsAndShareTopics() {
    var member =
        new GroupStatus.MemberStatus("m", "c", "/h", true, new byte[0], 6, List.of(Reports.ORDERS));
    GroupStatus group =
        new GroupStatus(
            "g",
            GroupType.CONSUMER,
            8,
            7,
            "consumer",
            GroupState.ASSIGNING,
            5,
            List.of(member),
            List.of(),
            Map.of(),
            Set.of(new Uuid(1, 2)));
    NodeReport sent = report(77, orders(1, 2, 3), group);
    assertRoundTrips(sent, 1);
    assertThat(roundTrip(sent, 0).groups().getFirst().shareTopics()).isEmpty();
  }

  @Test
  void clientsBeyondLimitCountOnlyInTotals() {
    Traffic traffic = new Traffic(Clock.system());
    for (int client = 0; client <= Traffic.USES_MAX; client++) {
      traffic.written("orders", "client-" + client, "ana", Reports.WRITER.host(), 1, 10);
    }
    assertThat(traffic.uses()).hasSize(Traffic.USES_MAX);
    assertThat(traffic.sample(0, 0).recordsIn()).isEqualTo(Traffic.USES_MAX + 1);
  }
}
