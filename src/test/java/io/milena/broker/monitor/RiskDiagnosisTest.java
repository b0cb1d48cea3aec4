package io.milena.broker.monitor;

import static io.milena.metadata.MetadataFixture.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.BalanceRecord;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeMode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

class RiskDiagnosisTest {

  private static final long NOW_MS = 1_800_000_000_000L;
  private static final NodeReport.Disk DISK = new NodeReport.Disk("/data", false, 1_000, 500);
  private static final Map<String, String> SAFE =
      Map.of(
          "default.replication.factor", "3", "min.insync.replicas", "2", TierConfigs.URL, "file:b");
  private static final ClusterEnvironment.Node HEALTHY =
      new ClusterEnvironment.Node(0, 65_536, List.of(), Map.of("TLS", inDays(31)), DISK, "", false);

  private MetadataFixture cluster = MetadataFixture.withNodes(3, SAFE);
  private Set<Integer> voters = Set.of(0, 1, 2);
  private ClusterEnvironment.Node last = HEALTHY;
  private final List<MetadataRecord> later = new ArrayList<>();

  private static long inDays(int days) {
    return NOW_MS + TimeUnit.DAYS.toMillis(days);
  }

  private ClusterSnapshot snapshot() {
    return new ClusterSnapshot(NOW_MS, cluster.image(), Map.of(), null);
  }

  private List<String> findings() {
    var environment =
        new ClusterEnvironment(Map.of(0, HEALTHY, 1, HEALTHY, 2, last), Set.of(), voters);
    return Stream.concat(
            RiskDiagnosis.ofMetadata(
                MetadataReplay.apply(cluster.image(), 1_000, later).image(), Map.of())
                .stream(),
            RiskDiagnosis.ofEnvironment(snapshot(), environment).stream())
        .peek(each -> assertThat(each.remedy()).isNotEmpty())
        .peek(RiskDiagnosisTest::assertRanksBelowAFailure)
        .map(each -> each.title() + " " + each.names())
        .toList();
  }

  private static void assertRanksBelowAFailure(Finding risk) {
    Finding failure =
        new Finding(risk.severity(), Finding.Subject.QUERY, List.of(), "Zero", "", "", null);
    assertThat(Finding.ORDER.compare(risk, failure)).as(risk.title()).isPositive();
  }

  private void create(String name, String setting, String value) {
    cluster.create(new NewTopic(name, 1, 3, Map.of(), Map.of(setting, value), false));
  }

  @Test
  void topicsAreGroupedByWhatAFailureWouldBreak() {
    cluster.create(topic("safe", 3, -1));
    assertThat(findings()).isEmpty();

    cluster.create(topic("a", 2, 1));
    cluster.create(topic("b", 1, 1));
    cluster.create(topic("two", 1, 2));
    create("strict", "min.insync.replicas", "3");
    create("lax", "min.insync.replicas", "1");
    create("unclean", "unclean.leader.election.enable", "true");

    assertThat(findings())
        .containsExactly(
            "2 topics have only one replica [a, b]",
            "2 topics have no spare replica [strict, two]",
            "1 topic has a minimum ISR size of 1 [lax]",
            "1 topic has unclean elections enabled [unclean]");
  }

  @Test
  void racksAreReportedIfOneHoldsAllReplicasOrTooManyVoters() {
    for (int node = 0; node < 5; node++) {
      cluster.start(node, Optional.of(node < 3 ? "a" : "rack" + node));
    }
    cluster.create(topic("together", Map.of(0, List.of(0, 1, 2))));
    cluster.create(topic("spread", Map.of(0, List.of(0, 3, 4))));
    voters = Set.of(0, 1, 3);

    assertThat(findings())
        .containsExactly(
            "1 topic has all replicas in one rack [together]",
            "The metadata quorum does not tolerate the failure of a rack [0, 1, 3]");

    voters = Set.of(0, 3, 4);
    assertThat(findings()).hasSize(1);
  }

  @Test
  void settingsThatWereLeftBehindAreReported() {
    create("slow", "follower.replication.throttled.replicas", "*");
    assertThat(findings()).as("a throttle without a rate has no effect").isEmpty();

    later.add(
        new MetadataRecord.ConfigsChanged(
            new ConfigResource(ConfigResource.Type.BROKER, "1"),
            Map.of(
                "follower.replication.throttled.rate", Optional.of("1"),
                "log.retention.ms", Optional.of("60000"))));
    later.add(
        new MetadataRecord.BalanceChanged(new BalanceRecord.ModeChanged(2, NodeMode.MAINTENANCE)));

    assertThat(findings())
        .containsExactly(
            "1 topic has a replication throttle without a reassignment [slow]",
            "The nodes have different defaults for retention.ms [0, 1, 2]",
            "Node 2 is in maintenance [2]");
  }

  @Test
  void aQuorumNeedsASpareVoterThatRuns() {
    voters = Set.of(0);
    assertThat(findings()).containsExactly("The metadata quorum tolerates no failure [0]");

    voters = Set.of(0, 1, 2);
    cluster.fence(2);
    assertThat(findings()).containsExactly("The metadata quorum tolerates no failure [0, 1, 2]");
  }

  @Test
  void unsafeDefaultsAndAMissingBackupAreReported() {
    cluster = MetadataFixture.withNodes(3);

    assertThat(findings())
        .containsExactly(
            "The defaults for new topics do not tolerate a failure []",
            "No backup is configured []");
  }

  @Test
  void aNodeWithoutTheBucketIsReportedBeforeARestorePointIsMissed() {
    Map<String, String> withoutBucket = new HashMap<>(SAFE);
    withoutBucket.remove(TierConfigs.URL);
    cluster.withNodeConfig(withoutBucket).start(3, Optional.empty());

    assertThat(findings()).containsExactly("The nodes do not share one bucket []");
  }

  @Test
  void onlyTheNodeWithABadEnvironmentIsReported() {
    last =
        new ClusterEnvironment.Node(
            6_000,
            4_096,
            List.of("0.0.0.0:9092"),
            Map.of("TLS", inDays(29), "other", inDays(400)),
            new NodeReport.Disk("/data", false, 1_000, 99),
            "ca.key is missing",
            true);

    assertThat(findings())
        .containsExactly(
            "Node 2 accepts clients without authentication [2]",
            "Node 2 has a low limit of open files [2]",
            "The clock of node 2 differs from the others [2]",
            "A certificate of node 2 expires soon [2]",
            "Node 2 would not restart as it runs now [2]",
            "The data directory of node 2 contains keys [2]",
            "Node 2 is running out of disk space [2]");
  }

  @Test
  void aSingleNodeThatOtherMachinesUseIsNoDevelopmentNode() {
    cluster = MetadataFixture.withNodes(1);
    voters = Set.of(0);

    assertThat(findings()).contains("The metadata quorum tolerates no failure [0]");
  }

  @Test
  void anonymousTitlesHaveNoNamesPathsOrAddresses() {
    cluster.create(topic("orders", 1, 3));
    var finding =
        new Finding(
            Finding.Severity.WARNING,
            Finding.Subject.GROUP,
            List.of("secret plan"),
            "Group secret plan of node 2 is stalled in orders-0, orders: /var/data 10.0.0.7 host1",
            "",
            "",
            null);

    assertThat(FindingsReport.of(snapshot(), List.of(finding), 0).findings())
        .extracting(FindingsReport.Entry::anonymousTitle)
        .containsExactly("Group * * of node 2 is stalled in * * * * *");
  }
}
