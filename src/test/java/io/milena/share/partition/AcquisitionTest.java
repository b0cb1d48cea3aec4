package io.milena.share.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.DeliveryTotals;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.share.Acknowledgement;
import io.milena.share.Acknowledgement.Type;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.Acquisition;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailedRecord;
import io.milena.share.FailureCause;
import io.milena.share.state.DeliveryState;
import io.milena.share.state.ShareState;
import io.milena.share.state.StateRange;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the size and the order of deliveries, and the locks on their records. */
class AcquisitionTest extends SharePartitionFixture {
  @Test
  void takesWholeBatchesThatFitAndLeavesTheRestOfTheLimits() {
    read(60, DeliveryTerms.NONE);

    assertThat(partition.acquire(WORKER, AcquireLimits.of(50, 2_999, false), now))
        .isEqualTo(
            new Acquisition(
                List.of(new AcquiredRange(0, 19, 1)),
                new AcquireLimits(30, 999, false, false, Integer.MAX_VALUE)));
    assertThat(acquire(AcquireLimits.of(50, 2_000, false)))
        .containsExactly(new AcquiredRange(20, 39, 1));
    assertThat(acquire(AcquireLimits.of(10, 9_000, false)))
        .containsExactly(new AcquiredRange(40, 49, 1));
    assertThat(partition.readyBytes()).isEqualTo(1_000);
    assertThat(partition.needsRecords(25)).isEqualTo(15);
  }

  @Test
  void rangeEndsWithTheBatchInWhichItReachesTheRequestedSize() {
    read(50, DeliveryTerms.NONE);

    assertThat(acquire(AcquireLimits.of(30, 9_000, false).withRangeSize(11)))
        .containsExactly(new AcquiredRange(0, 19, 1), new AcquiredRange(20, 29, 1));
    assertThat(acquire(AcquireLimits.of(20, 9_000, false).withRangeSize(10)))
        .containsExactly(new AcquiredRange(30, 39, 1), new AcquiredRange(40, 49, 1));
  }

  @Test
  void onlyTheFirstRecordOfAResponseMayExceedItsSize() {
    read(2, DeliveryTerms.NONE);

    assertThat(acquire(new AcquireLimits(2, 99, true, false, Integer.MAX_VALUE))).isEmpty();
    assertThat(acquire(AcquireLimits.of(2, 99, true))).containsExactly(new AcquiredRange(0, 0, 1));
  }

  @Test
  void lastAttemptIsNotCombinedWithOtherPartitions() {
    partition = create(Map.of("share.delivery.count.limit", "2"));
    read(1, DeliveryTerms.NONE);
    finish(acquire(1), Type.RELEASE);

    assertThat(acquire(new AcquireLimits(9, 9_000, true, false, Integer.MAX_VALUE))).isEmpty();
    assertThat(
            partition
                .acquire(WORKER, AcquireLimits.of(9, 9_000, true), now)
                .remaining()
                .isExhausted())
        .isTrue();
  }

  @Test
  void dueAndFreshRecordsTakeTurns() {
    read(3, new DeliveryTerms(0, 5, 0, ""));
    read(3, DeliveryTerms.NONE);
    now = new Moment(5, 5);

    assertThat(acquire(3)).containsExactly(new AcquiredRange(0, 1, 1), new AcquiredRange(3, 3, 1));
  }

  @Test
  void renewalPostponesTheExpiryButKeepsTheTimeOfAcquisition() {
    partition = create(Map.of("share.record.lock.duration.ms", "30000"));
    read(2, DeliveryTerms.NONE);
    acquire(1);
    now = new Moment(10, 10);
    acquire(1);
    now = new Moment(20, 20);
    finish(List.of(new AcquiredRange(0, 1, 1)), Type.RENEW);
    finish(List.of(new AcquiredRange(0, 0, 1)), Type.ACCEPT);

    assertThat(partition.hasLockFromBefore(10)).isFalse();
    assertThat(partition.hasLockFromBefore(11)).isTrue();
    assertThat(partition.hasLockOf("other")).isFalse();
    assertThat(partition.delayUntilNextEventMs(now)).isEqualTo(30_000);
    partition.advance(new Moment(30_019, 0));
    assertThat(partition.hasLockOf("work")).isTrue();
    partition.advance(new Moment(30_020, 0));
    assertThat(partition.hasLockOf("work")).isFalse();
  }

  @Test
  void invalidAcknowledgementRejectsTheWholeRequest() {
    partition = create(Map.of("share.renew.acknowledge.enable", "false"));
    read(2, DeliveryTerms.NONE);
    acquire(2);
    var valid = new Acknowledgement(0, 0, Type.ACCEPT);

    assertThat(partition.acknowledge(WORKER.id(), List.of(valid, valid), now).orElseThrow())
        .contains("must not overlap");
    assertThat(
            partition
                .acknowledge(
                    WORKER.id(), List.of(valid, new Acknowledgement(1, 1, Type.RENEW)), now)
                .orElseThrow())
        .contains("cannot be renewed");
    assertThat(partition.counts(2).locked()).isEqualTo(2);
  }

  @Test
  void backoffIsSkippedForTheFirstDisconnectAndOnRequest() {
    partition = create(Map.of("share.retry.backoff.ms", "100"));
    read(1, DeliveryTerms.NONE);
    acquire(1);
    partition.releaseAll(WORKER.id(), FailureCause.DISCONNECTED, now);
    assertThat(acquire(1)).hasSize(1);

    partition.acknowledge(
        WORKER.id(), List.of(new Acknowledgement(0, 0, Type.RELEASE, 0, "")), now);
    assertThat(acquire(1)).hasSize(1);

    partition.releaseAll(WORKER.id(), FailureCause.DISCONNECTED, now);
    assertThat(acquire(1)).isEmpty();
  }

  @Test
  void recordThatCouldNotBeSentCountsNeitherAsAnAttemptNorAsADelivery() {
    read(2, DeliveryTerms.NONE);
    Acquisition both = partition.acquire(WORKER, AcquireLimits.of(2, 200, true), now);

    assertThat(partition.cancel(both, 1, 0, now).ranges())
        .containsExactly(new AcquiredRange(1, 1, 1));
    assertThat(partition.totals().delivered()).isOne();
    assertThat(acquire(2)).containsExactly(new AcquiredRange(0, 0, 1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"share.delay.enable", "share.expiry.enable"})
  void newSettingAppliesToTheRecordsThatWereAlreadyRead(String setting) {
    read(1, DeliveryTerms.NONE);
    partition.configure(EffectiveGroupConfig.DEFAULT.share());
    assertThat(partition.needsRecheck(0)).isFalse();

    partition.configure(EffectiveGroupConfig.of(Map.of(setting, "true")).share());
    assertThat(partition.needsRecheck(0)).isTrue();
    assertThat(partition.needsRecheck(1)).isFalse();
  }

  @Test
  void recheckWithdrawsDelayedExpiredAndInvalidRecords() {
    now = new Moment(0, 10);
    read(4, DeliveryTerms.NONE);
    acquire(4);

    assertThat(partition.recheck(0, new DeliveryTerms(0, 10, 11, ""), now)).isTrue();
    assertThat(partition.recheck(1, new DeliveryTerms(0, 11, 0, ""), now)).isFalse();
    assertThat(partition.recheck(2, new DeliveryTerms(0, 0, 10, ""), now)).isFalse();
    assertThat(partition.recheck(3, new DeliveryTerms(0, 0, 0, "invalid"), now)).isFalse();

    assertThat(partition.deadLetters(4))
        .extracting(FailedRecord::cause)
        .containsExactly(FailureCause.EXPIRED, FailureCause.INVALID_HEADER);
    assertThat(partition.totals()).isEqualTo(new DeliveryTotals(1, 0, 0, 0, 1, 0, 0));
    now = new Moment(0, 11);
    assertThat(acquire(4)).containsExactly(new AcquiredRange(1, 1, 1));
  }

  @Test
  void backoffOfABlockedRecordSurvivesALeaderChange() {
    partition =
        create(
            Map.of("share.order", "key"),
            new ShareState(
                0,
                0,
                List.of(
                    new StateRange(0, 0, DeliveryState.AVAILABLE, 1, 0),
                    new StateRange(1, 1, DeliveryState.AVAILABLE, 1, 50))));
    read(2, new DeliveryTerms(7, 0, 0, ""));
    finish(acquire(2), Type.ACCEPT);
    write();

    assertThat(acquire(2)).isEmpty();
    now = new Moment(0, 50);
    assertThat(acquire(2)).containsExactly(new AcquiredRange(1, 1, 2));
  }

  private List<AcquiredRange> acquire(AcquireLimits limits) {
    return partition.acquire(WORKER, limits, now).ranges();
  }
}
