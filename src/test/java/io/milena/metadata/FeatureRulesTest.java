package io.milena.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.FeatureUpdate;
import io.milena.metadata.command.MetadataCommand.UpdateFeatures;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataReply.ItemResult;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** KIP-584. */
class FeatureRulesTest {

  private static final String ELR = ClusterFeatures.ELIGIBLE_LEADER_REPLICAS;

  private static FeatureUpdate upgrade(String name, int level) {
    return new FeatureUpdate(name, (short) level, false);
  }

  private static FeatureUpdate downgrade(String name, int level) {
    return new FeatureUpdate(name, (short) level, true);
  }

  private static List<ItemResult<String>> update(MetadataFixture group, FeatureUpdate... updates) {
    return group.submit(new UpdateFeatures(List.of(updates), false)).results();
  }

  private static int levelOfElr(MetadataFixture group) {
    return ClusterFeatures.level(group.image(), ClusterFeatures.find(ELR));
  }

  @Test
  void levelsChangeOnlyInRequestedDirection() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    assertThat(levelOfElr(group)).isEqualTo(1);
    assertThat(update(group, upgrade(ELR, 1)).getFirst().error()).isEqualTo(Errors.NONE);
    assertThat(group.lastRecords()).isEmpty();
    ItemResult<String> meantAsUpgrade = update(group, upgrade(ELR, 0)).getFirst();
    assertThat(meantAsUpgrade.error()).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(meantAsUpgrade.message()).contains("downgrade");
    assertThat(update(group, downgrade(ELR, 0)).getFirst().error()).isEqualTo(Errors.NONE);
    assertThat(levelOfElr(group)).isZero();
    assertThat(update(group, downgrade(ELR, 1)).getFirst().error())
        .isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(update(group, upgrade(ELR, 1)).getFirst().error()).isEqualTo(Errors.NONE);
    assertThat(levelOfElr(group)).isEqualTo(1);
  }

  @Test
  void rejectsUnknownFeaturesAndLevelsWithoutChanges() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    List<ItemResult<String>> results =
        update(
            group,
            downgrade(ELR, 0),
            upgrade("unknown.version", 20),
            upgrade(ClusterFeatures.DYNAMIC_QUORUM, 2));
    assertThat(results)
        .extracting(ItemResult::error)
        .containsExactly(Errors.NONE, Errors.INVALID_UPDATE_VERSION, Errors.INVALID_UPDATE_VERSION);
    assertThat(results.get(1).message()).contains("does not support");
    assertThat(results.get(2).message()).contains("0-1");
    assertThat(update(group, downgrade(ClusterFeatures.DYNAMIC_QUORUM, 0)).getFirst().message())
        .contains("cannot be downgraded");
    assertThat(group.lastRecords()).isEmpty();
  }

  /**
   * During a rolling upgrade, a new feature level becomes available only after the last node is
   * upgraded.
   */
  @Test
  void levelIsRaisedOnceEveryNodeSupportsIt() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    assertThat(group.submit(ofRelease(1, 0)).error()).isEqualTo(Errors.UNSUPPORTED_VERSION);
    assertThat(group.submit(ofRelease(1, 0)).message())
        .contains(ELR + " 1 (the node supports 0-0)");
    update(group, downgrade(ELR, 0));
    assertThat(group.submit(ofRelease(1, 0)).error()).isEqualTo(Errors.NONE);

    ItemResult<String> early = update(group, upgrade(ELR, 1)).getFirst();
    assertThat(early.error()).isEqualTo(Errors.INVALID_UPDATE_VERSION);
    assertThat(early.message()).contains("Node 1 does not support this version");

    assertThat(group.submit(ofRelease(1, 1)).error()).isEqualTo(Errors.NONE);
    assertThat(update(group, upgrade(ELR, 1)).getFirst().error()).isEqualTo(Errors.NONE);
  }

  @Test
  void formatLevelIsRaisedButNeverLowered() {
    int newest = MetadataRecordCodec.NEWEST;
    MetadataFixture group = MetadataFixture.withNodes(2).atFormatLevel(newest - 1);
    assertThat(MetadataRecordCodec.encodeImage(group.image())).startsWith(newest - 1);

    update(group, upgrade(ClusterFeatures.FORMATS, newest));
    assertThat(MetadataRecordCodec.encodeImage(group.image())).startsWith(newest);

    group.atFormatLevel(newest + 1);
    assertThat(update(group, downgrade(ClusterFeatures.FORMATS, newest)).getFirst().message())
        .contains("cannot be downgraded");
  }

  /**
   * Returns the registration of a node that supports the eligible replicas feature up to the given
   * level.
   */
  private static MetadataCommand.RegisterNode ofRelease(int nodeId, int levelOfElr) {
    MetadataCommand.RegisterNode newest =
        MetadataFixture.registration(nodeId, new Uuid(8, levelOfElr), Optional.empty());
    Map<String, ClusterFeatures.Levels> features = new HashMap<>(ClusterFeatures.ofThisRelease());
    features.put(ELR, new ClusterFeatures.Levels((short) 0, (short) levelOfElr));
    return new MetadataCommand.RegisterNode(
        nodeId,
        newest.incarnation(),
        newest.clusterId(),
        newest.endpoints(),
        newest.clusterAddress(),
        newest.rack(),
        newest.logDirs(),
        newest.recordsMayBeLost(),
        newest.fsyncByDefault(),
        features,
        0,
        Map.of(),
        null,
        false);
  }

  /** Such a node could not read the records that the other nodes write. */
  @Test
  void rejectsNodeOfAReleaseWithOlderFormats() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    MetadataCommand.RegisterNode newest = ofRelease(1, 1);
    MetadataReply.NodeRegistered rejected =
        group.submit(
            new MetadataCommand.RegisterNode(
                1,
                newest.incarnation(),
                newest.clusterId(),
                newest.endpoints(),
                newest.clusterAddress(),
                newest.rack(),
                newest.logDirs(),
                false,
                false,
                Map.of(ClusterFeatures.FORMATS, new ClusterFeatures.Levels((short) 5, (short) 9)),
                0,
                Map.of(),
                null,
                false));
    assertThat(rejected.error()).isEqualTo(Errors.UNSUPPORTED_VERSION);
    assertThat(rejected.message())
        .contains(
            "node 1",
            ClusterFeatures.FORMATS + " 11 (the node supports 5-9)",
            "the same release as the other nodes");
    assertThat(group.image().nodes()).doesNotContainKey(1);
  }

  @Test
  void validationChangesNothing() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    assertThat(
            group
                .submit(new UpdateFeatures(List.of(downgrade(ELR, 0)), true))
                .results()
                .getFirst()
                .error())
        .isEqualTo(Errors.NONE);
    assertThat(levelOfElr(group)).isEqualTo(1);
  }

  @Test
  void onlyLastInSyncReplicaRemainsEligibleWhenFeatureIsDisabled() {
    MetadataFixture group = MetadataFixture.withNodes(3, Map.of("min.insync.replicas", "2"));
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1, 2))));
    group.fence(2);
    group.fence(1);
    assertThat(group.setOf("t", 0).elr()).containsExactly(1);
    update(group, downgrade(ELR, 0));
    assertThat(group.setOf("t", 0).elr()).isEmpty();
    group.fence(0);
    assertThat(group.setOf("t", 0).elr()).containsExactly(0);
    group.unfence(1);
    assertThat(group.setOf("t", 0).leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
  }
}
