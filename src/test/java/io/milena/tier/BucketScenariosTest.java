package io.milena.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.command.TierCommand;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.tier.OffsetSet;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.image.tier.TierState;
import io.milena.replication.ReplicaRole;
import io.milena.storage.segment.SegmentRegion;
import io.milena.tier.backup.CompletePoints;
import io.milena.tier.backup.Inventory;
import io.milena.tier.backup.RestoreCheck;
import io.milena.tier.backup.RestorePlan;
import io.milena.tier.backup.Restores;
import io.milena.tier.format.Bucket;
import io.milena.tier.format.RestorePoint;
import io.milena.tier.format.StoredPoints;
import io.milena.tier.store.ArchivedObjectException;
import io.milena.tier.store.Content;
import io.milena.tier.store.MemoryStore;
import io.milena.tier.store.ObjectDamage;
import io.milena.tier.store.StoreUnavailableException;
import io.milena.tier.upload.UploadSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Scripts situations in virtual time, with the default intervals and sizes. */
@Tag("slow")
@Tag("ci")
class BucketScenariosTest {
  private static final String TIERED = "remote.storage.enable=true";
  private static final int HOUR = 12;
  private static final int SWEEP = 3 * HOUR + 2;

  private final MemoryStore store = new MemoryStore();
  private final Random random = new Random(1);
  private final VirtualCluster cluster = newCluster(false);

  private VirtualCluster newCluster(boolean isDrill) {
    return new VirtualCluster(
        store, new UploadSettings(300_000, 86_400_000, 300_000, true, isDrill), random);
  }

  /** Creates a topic whose offsets 0 to 19 and 20 to 24 are in two objects. */
  private VirtualReplica uploaded(String topic, String... settings) {
    VirtualReplica replica = cluster.create(topic, 1, settings);
    for (int count : List.of(20, 5)) {
      replica.produce(count);
      cluster.run(2);
    }
    return replica;
  }

  private String keyOf(VirtualReplica replica, long offset) {
    return store.keys().stream()
        .filter(key ->
            ObjectDamage.seriesOf(key) == replica.pointer().manifest().series()
                && ObjectDamage.offsetsOf(key).within(offset, offset + 1).hasAny())
        .findFirst()
        .orElseThrow();
  }

  private VirtualCluster restored() throws IOException {
    return newCluster(false).restore(cluster.plan(Long.MAX_VALUE));
  }

  @ParameterizedTest
  @EnumSource
  void damagedObjectIsUploadedAgainBeforeItsLocalCopyIsDeleted(ObjectDamage damage)
      throws IOException {
    VirtualReplica replica = uploaded("t", TIERED);
    damage.apply(store, keyOf(replica, 0), random);

    cluster.alter("t", "local.retention.ms", "1");
    cluster.run(2);

    assertThat(replica.log.logStartOffset()).isEqualTo(25);
    assertThat(replica.unreadable().spans()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void sweepRepairsABackupForEarlierRestorePointsToo(ObjectDamage damage) throws IOException {
    VirtualReplica replica = uploaded("t", "cleanup.policy=compact");
    RestorePlan earlier = cluster.plan(Long.MAX_VALUE);
    damage.apply(store, keyOf(replica, 20), random);

    cluster.run(SWEEP);

    assertThat(newCluster(false).restore(earlier).find(replica.partition()).log.logEndOffset())
        .isEqualTo(25);
  }

  @Test
  void lostManifestCostsOnlyTheRecordsBesideItUntilItIsPutBack() throws IOException {
    VirtualReplica replica = uploaded("t", TIERED, "local.retention.ms=1");
    String key = keyOf(replica, 20);
    byte[] bytes = ObjectDamage.read(store, key);
    store.delete(key);
    cluster.restart();

    replica.produce(5);
    cluster.run(2);
    assertThat(replica.pointer().endOffset()).isEqualTo(30);
    assertThat(replica.pointer().damaged())
        .isEqualTo(OffsetSet.of(20, 25))
        .isEqualTo(replica.unreadable());

    store.put(key, Content.of(bytes));
    cluster.run(SWEEP);
    assertThat(replica.pointer().damaged())
        .isEqualTo(OffsetSet.EMPTY)
        .isEqualTo(replica.unreadable());
  }

  private void loseObjectOf(VirtualReplica replica, long offset) throws IOException {
    String key = keyOf(replica, offset);
    store.delete(key);
    new TierCommand.ReportDamage(replica.topicId(), 0, ObjectDamage.offsetsOf(key))
        .submit(cluster.metadata)
        .join();
    cluster.run(2);
  }

  @ParameterizedTest
  @CsvSource({"LEADER, true", "FOLLOWER, true", "LEADER, false"})
  void cachedChunkReplacesALostOneIfItIsIntact(ReplicaRole role, boolean isIntact)
      throws IOException {
    VirtualReplica replica = uploaded("t", TIERED, "local.retention.ms=1");
    replica.unreadable(cluster.cache);
    replica.role = role;
    Path file = cluster.cacheDirectory.resolve("1.chunk");
    if (!isIntact) {
      Files.write(file, new byte[(int) Files.size(file)]);
    }

    loseObjectOf(replica, 0);

    assertThat(replica.pointer().damaged())
        .isEqualTo(OffsetSet.of(0, isIntact ? 0 : 20))
        .isEqualTo(replica.unreadable());
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "true, 20"})
  void followerUploadsLostRecordsUnlessItsLogHasDiverged(boolean hasDiverged, long lost)
      throws IOException {
    VirtualReplica replica = uploaded("t", TIERED);
    replica.role = ReplicaRole.FOLLOWER;
    if (hasDiverged) {
      replica.log.truncateFullyAndStartAt(0).run();
      for (long offset = 0; offset < 25; offset++) {
        replica
            .log
            .appendAsFollower(
                MemoryRecords.withRecords(
                    offset,
                    Compression.NONE,
                    99,
                    new SimpleRecord(cluster.time.wallClockMs(), new byte[1])),
                0)
            .run();
      }
    }

    loseObjectOf(replica, 0);

    replica.log.advanceLogStartOffset(25).run();
    assertThat(replica.pointer().damaged())
        .isEqualTo(OffsetSet.of(0, lost))
        .isEqualTo(replica.unreadable());
  }

  @Test
  void followerThatIsBehindUploadsItsPartOfALostObject() throws IOException {
    VirtualReplica replica = uploaded("t", TIERED);
    replica.role = ReplicaRole.FOLLOWER;
    replica.log.truncateTo(7).run();

    loseObjectOf(replica, 0);

    replica.log.truncateFullyAndStartAt(25).run();
    assertThat(replica.pointer().damaged())
        .isEqualTo(OffsetSet.of(7, 20))
        .isEqualTo(replica.unreadable());
  }

  @Test
  void followersThatFailToUploadDoNotBlockAnother() throws IOException {
    List<VirtualReplica> replicas =
        List.of(uploaded("a", TIERED), uploaded("b", TIERED), uploaded("c", TIERED));
    for (VirtualReplica replica : replicas) {
      replica.role = ReplicaRole.FOLLOWER;
      replica.log.truncateTo(20).run();
      if (replica != replicas.getLast()) {
        ((SegmentRegion) replica.log.view().read(0, 1, 20, true)).channel().close();
      }
      loseObjectOf(replica, 0);
    }

    assertThat(replicas)
        .map(each -> each.pointer().damaged().hasAny())
        .containsExactly(true, true, false);
  }

  @Test
  void offlinePartitionKeepsItsLastStateBeyondTheGracePeriodAndDelaysNoOther() throws IOException {
    VirtualReplica broken = uploaded("broken");
    VirtualReplica healthy = uploaded("healthy");
    broken.produce(5);
    healthy.produce(5);
    broken.isOnline = false;

    cluster.run(40 * HOUR);

    assertThat(cluster.leader.gaps())
        .singleElement()
        .asString()
        .contains("broken-0 lacks any offsets from 25 on");
    assertThat(restored().all())
        .allMatch(each -> !each.unreadable().hasAny())
        .extracting(each -> each.log.logEndOffset())
        .containsExactly(25L, 30L);
  }

  @Test
  void completePointAgesWhileAPartitionIsMissingFromThePointsAlsoAfterARestart() {
    assertThat(cluster.completePointAge().ms()).isZero();
    VirtualReplica replica = uploaded("t");
    assertThat(cluster.completePointAge().ms()).isLessThan(300_000);
    replica.isOnline = false;
    cluster.run(HOUR);
    cluster.restart();
    CompletePoints.Age age = cluster.completePointAge();
    assertThat(age.ms()).isBetween(3_600_000L, 3_900_000L);
    assertThat(age.cause()).contains("t-0 lacks");
    cluster.run(30 * HOUR);
    assertThat(cluster.completePointAge().ms()).isEqualTo(CompletePoints.NONE);
    replica.isOnline = true;
    cluster.run(2);
    assertThat(cluster.completePointAge().ms()).isLessThan(300_000);
  }

  /** The node that writes the points may have another secret than the one that reads them. */
  @Test
  void pointThatTheNodesSecretCannotOpenIsNotComplete() {
    uploaded("t");
    cluster.secret = "x".repeat(32);
    cluster.restart();

    CompletePoints.Age age = cluster.completePointAge();

    assertThat(age.ms()).isEqualTo(CompletePoints.NONE);
    assertThat(Remedies.of(age.cause(), "")).contains("the same `MILENA_TIER_SECRET`");
    assertThat(cluster.completePointProblem())
        .as("reported to the other nodes")
        .isEqualTo(age.cause());
  }

  @Test
  void excludedTopicsAreListedAndLeaveTheBackupComplete() {
    uploaded("frozen", TIERED, "remote.log.copy.disable=true");
    VirtualReplica excluded = uploaded("plain", "remote.log.copy.disable=true");
    uploaded("saved");

    assertThat(excluded.pointer().manifest()).isNull();
    assertThat(cluster.completePointAge().ms()).isBetween(0L, 600_000L);
    assertThat(TierMonitor.uncovered(cluster.image(), cluster.uploads).orElseThrow().names())
        .containsExactly("frozen", "plain");
  }

  /** The cluster has more objects than a sample, and is down for the whole period. */
  @Test
  void everyObjectIsReadWithinFourteenDays() throws IOException {
    int partitions = 300;
    cluster.create("t", partitions, "retention.ms=-1");
    cluster.all().forEach(replica -> replica.produce(1));
    cluster.run(SWEEP);
    for (VirtualReplica replica : cluster.all()) {
      ObjectDamage.FLIPPED_BIT.apply(store, keyOf(replica, 0), random);
    }

    cluster.skip(Duration.ofDays(14));
    cluster.restart();
    cluster.run(3);

    assertThat(cluster.leader.audits().damageTotal()).isEqualTo(partitions);
  }

  @ParameterizedTest
  @CsvSource({"true, -2, 0", "false, -2, 0", "true, 1, 20"})
  void lostObjectIsReportedWithinAnIntervalAndUploadedAgainIfPossible(
      boolean isDeleted, String localRetentionMs, long lost) throws IOException {
    VirtualReplica replica = uploaded("t", TIERED, "local.retention.ms=" + localRetentionMs);
    String key = keyOf(replica, 0);
    if (isDeleted) {
      store.delete(key);
    } else {
      store.put(key, Content.of(new byte[1]));
    }

    cluster.run(1);
    assertThat(cluster.failures.current().toString()).contains("objects in 1 partition(s)", "t-0");

    cluster.run(3);
    assertThat(replica.pointer().damaged()).isEqualTo(OffsetSet.of(0, lost));
    assertThat(cluster.leader.audits().damageTotal()).as("known damage is not new").isOne();
    assertThat(cluster.failures.current()).hasSize(1);
    cluster.run(12);
    assertThat(cluster.failures.current()).isEmpty();
  }

  @Test
  void topicsThatTheSettingsExcludeFromTheBackupAreReported() {
    var partial =
        new VirtualCluster(
            store, new UploadSettings(300_000, 86_400_000, 300_000, false, false), random);
    partial.create("compacted", 1, "cleanup.policy=compact");
    partial.create("tiered", 1, TIERED);
    assertThat(TierMonitor.uncovered(partial.image(), partial.uploads)).isEmpty();

    partial.create("plain", 1);
    assertThat(TierMonitor.uncovered(partial.image(), partial.uploads).orElseThrow().names())
        .containsExactly("plain");
  }

  @Test
  void throttledObjectFailsTheAuditAndProvesNoLoss() {
    VirtualReplica replica = uploaded("t", TIERED);
    store.unreadable.put(keyOf(replica, 0), new StoreUnavailableException("503 SlowDown", null));

    cluster.run(SWEEP);

    assertThat(cluster.leader.sweepProblem()).contains("503 SlowDown");
    assertThat(cluster.leader.audits().damageTotal()).isZero();
    assertThat(replica.pointer().damaged().hasAny()).isFalse();
  }

  @Test
  void missingDirectoryFailsTheAuditAndProvesNoLoss() throws IOException {
    VirtualReplica replica = uploaded("t", TIERED);
    for (String key : store.keys()) {
      store.delete(key);
    }

    var _ = cluster.leader.audits().request();
    cluster.completePointAge();

    assertThat(cluster.leader.audits().problem()).contains("does not exist");
    assertThat(replica.pointer().damaged().hasAny()).isFalse();
  }

  @Test
  void emptiedBucketIsNoticedLongBeforeTheNextSweep() throws IOException {
    uploaded("t", TIERED, "local.retention.ms=1");
    for (String key : store.keys()) {
      if (!key.endsWith("cluster-id")) {
        store.delete(key);
      }
    }
    for (int interval = 0; interval < 3; interval++) {
      cluster.run(1);
      cluster.completePointAge();
    }
    assertThat(cluster.completePointAge().ms()).isEqualTo(CompletePoints.NONE);
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "true, 20", "false, 0", "false, 20"})
  void unreadableObjectIsReportedAndStopsNoOtherDeletion(boolean isArchived, long offset) {
    VirtualReplica old = uploaded("old", TIERED, "local.retention.ms=1");
    String erased = keyOf(uploaded("erased"), 0);
    List<String> kept = List.of(keyOf(old, 0), keyOf(old, 20));
    String key = keyOf(old, offset);
    store.unreadable.put(
        key,
        isArchived
            ? new ArchivedObjectException(key)
            : new IOException("the store responded with 403 AccessDenied"));
    cluster.restart();
    cluster.delete("erased");
    cluster.run(40 * HOUR);
    assertThat(store.keys()).doesNotContain(erased).containsAll(kept);
    assertThat(old.pointer().damaged().hasAny()).isTrue();
    assertThat(cluster.completePointAge().ms()).isEqualTo(CompletePoints.NONE);
    store.unreadable.clear();
    cluster.run(SWEEP);
    assertThat(old.unreadable().spans()).isEmpty();
    assertThat(cluster.completePointAge().ms()).isLessThan(300_000);
  }

  @Test
  void archivedObjectIsUploadedAgainFromTheLocalLog() {
    VirtualReplica replica = uploaded("t");
    String key = keyOf(replica, 0);
    store.unreadable.put(key, new ArchivedObjectException(key));
    assertThat(losses(Long.MAX_VALUE, false)).containsExactly("records:t");
    cluster.run(SWEEP);
    assertThat(losses(Long.MAX_VALUE, false)).isEmpty();
  }

  @Test
  void lockedObjectsStopNoOtherDeletion() {
    VirtualReplica replica = uploaded("erased");
    List<String> keys = Stream.of(keyOf(replica, 0), keyOf(replica, 20)).sorted().toList();
    store.locked.add(keys.getFirst());
    store.keys().stream().filter(key -> key.contains("/points/")).forEach(store.locked::add);
    cluster.delete("erased");
    cluster.run(40 * HOUR);
    assertThat(store.keys()).contains(keys.getFirst()).doesNotContain(keys.getLast());
    assertThat(cluster.leader.sweepProblem()).contains("cannot be deleted");
  }

  private RestoreCheck check(long nowMs, boolean isWithoutRetention, String... accepted) {
    return new RestoreCheck(
        new Inventory(cluster.bucket(), false, _ -> {}),
        List.of(accepted),
        false,
        isWithoutRetention,
        nowMs);
  }

  private List<String> losses(long atMs, boolean isWithoutRetention) {
    try {
      return check(cluster.time.wallClockMs(), isWithoutRetention)
          .ofCluster(cluster.plan(atMs), Long.MAX_VALUE)
          .stream()
          .map(RestoreCheck.Loss::item)
          .toList();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private Optional<String> rejection(RestoreCheck check) throws IOException {
    RestorePlan plan = cluster.plan(Long.MAX_VALUE);
    return check.rejection(
        check.ofCluster(plan, Long.MAX_VALUE), plan.object(), null, VirtualCluster.SECRET);
  }

  @Test
  void slowCopyOfTheBucketIsRejectedWithItsNewestCompletePoint() throws IOException {
    VirtualReplica table = uploaded("table", "cleanup.policy=compact");
    VirtualReplica other = uploaded("other");
    long completeMs = cluster.image().tier().state().lastPointMs();
    Set<String> copied = store.keys();
    for (VirtualReplica replica : List.of(other, table, table)) {
      replica.produce(1);
      cluster.run(2);
    }
    for (String key : store.keys()) {
      if (!copied.contains(key) && key.contains("/objects/")) {
        store.delete(key);
      }
    }
    long nowMs = cluster.time.wallClockMs();
    assertThat(rejection(check(nowMs, false, "records:other")).orElseThrow())
        .contains("--accept 'records:table'", "--at " + Instant.ofEpochMilli(completeMs));
    assertThat(losses(completeMs, false)).isEmpty();
    assertThat(rejection(check(nowMs, false, "records:*"))).isEmpty();

    var request =
        new Restores.TopicRequest("other", Long.MAX_VALUE, "new", false, false, List.of());
    var restored =
        cluster.restores.restoreTopic(request, new Uuid(7, 7), CompletableFuture::completedStage);
    cluster.run(1);
    assertThatThrownBy(restored::join)
        .hasMessageContaining("--at " + Instant.ofEpochMilli(completeMs));
    assertThat(cluster.image().topic("new")).isNull();
  }

  @Test
  void recordsThatRetentionWouldDeleteAtOnceAreALoss() throws IOException {
    VirtualReplica replica = uploaded("t", "retention.ms=86400000", "segment.ms=3600000");
    uploaded("table", "cleanup.policy=compact", "retention.ms=1");
    cluster.run(10 * HOUR);
    replica.produce(1);
    cluster.run(2);
    long nowMs = cluster.time.wallClockMs();
    assertThat(rejection(check(nowMs, false))).isEmpty();
    long laterMs = nowMs + 20 * 3_600_000L;
    assertThat(rejection(check(laterMs, false)).orElseThrow())
        .contains("deletes offsets 0 to 24 of t-0", "--no-retention", "--accept 'retention:t'")
        .doesNotContain("--at");
    assertThat(rejection(check(laterMs, true))).isEmpty();
    assertThat(rejection(check(laterMs, false, "retention:t"))).isEmpty();
  }

  @Test
  void largeTopicServesFromTheBucketWithItsOriginalSettings() throws IOException {
    TopicPartition first = cluster.create("t", 130, "retention.ms=3600000").partition();
    cluster.all().forEach(replica -> replica.produce(1));
    cluster.run(2);

    VirtualCluster copy = restored();
    assertThat(copy.image().overrides(MetadataReplay.topicResource("t")))
        .containsOnlyKeys("retention.ms");
    assertThat(copy.alter("t", "remote.storage.enable", "false")).isEmpty();
    assertThat(copy.alter("t", "cleanup.policy", "compact")).contains("--back-up", "--download");
    copy.run(1);
    assertThat(copy.find(first).log.logStartOffset()).isEqualTo(1);
    assertThat(copy.find(first).unreadable().spans()).isEmpty();

    copy.find(first).produce(1);
    copy.run(2);
    var remedy =
        new Restores.TopicRequest(
            "t", Long.MAX_VALUE, "on-disk", false, true, List.of("retention:t"));
    copy.restores.restoreTopic(remedy, new Uuid(7, 7), CompletableFuture::completedStage);
    copy.run(1);
    assertThat(copy.alter("on-disk", "cleanup.policy", "compact")).isEmpty();
    VirtualReplica onDisk = copy.find(new TopicPartition("on-disk", 0));
    assertThat(onDisk.log.logEndOffset()).isEqualTo(2);
    assertThat(onDisk.unreadable().spans()).isEmpty();

    copy.run(HOUR + 2);
    assertThat(copy.alter("t", "cleanup.policy", "compact")).isEmpty();
  }

  @Test
  void drillCopiesNoRecordsAndSharedPrefixRequiresAChoice() throws IOException {
    VirtualReplica replica = uploaded("t", TIERED);
    RestorePlan plan = cluster.plan(Long.MAX_VALUE);
    VirtualCluster drill = newCluster(true).restore(plan);
    drill.run(2);

    TierPointer pointer = drill.find(replica.partition()).pointer();
    assertThat(pointer.manifest().namespace()).isEqualTo(drill.namespace());
    assertThat(pointer.inheritedBytes()).isEqualTo(replica.pointer().sizeBytes());
    assertThatThrownBy(() ->
            RestorePlan.select(
                cluster.bucket(), "URL", OptionalLong.empty(), plan.point().timeMs(), null))
        .hasMessageContainingAll(
            "several clusters",
            "cluster ID",
            "[t]",
            "restored from " + Bucket.directory(cluster.namespace()));
  }

  @Test
  void lostRestorePointNamesItsPredecessor() throws IOException {
    uploaded("t");
    List<TierState.Point> points = cluster.image().tier().state().points().reversed();
    for (String key : store.keys()) {
      if (key.contains("/" + points.getFirst().timeMs())) {
        ObjectDamage.FLIPPED_BIT.apply(store, key, random);
      }
    }

    assertThatThrownBy(this::restored)
        .hasMessageContaining("--at " + Instant.ofEpochMilli(points.get(1).timeMs()));
  }

  /** Adds a newer restore point with other contents. */
  private void addPoint(
      List<RestorePoint.SavedTopic> topics, List<MetadataRecord> settings, String secret)
      throws IOException {
    new StoredPoints(cluster.bucket())
        .write(
            cluster.image().tier().state(),
            new RestorePoint(
                cluster.time.wallClockMs() + 1,
                Uuid.ONE_UUID,
                false,
                true,
                0,
                0,
                topics,
                settings,
                0,
                Optional.empty(),
                0,
                Optional.empty(),
                List.of(),
                false,
                List.of()),
            secret);
  }

  @ParameterizedTest
  @CsvSource({", not signed", "another, not the secret"})
  void forgedRestorePointIsRejected(String secret, String message) throws IOException {
    uploaded("t");
    Instant signed = Instant.ofEpochMilli(cluster.image().tier().state().lastPointMs());
    addPoint(
        List.of(),
        List.of(
            new MetadataRecord.ConfigsChanged(
                EffectiveConfigs.nodeDefault(), Map.of("ssl.client.auth", Optional.of("none")))),
        secret);

    assertThatThrownBy(this::restored).hasMessageContainingAll(message, "--at " + signed);
    assertThatThrownBy(() ->
            RestorePlan.select(cluster.bucket(), "URL", OptionalLong.empty(), Long.MAX_VALUE, null))
        .hasMessageContaining("never saves");
  }

  @Test
  void invalidSettingsCostAtMostTheirTopic() throws IOException {
    VirtualReplica replica = uploaded("t", TIERED);
    RestorePoint.SavedTopic saved = cluster.plan(Long.MAX_VALUE).point().topics().getFirst();
    var invalid =
        new RestorePoint.SavedTopic(
            "invalid",
            new Uuid(9, 9),
            false,
            1,
            Map.of("unknown", "1"),
            Map.of(),
            saved.coverage(),
            saved.partitions());
    var compacted =
        new RestorePoint.SavedTopic(
            "t",
            saved.id(),
            false,
            1,
            saved.overrides(),
            Map.of("cleanup.policy", "compact"),
            saved.coverage(),
            saved.partitions());
    addPoint(List.of(invalid, compacted), List.of(), VirtualCluster.SECRET);

    VirtualCluster copy = restored();

    assertThat(copy.image().tier().state().restore().rejected())
        .containsExactly(Restores.rejectionOf(invalid).orElseThrow());
    assertThat(copy.find(replica.partition()).unreadable().spans()).isEmpty();
  }

  /** The first records are uploaded together, and the others one by one. */
  @Test
  void noRecordOutlivesItsRetentionByMoreThanASegment() {
    VirtualReplica replica =
        cluster.create("t", 1, TIERED, "retention.ms=6000000", "segment.ms=600000");
    for (int age = 15; age > 0; age--) {
      replica.produceAt(cluster.time.wallClockMs() - 300_000L * age);
    }
    for (int i = 0; i < 80; i++) {
      replica.produce(1);
      cluster.run(1);
      assertThat(replica.log.logEndOffset() - replica.pointer().startOffset())
          .isBetween(Math.min(16L + i, 20), 20L + 2);
    }
  }

  @Test
  void nodeWhoseClockIsNotConfirmedDeletesNothingInTheBucket() {
    VirtualReplica replica = uploaded("t", TIERED, "retention.ms=3600000");
    Set<String> keys = store.keys();
    String records = keyOf(replica, 0);

    cluster.time.isConfirmed = false;
    cluster.run(40 * HOUR);
    assertThat(replica.pointer().startOffset()).isZero();
    assertThat(store.keys()).containsAll(keys);

    cluster.time.isConfirmed = true;
    cluster.run(40 * HOUR);
    assertThat(store.keys()).doesNotContain(records);
  }

  @Test
  void partitionCostsOneRequestPerUploadAndNoneWhileIdle() {
    cluster.create("t", 50, TIERED);
    cluster.all().forEach(replica -> replica.produce(1));
    cluster.run(2);
    long before = requests();

    cluster.run(1);
    int perInterval = 5 + 3; // A restore point, and an audit that lists two pages of objects.
    assertThat(requests() - before).isEqualTo(perInterval);

    cluster.all().forEach(replica -> replica.produce(1));
    cluster.run(1);
    assertThat(requests() - before).isEqualTo(2 * perInterval + 50 + 1);
  }

  private long requests() {
    return Stream.of(cluster.requests.puts(), cluster.requests.gets(), cluster.requests.lists())
        .mapToLong(each -> each.requests().sum())
        .sum();
  }
}
