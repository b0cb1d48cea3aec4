package io.milena.broker.monitor;

import static io.milena.broker.monitor.Reports.group;
import static io.milena.broker.monitor.Reports.orders;
import static io.milena.broker.monitor.Reports.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.metadata.MetadataFixture;
import io.milena.metadata.image.LinkRecord;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.Mirror;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GroupDiagnosisTest {

  private StalledGroupTracker stalledGroups = StalledGroupTracker.NONE;
  private NodeReport.Partition led = orders(0, 1_214, 1_214);
  private long oldestMs = 0;
  private Map<String, String> settings = Map.of();
  private MetadataImage image = MetadataImage.EMPTY;

  private String at(long atMs, GroupStatus group) {
    var snapshot =
        new ClusterSnapshot(atMs, image, Map.of(1, Reports.report(atMs, led, group)), null);
    stalledGroups = stalledGroups.next(snapshot);
    return new GroupDiagnosis(
            snapshot,
            stalledGroups,
            positions ->
                positions.stream()
                    .collect(Collectors.toMap(position -> position, _ -> new Backlog(1, oldestMs))),
            (_, name) -> settings.get(name))
        .of(group, _ -> true)
        .map(found ->
            found.severity()
                + " "
                + found.title()
                + " since "
                + found.sinceMs()
                + ": "
                + found.cause()
                + (found.title().contains("missed") ? found.remedy() : ""))
        .orElse("");
  }

  @Test
  void slowRebalanceReportsAwaitedMembers() {
    GroupStatus group = group(GroupState.PREPARING_REBALANCE, 1, 10, 0);
    assertThat(at(9_999, group)).isEmpty();
    assertThat(at(10_000, group))
        .isEqualTo(
            "CRITICAL Group billing is stuck in a rebalance since 0: The rebalance began because"
                + " billing-2 left, and is waiting for billing-1 at 10.0.0.7 to rejoin.");
  }

  @Test
  void streamsGroupThatWaitsForTopicsIsReported() {
    GroupStatus group = group(GroupState.NOT_READY, 1, 10, 0);
    assertThat(at(9_999, group)).isEmpty();
    assertThat(at(10_000, group)).startsWith("CRITICAL Group billing is waiting for its topics");
  }

  @Test
  void frequentRebalancesAreReportedTemporarily() {
    assertThat(at(1_000, group(GroupState.STABLE, 4, 1_214, 0))).isEmpty();
    assertThat(at(1_000, group(GroupState.STABLE, 5, 1_214, 0)))
        .contains("rebalancing repeatedly", "billing-2 left");
    assertThat(at(300_001, group(GroupState.STABLE, 5, 1_214, 0))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "connector-consumer-search-0 at 10.0.0.7 left (the consumer is being closed), false",
    "connector-consumer-search-0 at 10.0.0.7 left (consumer poll timeout has expired.), true",
    "billing-1 at 10.0.0.7 left (the consumer is being closed), true"
  })
  void theRestartsOfARetryingSinkAreLeftToItsPipeline(String cause, boolean isReported) {
    GroupStatus stable = group(GroupState.STABLE, 0, 1_214, 0);
    List<GroupStatus.Cause> causes = Collections.nCopies(5, new GroupStatus.Cause(0, cause));
    var group =
        new GroupStatus(
            "g", "consumer", GroupState.STABLE, 0, stable.members(), causes, stable.offsets());
    assertThat(at(1_000, group).contains("is rebalancing repeatedly")).isEqualTo(isReported);
  }

  @Test
  void repeatedCommitsOfSameOffsetCountAsStalled() {
    assertThat(at(70_000, group(GroupState.STABLE, 1, 10, 70_000))).isEmpty();
    assertThat(at(130_000, group(GroupState.STABLE, 1, 10, 130_000)))
        .contains(
            "is stalled in orders-0 since 70000",
            "billing-1 at 10.0.0.7",
            "offset 10, and lags by 1,204 offsets");
    assertThat(at(131_000, group(GroupState.STABLE, 1, 11, 131_000))).isEmpty();
  }

  @Test
  void newRecordOrTransactionMarkerDoesNotCountAsStall() {
    oldestMs = 99_000;
    assertThat(at(100_000, group(GroupState.STABLE, 1, 10, 0))).isEmpty();
    oldestMs = Backlog.NONE;
    assertThat(at(100_000, group(GroupState.STABLE, 1, 10, 0))).isEmpty();
  }

  @Test
  void aGroupThatCommitsButReadsOldRecordsIsLagging() {
    ClusterSnapshot snapshot = snapshot(null, 0, led, group(GroupState.STABLE, 1, 12, 0));
    IntFunction<Optional<String>> causeAt =
        msPerRecord ->
            new GroupDiagnosis(
                    snapshot,
                    stalledGroups,
                    positions ->
                        positions.stream()
                            .collect(
                                Collectors.toMap(
                                    each -> each,
                                    each -> new Backlog(1, each.committed() * msPerRecord))),
                    (_, _) -> null)
                .of(snapshot.groups().findAny().orElseThrow(), _ -> true)
                .map(Finding::cause);

    assertThat(causeAt.apply(99)).isEmpty();
    assertThat(causeAt.apply(100))
        .contains("In orders-0, it has yet to read the records of 2 minutes.");
  }

  @ParameterizedTest
  @ValueSource(ints = {9, 10})
  void anOpenTransactionIsNotTheMembersFault(int beforeOrAfterTheLastMarker) {
    led = orders(0, 10, 20);
    assertThat(at(100_000, group(GroupState.STABLE, 1, beforeOrAfterTheLastMarker, 0)))
        .contains("transaction that began at offset 10")
        .doesNotContain("billing-1");
  }

  @Test
  void reportsRecordsDeletedBeforeBeingConsumed() {
    led = orders(15, 20, 20);
    assertThat(at(1_000, group(GroupState.STABLE, 1, 15, 0))).isEmpty();
    assertThat(at(1_000, group(GroupState.STABLE, 1, 14, 0)))
        .contains(
            "WARNING",
            "all records before offset 15 have been deleted",
            "topics restore orders --at");
    assertThat(at(1_000, group(GroupState.EMPTY, 1, 13, 0))).contains("WARNING", "has missed");
    assertThat(at(1_000, group(GroupState.EMPTY, 1, 14, 0))).as("a marker").contains("NOTE");
  }

  @Test
  void unreadRecordsAreReportedBeforeRetentionDeletesThem() {
    GroupStatus idle = group(GroupState.EMPTY, 1, 10, 0);
    String warning = "WARNING Group billing is about to lose unread records of orders-0";
    settings = Map.of("cleanup.policy", "delete", "retention.ms", "10000", "retention.bytes", "-1");
    assertThat(at(8_999, idle)).startsWith("NOTE");
    assertThat(at(9_000, idle)).startsWith(warning);
    assertThat(at(9_000, group(GroupState.STABLE, 1, 11, 9_000))).startsWith(warning);

    settings = Map.of("cleanup.policy", "delete", "retention.bytes", "130000");
    assertThat(at(9_000, idle)).startsWith(warning);
    assertThat(at(9_000, group(GroupState.EMPTY, 1, 100, 0))).startsWith("NOTE");

    settings = Map.of("cleanup.policy", "compact", "retention.ms", "1");
    assertThat(at(9_000, idle)).startsWith("NOTE");
  }

  @Test
  void theBuiltInRetentionThreatensOnlyAGroupThatHasBeenInactiveForAlmostAsLong() {
    long dayMs = 86_400_000;
    settings = Map.of("cleanup.policy", "delete");
    assertThat(at(30 * dayMs, group(GroupState.EMPTY, 1, 10, 24 * dayMs))).startsWith("NOTE");
    assertThat(at(31 * dayMs, group(GroupState.EMPTY, 1, 10, 24 * dayMs)))
        .contains("is about to lose unread records");
  }

  @Test
  void aCopiedGroupNeedsNoMembersUntilItsTopicIsPromoted() {
    GroupStatus copied = group(GroupState.EMPTY, 1, 10, 0);
    Mirror mirror = Mirror.starting("dr", Uuid.ONE_UUID, 0, 0);
    image = withMirror(mirror);
    assertThat(at(2_000, copied)).isEmpty();

    image = withMirror(mirror.promoted(0, List.of()));
    assertThat(at(2_000, copied)).contains("has no members");
  }

  private static MetadataImage withMirror(Mirror mirror) {
    MetadataFixture cluster = MetadataFixture.withNodes(1);
    cluster.create(MetadataFixture.topic("orders", 1, 1));
    return MetadataReplay.replay(
        cluster.image(),
        new MetadataRecord.LinkChanged(
            new LinkRecord.MirrorSet(cluster.image().topic("orders").id(), mirror)));
  }

  @Test
  void emptyGroupIsReportedUnlessItCommitsOrHasNoLag() {
    assertThat(at(2_000, group(GroupState.EMPTY, 1, 10, 0)))
        .contains("NOTE", "1,204 waiting records: billing-2 left.");
    assertThat(at(2_000, group(GroupState.EMPTY, 1, 10, 1_000))).isEmpty();
    assertThat(at(2_000, group(GroupState.EMPTY, 1, 1_214, 0))).isEmpty();
  }

  @Test
  void aPartitionWithoutACommitIsReportedUnlessItIsEmpty() {
    GroupStatus stable = group(GroupState.STABLE, 1, 0, 0);
    GroupStatus group =
        new GroupStatus(
            "billing",
            "consumer",
            GroupState.STABLE,
            0,
            stable.members(),
            List.of(),
            Map.of("other", Map.of()));
    assertThat(at(1_000, group))
        .contains("NOTE", "no committed offset in orders-0", "up to 1,214 records");
    assertThat(at(60_000, group)).contains("WARNING");
    led = orders(7, 7, 7);
    assertThat(at(60_000, group)).isEmpty();
  }

  @Test
  void lagIsUnknownWhileTheLeaderDoesNotReport() {
    GroupStatus group = group(GroupState.STABLE, 1, 10, 0);
    ClusterSnapshot idle =
        snapshot(null, 0, new NodeReport.Partition("other", 0, 0, 0, 0, 0, 0), group);
    assertThat(idle.lag(group, Reports.ORDERS, Map.of())).isNull();
  }

  @Test
  void aCommitThatIsNewerThanTheLeadersReportIsNotBeyondTheEnd() {
    GroupStatus group = group(GroupState.STABLE, 1, 5_000, 0);
    assertThat(at(1_000, group)).isEmpty();
    assertThat(
            new GroupDiagnosis(
                    snapshot(null, 1_000, led, group), stalledGroups, _ -> Map.of(), (_, _) -> null)
                .of(group, _ -> true)
                .map(Finding::title))
        .contains("Group billing has an offset beyond the end of orders-0");
  }
}
