package io.milena.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaCoreTest {

  private static final short ALL = -1;
  private static final short ONE = 1;
  private static final List<Integer> REPLICAS = List.of(1, 2);

  private final ModelLog leaderLog = new ModelLog();
  private final ModelLog log = new ModelLog();
  private ReplicaCore core = core(Map.of(), 0);

  private ReplicaCore core(Map<String, String> config, long highWatermark) {
    return new ReplicaCore(
        1,
        new TopicPartition("t", 0),
        log,
        new ReplicaConfig(LogConfig.of(config), 1),
        highWatermark,
        IsrListener.NONE);
  }

  private static void append(ModelLog log, int epoch, int count) {
    for (int i = 0; i < count; i++) {
      log.appendAsLeader(epoch, new byte[] {(byte) epoch, (byte) i});
    }
  }

  /** Returns the response of a leader with {@code leaderLog} to the follower's current position. */
  private LeaderResponse response(int epoch, long highWatermark) {
    long offset = log.logEndOffset();
    int lastEpoch = log.latestLeaderEpoch();
    return switch (Divergence.of(leaderLog, offset, lastEpoch)) {
      case Divergence.None _ ->
          response(epoch, Errors.NONE, highWatermark, null, leaderLog.records(offset, 100));
      case Divergence.Diverging(DivergingEpoch where) ->
          response(epoch, Errors.NONE, highWatermark, where, MemoryRecords.EMPTY);
      case Divergence.BelowLogStart _ ->
          response(epoch, Errors.OFFSET_OUT_OF_RANGE, highWatermark, null, MemoryRecords.EMPTY);
    };
  }

  private LeaderResponse response(
      int epoch,
      Errors error,
      long highWatermark,
      DivergingEpoch diverging,
      MemoryRecords records) {
    return new LeaderResponse(
        epoch,
        log.logEndOffset(),
        log.latestLeaderEpoch(),
        error,
        highWatermark,
        leaderLog.logStartOffset(),
        leaderLog.logStartOffset(),
        diverging,
        leaderLog.reportedCompaction(),
        records);
  }

  private void followUntilEqual(int epoch, long highWatermark) {
    for (int i = 0; i < 20 && log.logEndOffset() != leaderLog.logEndOffset(); i++) {
      core.onLeaderResponse(response(epoch, highWatermark), 0).run();
    }
    assertThat(log.records(0, 1_000).buffer()).isEqualTo(leaderLog.records(0, 1_000).buffer());
  }

  /** After a crash, a log knows its transactions but not whether they are replicated. */
  @Test
  void dataReplicatedBeforeRestartIsImmediatelyStable() {
    append(log, 1, 3);
    assertThat(core(Map.of(), 3).view().lastStableOffset()).isEqualTo(3);
  }

  @Test
  void followerAppendsLeadersRecordsAndFollowsHighWatermark() {
    append(leaderLog, 3, 5);
    core.follow(3, 2).run();
    assertThat(core.onLeaderResponse(response(3, 9), 0).run())
        .isEqualTo(FollowerAppendResult.Applied.APPLIED);
    assertThat(core.view().role()).isEqualTo(ReplicaRole.FOLLOWER);
    assertThat(core.view().leaderId()).isEqualTo(2);
    assertThat(core.highWatermark()).as("never past its own end").isEqualTo(5);
    assertThat(core.onLeaderResponse(response(3, 5), 0).run())
        .isEqualTo(FollowerAppendResult.Unchanged.UNCHANGED);
    assertThat(core.onLeaderResponse(response(3, 4), 0).run())
        .isEqualTo(FollowerAppendResult.Unchanged.UNCHANGED);
    assertThat(core.highWatermark()).isEqualTo(5);
  }

  /** The leader does not check a position at its log start offset for divergence. */
  @Test
  void followerWithLaterEpochAtLeadersLogStartKeepsTheRecordsThatItCopies() {
    append(log, 8, 3);
    core = core(Map.of(), 0);
    append(leaderLog, 7, 6);
    leaderLog.advanceLogStartOffset(3).run();
    core.follow(9, 2).run();

    core.onLeaderResponse(response(9, 6), 0).run();

    assertThat(log.latestLeaderEpoch()).isEqualTo(7);
    assertThat(core.onLeaderResponse(response(9, 6), 0).run())
        .isEqualTo(FollowerAppendResult.Unchanged.UNCHANGED);
    assertThat(core.highWatermark()).isEqualTo(6);
  }

  /** The leader cannot tell whether the follower's records at its deleted offsets have diverged. */
  @Test
  void followerThatEndsAtLeadersLogStartCatchesUpOnlyOnceItHasDeletedItsRecords() {
    append(log, 2, 6);
    log.advanceLogStartOffset(6).run();
    List<Integer> caughtUp = new ArrayList<>();
    IsrListener listener =
        new IsrListener() {
          @Override
          public void onCaughtUp(int leaderEpoch, int nodeId, long nodeEpoch) {
            caughtUp.add(nodeId);
          }

          @Override
          public void onJoined(int leaderEpoch, int nodeId, long nodeEpoch) {}

          @Override
          public void onLagging(int leaderEpoch, int nodeId) {}
        };
    ReplicaConfig config = new ReplicaConfig(LogConfig.of(Map.of()), 1);
    core = new ReplicaCore(1, new TopicPartition("t", 0), log, config, 6, listener);
    core.lead(3, List.of(1, 2), List.of(1), 1, 0).run();

    core.onFollowerPosition(new FollowerPosition(2, 0, 3, 0, 0, 6, 6, 0));
    assertThat(caughtUp).isEmpty();

    core.onFollowerPosition(new FollowerPosition(2, 0, 3, 6, 6, 6, 6, 0));
    assertThat(caughtUp).containsExactly(2);
  }

  /**
   * All records were deleted, and the new leader joined later and has none. In simulation seed
   * 1564, an in-sync follower truncated to offset 0 and would have reused offsets.
   */
  @Test
  void followerOfEmptyLeaderAdoptsLeadersEndOffset() {
    append(log, 1, 5);
    core = core(Map.of(), 3);
    leaderLog.truncateFullyAndStartAt(3).run();
    core.follow(3, 2).run();

    core.onLeaderResponse(response(3, 3), 0).run();

    assertThat(log.logStartOffset()).isEqualTo(3);
    assertThat(log.logEndOffset()).isEqualTo(3);
    assertThat(core.highWatermark()).isEqualTo(3);
  }

  @Test
  void dropsResponsesForAnotherPositionOrEpoch() {
    append(leaderLog, 3, 5);
    core.follow(3, 2).run();
    LeaderResponse first = response(3, 5);
    assertThat(core.onLeaderResponse(response(2, 5), 0).run())
        .isEqualTo(FollowerAppendResult.Unchanged.UNCHANGED);
    core.onLeaderResponse(first, 0).run();
    assertThat(core.onLeaderResponse(first, 0).run())
        .isEqualTo(FollowerAppendResult.Unchanged.UNCHANGED);
    LeaderResponse lateCut =
        new LeaderResponse(
            3,
            0,
            -1,
            Errors.NONE,
            0,
            0,
            0,
            new DivergingEpoch(-1, 0),
            CompactionState.NONE,
            MemoryRecords.EMPTY);
    assertThat(core.onLeaderResponse(lateCut, 0).run())
        .isEqualTo(FollowerAppendResult.Unchanged.UNCHANGED);
    core.follow(4, 3).run();
    assertThat(core.onLeaderResponse(response(3, 5), 0).run())
        .isEqualTo(FollowerAppendResult.Unchanged.UNCHANGED);
    assertThat(log.logEndOffset()).isEqualTo(5);
  }

  @Test
  void followerKeepsItsLogIfTheLeaderHasRecordsButNoEpochs() {
    append(log, 1, 4);
    core.follow(4, 2).run();
    LeaderResponse withoutEpochs =
        new LeaderResponse(
            4,
            4,
            1,
            Errors.NONE,
            4,
            0,
            0,
            new DivergingEpoch(-1, 4),
            CompactionState.NONE,
            MemoryRecords.EMPTY);

    assertThatThrownBy(() -> core.onLeaderResponse(withoutEpochs, 0).run())
        .hasMessageContaining("has records but no leader epochs");
    assertThat(log.logStartOffset()).isZero();
    assertThat(log.logEndOffset()).isEqualTo(4);
  }

  @Test
  void followerTruncatesToDivergencePoint() {
    append(log, 1, 4);
    append(leaderLog, 1, 4);
    append(log, 2, 3); // Never committed: the leader of epoch 2 failed.
    append(leaderLog, 4, 6);
    core.follow(4, 2).run();
    assertThat(core.onLeaderResponse(response(4, 4), 0).run())
        .isEqualTo(new FollowerAppendResult.Truncated(7, 4, 0));
    followUntilEqual(4, 10);
  }

  /** Follows a leader that has only the first two of four committed records. */
  private void followLeaderWithoutCommittedRecords(int lossAcceptedEpoch) {
    append(log, 1, 4);
    append(leaderLog, 1, 2);
    append(leaderLog, 4, 1);
    core = core(Map.of(), 4);
    core.onLossAccepted(lossAcceptedEpoch);
    core.follow(4, 2).run();
  }

  @Test
  void followerDisputesLeaderThatLacksCommittedRecords() {
    followLeaderWithoutCommittedRecords(1);
    assertThat(core.onLeaderResponse(response(4, 2), 0).run())
        .isEqualTo(new FollowerAppendResult.Disputed(4, 2, 4, false));
    assertThat(core.onLeaderResponse(response(4, 3), 0).run())
        .isEqualTo(new FollowerAppendResult.Disputed(4, 2, 4, true));
    assertThat(log.logEndOffset()).isEqualTo(4);
  }

  @Test
  void followerQuarantinesCommittedRecordsWhoseLossWasAccepted() {
    followLeaderWithoutCommittedRecords(2);
    assertThat(core.onLeaderResponse(response(4, 3), 0).run())
        .isEqualTo(new FollowerAppendResult.Truncated(4, 2, 4));
    assertThat(log.quarantinedFrom).isEqualTo(2);
  }

  /** Offsets 2 and 3 may have been committed without the follower learning of it. */
  @ParameterizedTest
  @CsvSource({"-1, -1, -1", "1, -1, -1", "4, -1, 2", "4, 4, 2", "-1, 4, 2"})
  void followerSavesWhatALaterUnconfirmedLeaderLacks(
      int epoch, int lossEpoch, long quarantinedFrom) {
    append(log, 1, 4);
    append(leaderLog, 1, 2);
    append(leaderLog, 4, 1);
    core = core(Map.of(), 2);
    core.onLossAccepted(lossEpoch);
    core.onUnconfirmedElection(epoch);
    core.follow(4, 2).run();

    assertThat(core.onLeaderResponse(response(4, 3), 0).run())
        .isEqualTo(new FollowerAppendResult.Truncated(4, 2, 2));
    assertThat(log.quarantinedFrom).isEqualTo(quarantinedFrom);
  }

  /** The epoch is corrupt, or the metadata was restored and the records may be committed. */
  @ParameterizedTest
  @CsvSource({"3, false", "4, true", "9, true"})
  void followerQuarantinesAnEpochThatNoEarlierLeaderHad(int epoch, boolean isQuarantined) {
    append(log, 1, 2);
    append(log, epoch, 2);
    append(leaderLog, 1, 2);
    core = core(Map.of(), 2);
    core.onLossAccepted(-1);
    core.follow(4, 2).run();

    assertThat(core.onLeaderResponse(response(4, 2), 0).run())
        .isEqualTo(new FollowerAppendResult.Truncated(4, 2, 2));
    assertThat(log.quarantinedFrom == 2).isEqualTo(isQuarantined);
  }

  @Test
  void followerDoesNotExtendAnUnverifiedEpochOverAGapAtTheLeadersStart() {
    append(log, 1, 2);
    append(leaderLog, 2, 5);
    leaderLog.advanceLogStartOffset(2).run();
    leaderLog.batches().removeFirst();
    core.follow(2, 2).run();

    core.onLeaderResponse(response(2, 5), 0).run();

    assertThat(List.of(log.epochAt(2), log.epochAt(3))).containsExactly(-1, 2);
  }

  @ParameterizedTest
  @CsvSource({"-1, -1", "1, -1", "2, 0"})
  void rebuildQuarantinesALogFromBeforeAnAcceptedLoss(int lossEpoch, long quarantinedFrom) {
    append(log, 1, 2);
    append(leaderLog, 1, 2);
    append(leaderLog, 2, 3);
    leaderLog.updateCompaction(CompactionState.of(5, 4, 1)).run();
    core.onLossAccepted(lossEpoch);
    core.follow(2, 2).run();

    assertThat(core.onLeaderResponse(response(2, 5), 0).run())
        .isEqualTo(new FollowerAppendResult.Rebuilding(2));
    assertThat(log.quarantinedFrom).isEqualTo(quarantinedFrom);
  }

  @Test
  void aFollowerFindsTheCommonEndThroughSeveralEpochsOfBoth() {
    // KIP-279: several leaders failed in quick succession, and each log has some of their records.
    append(log, 1, 4);
    append(leaderLog, 1, 3);
    append(log, 2, 2);
    append(leaderLog, 3, 2);
    append(log, 5, 3);
    append(leaderLog, 6, 9);
    core.follow(7, 2).run();
    followUntilEqual(7, 14);
  }

  @Test
  void followerBelowLeadersLogStartRestartsThereEvenWithinABatch() {
    leaderLog.appendAsLeader(1, new byte[1], new byte[1], new byte[1]);
    leaderLog.appendAsLeader(1, new byte[1], new byte[1], new byte[1]);
    leaderLog.advanceLogStartOffset(4).run();
    core.follow(1, 2).run();
    core.onLeaderResponse(response(1, 6), 0).run();
    assertThat(log.logStartOffset()).isEqualTo(4);
    assertThat(core.highWatermark()).isEqualTo(4);
    followUntilEqual(1, 6);
    assertThat(log.logStartOffset()).isEqualTo(4);
    assertThat(core.highWatermark()).isEqualTo(6);
  }

  @Test
  void anEmptyFollowerForgetsAnEpochThatTheLeaderDoesNotKnow() {
    append(log, 5, 3);
    log.advanceLogStartOffset(3).run();
    assertThat(log.latestLeaderEpoch()).isEqualTo(5);
    append(leaderLog, 2, 3);
    core.follow(6, 2).run();
    core.onLeaderResponse(response(6, 3), 0).run();
    append(leaderLog, 6, 1);
    core.onLeaderResponse(response(6, 4), 0).run();
    assertThat(log.logEndOffset()).isEqualTo(4);
  }

  @Test
  void aFollowerFollowsTheLogStart() {
    append(leaderLog, 1, 6);
    core.follow(1, 2).run();
    core.onLeaderResponse(response(1, 6), 0).run();
    leaderLog.advanceLogStartOffset(4).run();
    assertThat(core.onLeaderResponse(response(1, 6), 0).run())
        .isEqualTo(FollowerAppendResult.Applied.APPLIED);
    assertThat(log.logStartOffset()).isEqualTo(4);
  }

  @Test
  void rejectsCorruptBatchAndKeepsEarlierBatches() {
    append(leaderLog, 1, 3);
    core.follow(1, 2).run();
    LeaderResponse response = response(1, 3);
    int last = response.records().sizeInBytes() - 1;
    response.records().buffer().put(last, (byte) ~response.records().buffer().get(last));
    assertThat(core.onLeaderResponse(response, 0).run())
        .isInstanceOfSatisfying(
            FollowerAppendResult.Rejected.class,
            rejected -> assertThat(rejected.error()).isEqualTo(Errors.CORRUPT_MESSAGE));
    assertThat(log.logEndOffset()).isEqualTo(2);
    assertThat(core.highWatermark()).isEqualTo(2);
  }

  @Test
  void inFsyncModeFollowerReportsOnlyFlushedDataAsDurable() {
    core = core(Map.of("durability", "fsync"), 0);
    append(leaderLog, 1, 4);
    core.follow(1, 2).run();
    core.onLeaderResponse(response(1, 0), 0).run();
    assertThat(core.view().durableEndOffset()).isZero();
    assertThat(core.awaitsFlush()).isTrue();
    log.flush(4);
    core.onLogEnd();
    assertThat(core.view().durableEndOffset()).isEqualTo(4);
    assertThat(core.awaitsFlush()).isFalse();
  }

  @Test
  void newLeaderCommitsInheritedRecordsOnceEveryIsrMemberHasFetched() {
    append(log, 1, 5);
    core = core(Map.of(), 3);
    core.lead(2, REPLICAS, REPLICAS, 1, 0).run();
    assertThat(core.highWatermark()).isEqualTo(3);
    assertThat(core.onFollowerPosition(new FollowerPosition(2, 0, 1, 0, 0, 5, 5, 0)))
        .as("a position in another epoch")
        .isFalse();
    assertThat(core.onFollowerPosition(new FollowerPosition(2, 0, 2, 0, 0, 5, 5, 0))).isTrue();
    assertThat(core.highWatermark()).isEqualTo(5);
  }

  @Test
  void aNewLeadersHighWatermarkIsCurrentOnceItReachesTheStartOfItsEpoch() {
    append(log, 1, 5);
    core = core(Map.of(), 3);
    core.lead(2, REPLICAS, REPLICAS, 1, 0).run();
    assertThat(core.view().isHighWatermarkCurrent()).isFalse();
    append(log, 2, 2);
    core.onLogEnd();
    core.onFollowerPosition(new FollowerPosition(2, 0, 2, 0, 0, 4, 4, 0));
    assertThat(core.view().isHighWatermarkCurrent()).isFalse();
    core.onFollowerPosition(new FollowerPosition(2, 0, 2, 0, 0, 5, 5, 0));
    assertThat(core.view().isHighWatermarkCurrent()).isTrue();
  }

  @Test
  void epochWithoutRecordsEndsAtLogEnd() {
    append(log, 1, 5);
    core = core(Map.of(), 3);
    core.lead(4, REPLICAS, REPLICAS, 1, 0).run();
    assertThat(core.view().endOfEpoch(1)).isEqualTo(new LogView.EpochEnd(1, 5));
    assertThat(core.view().endOfEpoch(3)).isEqualTo(new LogView.EpochEnd(3, 5));
    assertThat(core.view().endOfEpoch(4)).isEqualTo(new LogView.EpochEnd(4, 5));
    assertThat(core.view().endOfEpoch(5)).isEqualTo(new LogView.EpochEnd(-1, -1));
    append(log, 4, 2);
    assertThat(core.view().endOfEpoch(3)).isEqualTo(new LogView.EpochEnd(1, 5));
    assertThat(core.view().endOfEpoch(4)).isEqualTo(new LogView.EpochEnd(4, 7));
  }

  @Test
  void pendingAppendsCompleteAccordingToIsrChanges() {
    core = core(Map.of(), 0);
    core.lead(1, List.of(1, 2, 3), REPLICAS, 2, 0).run();
    assertThat(core.checkAppend(1, ALL)).isNull();
    CompletableFuture<AppendOutcome> committed = appendOne();
    CompletableFuture<AppendOutcome> left = appendOne();
    core.onFollowerPosition(new FollowerPosition(2, 0, 1, 0, 0, 1, 1, 0));
    core.acknowledge();
    assertThat(committed).isCompletedWithValueMatching(AppendOutcome.Appended.class::isInstance);
    assertThat(left).isNotDone();
    core.lead(1, List.of(1, 2, 3), List.of(1), 2, 0).run();
    assertRejected(left.join(), Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    assertRejected(core.checkAppend(1, ALL), Errors.NOT_ENOUGH_REPLICAS);
    assertThat(core.checkAppend(1, ONE)).isNull();
    core.lead(1, List.of(1, 2, 3), REPLICAS, 2, 0).run();
    CompletableFuture<AppendOutcome> late = appendOne();
    core.expire(2_000_000);
    assertRejected(late.join(), Errors.REQUEST_TIMED_OUT);
    CompletableFuture<AppendOutcome> cutOff = appendOne();
    core.rejectPendingAppends();
    assertRejected(cutOff.join(), Errors.NOT_LEADER_OR_FOLLOWER);
    CompletableFuture<AppendOutcome> orphaned = appendOne();
    core.stepDown(2);
    assertRejected(orphaned.join(), Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void deposedLeaderFailsPendingRequestsImmediately() {
    core = core(Map.of(), 0);
    core.lead(1, List.of(1, 2, 3), REPLICAS, 2, 0).run();
    CompletableFuture<AppendOutcome> waiting = appendOne();

    core.follow(2, 2).run();

    assertRejected(waiting.join(), Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(core.mayLeadNext()).as("who comes now is late").isFalse();
    core.follow(2, 2).run();
    assertThat(core.mayLeadNext()).as("the same image again").isFalse();
    core.follow(3, 3).run();
    assertThat(core.mayLeadNext()).as("who comes now may be early").isTrue();
  }

  private CompletableFuture<AppendOutcome> appendOne() {
    long base = log.appendAsLeader(core.leaderEpoch(), new byte[1]);
    core.onLogEnd();
    CompletableFuture<AppendOutcome> reply = new CompletableFuture<>();
    assertThat(core.isDurable(base + 1, ALL)).isFalse();
    core.acknowledgeWhenDurable(
        base + 1, ALL, 1, new AppendOutcome.Appended(base, base, -1), reply, 0);
    return reply;
  }

  private static void assertRejected(AppendOutcome outcome, Errors error) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            AppendOutcome.Rejected.class,
            rejected -> assertThat(rejected.error()).isEqualTo(error));
  }

  @Test
  void recordsAreDeletedOnceEveryInSyncReplicaHasDeletedThem() {
    core.lead(1, REPLICAS, REPLICAS, 1, 0).run();
    append(log, 1, 4);
    core.onLogEnd();
    core.onFollowerPosition(new FollowerPosition(2, 0, 1, 0, 0, 4, 4, 0));
    CompletableFuture<Long> deleted = new CompletableFuture<>();
    assertThat(Roles.leading(core).deleteRecords(3, deleted).run()).isTrue();
    Roles.leading(core).completeDeletions();
    assertThat(deleted).isNotDone();
    core.onFollowerPosition(new FollowerPosition(2, 0, 1, 3, 3, 4, 4, 0));
    assertThat(deleted).isCompletedWithValue(3L);
    CompletableFuture<Long> given = new CompletableFuture<>();
    Roles.leading(core).deleteRecords(-1, given).run();
    core.follow(2, 2).run();
    assertThatThrownBy(given::join).hasCauseInstanceOf(NotLeaderOrFollowerException.class);
  }

  @Test
  void appendNeedsTheLeaderOfTheExpectedEpoch() {
    assertRejected(core.checkAppend(-1, ONE), Errors.NOT_LEADER_OR_FOLLOWER);
    core.lead(1, REPLICAS, REPLICAS, 1, 0).run();

    assertRejected(core.checkAppend(0, ONE), Errors.FENCED_LEADER_EPOCH);
    assertRejected(core.checkAppend(2, ONE), Errors.UNKNOWN_LEADER_EPOCH);
    assertThat(core.checkAppend(-1, ONE)).isNull();
  }

  @ParameterizedTest
  @ValueSource(shorts = {ALL, ONE})
  void pendingAppendEndsAtItsDeadlineOrWithTheLeadership(short acks) {
    core = core(Map.of("durability", "fsync"), 0);
    core.lead(1, REPLICAS, REPLICAS, 1, 0).run();
    var expired = new CompletableFuture<AppendOutcome>();
    var deposed = new CompletableFuture<AppendOutcome>();
    core.acknowledgeWhenDurable(1, acks, 1, new AppendOutcome.Appended(0, 0, -1), expired, 5);
    core.acknowledgeWhenDurable(2, acks, 3, new AppendOutcome.Appended(1, 1, -1), deposed, 5);

    core.expire(1_000_005);
    assertRejected(expired.getNow(null), Errors.REQUEST_TIMED_OUT);
    assertThat(core.nanosToDeadline(1_000_005)).isEqualTo(2_000_000);
    assertThat(core.hasPendingAppends()).isTrue();
    core.stepDown(2);
    assertRejected(deposed.getNow(null), Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(core.hasPendingAppends()).isFalse();
  }

  @Test
  void leaderDeletesOnlyCommittedRecordsOfAWritableTopic() {
    append(log, 1, 4);
    core.lead(1, REPLICAS, List.of(1), 1, 0).run();
    assertDeletionFails(5, "high watermark 4");
    CompletableFuture<Long> deleted = new CompletableFuture<>();
    Roles.leading(core).deleteRecords(0, deleted).run();
    Roles.leading(core).completeDeletions();
    assertThat(deleted).isCompletedWithValue(0L);

    core.reconfigure(new ReplicaConfig(LogConfig.of(Map.of("cleanup.policy", "compact")), 1));
    assertDeletionFails(1, "cleanup.policy");
    becomeMirror(Mirror.State.MIRRORING, 0);
    assertDeletionFails(1, "read-only mirror");
  }

  private void assertDeletionFails(long offset, String reason) {
    CompletableFuture<Long> reply = new CompletableFuture<>();
    assertThat(Roles.leading(core).deleteRecords(offset, reply).run()).isFalse();
    assertThat(reply.exceptionNow()).hasMessageContaining(reason);
  }

  @ParameterizedTest
  @CsvSource({"3, 1, false", "6, 1, true", "3, 2, true"})
  void newLeaderRestartsAfterTheBucketUnlessItsLogContinuesIt(
      long end, int lastEpoch, boolean restarts) {
    append(log, 1, 4);
    core.stepDown(3);
    TierPointer backup = TierPointer.NONE.endingAt(end, lastEpoch, null);
    assertThat(core.continueTier(3, backup).run()).isFalse();
    assertThat(core.continueTier(2, backup.withTiered(true)).run()).isFalse();

    assertThat(core.continueTier(3, backup.withTiered(true)).run()).isEqualTo(restarts);
    assertThat(log.logEndOffset()).isEqualTo(restarts ? end : 4);
    assertThat(core.highWatermark()).isEqualTo(restarts ? end : 0);
    assertThat(log.quarantinedFrom).isEqualTo(lastEpoch == 2 ? 0 : -1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void formerSourceTruncatesWhatItsStandbyLacks(boolean leads) {
    append(log, 1, 4);
    core = core(Map.of(), 4);
    becomeMirror(Mirror.State.TRUNCATING, 3);
    if (leads) {
      core.lead(2, REPLICAS, REPLICAS, 1, 0).run();
    } else {
      core.follow(2, 2).run();
    }

    assertThat(log.quarantinedFrom).isEqualTo(3);
    assertThat(log.logStartOffset()).isZero();
    assertThat(log.logEndOffset()).isEqualTo(3);
    assertThat(core.highWatermark()).isEqualTo(3);
  }

  private void becomeMirror(Mirror.State state, long switchOffset) {
    Mirror mirror =
        Mirror.starting("l", Uuid.ZERO_UUID, 0, 0).switchedAt(List.of(switchOffset)).in(state);
    core.reconfigure(new ReplicaConfig(LogConfig.DEFAULTS, 1, false, mirror));
  }

  @Test
  void leaderDoesNotCountItsOwnStallAsItsFollowersLag() {
    List<Integer> lagging = new ArrayList<>();
    IsrListener reports =
        new IsrListener() {
          @Override
          public void onCaughtUp(int leaderEpoch, int nodeId, long nodeEpoch) {}

          @Override
          public void onJoined(int leaderEpoch, int nodeId, long nodeEpoch) {}

          @Override
          public void onLagging(int leaderEpoch, int nodeId) {
            lagging.add(nodeId);
          }
        };
    ReplicaConfig config = new ReplicaConfig(LogConfig.of(Map.of()), 1);
    core = new ReplicaCore(1, new TopicPartition("t", 0), log, config, 0, reports);
    core.lead(1, REPLICAS, REPLICAS, 1, 0).run();
    append(log, 1, 1);
    core.onLogEnd();

    Roles.leading(core).review(15, 100, 30);
    Roles.leading(core).review(115, 115, 30);
    assertThat(lagging).isEmpty();

    Roles.leading(core).review(131, 131, 30);
    assertThat(lagging).containsExactly(2);
  }
}
