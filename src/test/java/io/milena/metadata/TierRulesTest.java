package io.milena.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.tier.ObjectId;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TierRulesTest {
  private static final Map<String, String> WITH_BUCKET = Map.of(TierConfigs.URL, "file:/bucket");
  private static final TierPointer FIRST = uploaded(100, 1);

  private final MetadataFixture cluster = MetadataFixture.withNodes(2, WITH_BUCKET);
  private final Uuid id =
      cluster
          .create(
              new MetadataCommand.NewTopic(
                  "t", 1, 2, Map.of(), Map.of("remote.storage.enable", "true"), false))
          .topicId()
          .orElseThrow();

  private static TierPointer uploaded(long endOffset, long serial) {
    return TierPointer.NONE
        .withTiered(true)
        .endingAt(endOffset, 0, object(serial))
        .withSize(endOffset, 0);
  }

  private static ObjectId object(long digest) {
    return new ObjectId(-1, 0, -2, 3, 4, 5, 6, 7, 8, digest);
  }

  private Errors submit(TierCommand command) {
    return cluster.submit(new MetadataCommand.ChangeTier(command)).error();
  }

  private Errors commit(TierPointer before, TierPointer after) {
    return submit(new TierCommand.Commit(id, 0, 0, 0, before, after));
  }

  private TierPointer pointer() {
    return cluster.image().tier().pointer(id, 0);
  }

  private MetadataReply.ItemResult<ConfigResource> alter(String settings) {
    return alter(MetadataReplay.topicResource("t"), settings);
  }

  private MetadataReply.ItemResult<ConfigResource> alter(ConfigResource resource, String settings) {
    List<MetadataCommand.ConfigChange> changes =
        Stream.of(settings.split(" "))
            .map(each -> each.split("="))
            .map(each ->
                new MetadataCommand.ConfigChange(
                    each[0], MetadataCommand.ConfigChange.Operation.SET, Optional.of(each[1])))
            .toList();
    return cluster
        .submit(
            new MetadataCommand.AlterConfigs(
                List.of(new MetadataCommand.ConfigChanges(resource, changes, false)), false))
        .results()
        .getFirst();
  }

  @Test
  void commitMustContinueTheCurrentPointerInTheCurrentEpoch() {
    assertThat(commit(TierPointer.NONE, FIRST)).isEqualTo(Errors.NONE);
    assertThat(commit(TierPointer.NONE, uploaded(150, 2))).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(commit(FIRST, uploaded(50, 2))).isEqualTo(Errors.INVALID_REQUEST);
    cluster.fence(cluster.setOf("t", 0).leader());
    assertThat(commit(FIRST, uploaded(150, 2))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(pointer()).isEqualTo(FIRST);
  }

  @Test
  void uploadThatASweepMayHaveDeletedIsRejected() {
    submit(new TierCommand.BeginSweep(0, 1, 0));
    assertThat(commit(TierPointer.NONE, FIRST)).isEqualTo(Errors.NONE);
    assertThat(addPoint(1, -1)).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    submit(new TierCommand.BeginSweep(1, 2, 0));
    assertThat(commit(FIRST, uploaded(150, 2))).isEqualTo(Errors.INVALID_UPDATE_VERSION);
  }

  @Test
  void recordsDeletedDuringAnUploadStayDeleted() {
    commit(TierPointer.NONE, FIRST);
    submit(new TierCommand.DeleteRecords(id, 0, 0, 40));
    commit(FIRST, uploaded(150, 2));
    assertThat(pointer()).isEqualTo(uploaded(150, 2).startingAt(40));
  }

  @ParameterizedTest
  @CsvSource({
    "cleanup.policy=compact, must stay on the nodes",
    "retention.ms=5 local.retention.ms=6, must not exceed retention.ms",
    "retention.bytes=5 local.retention.bytes=-1, must not exceed retention.bytes",
    "remote.storage.enable=false, remote.log.delete.on.disable=true",
    "local.retention.ms=5 remote.log.copy.disable=true, must be -2"
  })
  void contradictorySettingsAreRejectedAsInKafka(String settings, String message) {
    assertThat(alter(settings))
        .satisfies(result -> {
          assertThat(result.error()).isEqualTo(Errors.INVALID_CONFIG);
          assertThat(result.message()).contains(message);
        });
  }

  @Test
  void disablingDropsThePointerAndRejectsAnUploadInProgress() {
    commit(TierPointer.NONE, FIRST);
    alter("remote.storage.enable=false remote.log.delete.on.disable=true");
    assertThat(commit(TierPointer.NONE, FIRST)).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(pointer()).isEqualTo(TierPointer.NONE);
    cluster.withNodeConfig(Map.of()).start(5, Optional.empty());
    assertThat(alter("remote.storage.enable=true").message()).contains("nodes [5] have no bucket");
  }

  @Test
  void restorePointThatOverlapsAnotherIsRejected() {
    assertThat(addPoint(10, -1)).isEqualTo(Errors.NONE);
    assertThat(addPoint(20, -1)).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(addPoint(5, 10)).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(addPoint(20, 10)).isEqualTo(Errors.NONE);
  }

  private Errors addPoint(long timeMs, long previousMs) {
    return submit(
        new TierCommand.AddPoint(new TierState.Point(timeMs, object(timeMs)), previousMs));
  }

  @Test
  void restorePointsAreThinnedOutAndCoverTheGracePeriod() {
    for (int time = 1; time <= TierRules.POINTS_MAX + 10; time++) {
      addPoint(10L * time, cluster.image().tier().state().lastPointMs());
    }
    assertThat(cluster.image().tier().state().points())
        .hasSize(TierRules.POINTS_MAX)
        .first()
        .extracting(TierState.Point::timeMs)
        .isEqualTo(10L);
    submit(new TierCommand.BeginSweep(0, 9_000, 5_085));
    assertThat(cluster.image().tier().state().points())
        .extracting(TierState.Point::timeMs)
        .containsExactly(5_080L, 5_090L, 5_100L);
    commit(
        TierPointer.NONE,
        FIRST
            .withSeed(new TierPointer.Seed(100, 120, object(-4)))
            .withVerified(7)
            .withInherited(8)
            .withDamaged(OffsetSet.of(9, 11)));
    assertThat(
            MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(cluster.image()))
                .tier())
        .isEqualTo(cluster.image().tier());
  }

  @Test
  void onlyANewClusterIsRestoredAndItsClientsCannotCreateTopicsMeanwhile() {
    TierCommand begin =
        new TierCommand.BeginRestore(
            new TierState.Restore("url", object(1), 1, false, null, List.of(), 0), 5_000);
    assertThat(submit(begin)).isEqualTo(Errors.INVALID_REQUEST);
    MetadataFixture fresh = MetadataFixture.withNodes(1, WITH_BUCKET);
    fresh.submit(new MetadataCommand.ChangeTier(begin));
    assertThat(fresh.image().next().producerId()).isEqualTo(5_000);
    assertThat(fresh.create(MetadataFixture.topic("__consumer_offsets", 1, 1)).error())
        .isEqualTo(Errors.LEADER_NOT_AVAILABLE);
  }

  @Test
  void damageReportedDuringAnUploadKeepsTheLocalRecords() {
    commit(TierPointer.NONE, FIRST);
    submit(new TierCommand.ReportDamage(id, 0, OffsetSet.of(20, 30)));
    commit(FIRST, uploaded(150, 2).withVerified(150));

    assertThat(pointer().deletableOffset(0)).isEqualTo(20);
    assertThat(pointer().deletableOffset(25)).isEqualTo(25);
    assertThat(pointer().deletableOffset(30)).isEqualTo(150);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "1"})
  void tieredTopicCannotInheritCompaction(String node) {
    ConfigResource nodes = new ConfigResource(ConfigResource.Type.BROKER, node);
    assertThat(alter(nodes, "log.cleanup.policy=compact").message()).contains("Topic t ");

    alter("cleanup.policy=delete");
    assertThat(alter(nodes, "log.cleanup.policy=compact").error()).isEqualTo(Errors.NONE);
  }
}
