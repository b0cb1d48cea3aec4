package io.milena.share.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.PauseReason;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.share.Acknowledgement.Type;
import io.milena.share.AcquireLimits;
import io.milena.share.AcquiredRange;
import io.milena.share.Acquisition;
import io.milena.share.DeliveryHeaders;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailedRecord;
import io.milena.share.FailureCause;
import io.milena.share.Unblock;
import io.milena.share.state.DeliveryState;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateWriter;
import io.milena.share.state.StateRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharePartitionTest extends SharePartitionFixture {
  @Test
  void slowJobDoesNotBlockLaterOnes() {
    read(1, DeliveryTerms.NONE);
    acquire(1);
    for (int round = 0; round < 20; round++) {
      read(500, DeliveryTerms.NONE);
      assertThat(finish(acquire(500), Type.ACCEPT)).isEqualTo(500);
      assertThat(write().startOffset()).isZero();
    }
  }

  @Test
  void limitsTheNumberOfLocks() {
    read(3_000, DeliveryTerms.NONE);
    assertThat(acquire(3_000)).containsExactly(new AcquiredRange(0, 1_999, 1));
    assertThat(partition.pauseReason()).isEqualTo(PauseReason.LOCK_LIMIT);
  }

  @Test
  void completesTheBatchUnlessTheGroupSetsALimit() {
    AcquireLimits limits = AcquireLimits.of(1, 1 << 20, false);
    read(30, DeliveryTerms.NONE);
    assertThat(partition.acquire(WORKER, limits, now).ranges())
        .containsExactly(new AcquiredRange(0, 9, 1));
    partition.configure(
        EffectiveGroupConfig.of(Map.of("share.max.records.per.fetch", "3")).share());
    assertThat(partition.acquire(WORKER, limits, now).ranges())
        .containsExactly(new AcquiredRange(10, 12, 1));
  }

  @Test
  void shrinksRedeliveries() {
    read(100, DeliveryTerms.NONE);
    List<Integer> sizes = new ArrayList<>();
    while (partition.deadLetters(1).isEmpty()) {
      sizes.add(finish(acquire(100), Type.RELEASE));
    }
    assertThat(sizes).containsExactly(100, 100, 100, 50, 50, 1);
  }

  @Test
  void releaseWithoutACauseCountsNoAttempt() {
    read(1, DeliveryTerms.NONE);
    acquire(1);
    partition.releaseAll(WORKER.id(), null, now);
    assertThat(acquire(1)).containsExactly(new AcquiredRange(0, 0, 1));
    partition.releaseAll(WORKER.id(), FailureCause.DISCONNECTED, now);
    assertThat(acquire(1)).containsExactly(new AcquiredRange(0, 0, 2));
  }

  @Test
  void unreadableRecordKeepsItsKeyButHoldsUpNoOther() {
    partition = create(Map.of("share.order", "key"));
    read(2, new DeliveryTerms(7, 0, 0, ""));
    read(1, new DeliveryTerms(8, 0, 0, ""));
    Acquisition all = partition.acquire(WORKER, AcquireLimits.of(3, 1 << 20, true), now);

    assertThat(partition.cancel(all, 1, 100, now).ranges())
        .containsExactly(new AcquiredRange(2, 2, 1));
    assertThat(acquire(3)).isEmpty();
    now = new Moment(100, 100);
    assertThat(acquire(3)).containsExactly(new AcquiredRange(0, 0, 1));
  }

  @Test
  void backoffDoubles() {
    partition = create(Map.of("share.retry.backoff.ms", "100"));
    read(1, DeliveryTerms.NONE);
    for (long backoffMs : new long[] {100, 200, 400}) {
      finish(acquire(1), Type.RELEASE);
      long delayMs = partition.delayUntilNextEventMs(now);
      assertThat(delayMs).isBetween(backoffMs, backoffMs * 6 / 5);
      now = new Moment(now.monotonicMs() + delayMs, now.wallClockMs() + delayMs);
    }
  }

  @Test
  void longestBackoffDoesNotOverflow() {
    String longest = Long.toString(Long.MAX_VALUE);
    partition =
        create(Map.of("share.retry.backoff.ms", longest, "share.retry.backoff.max.ms", longest));
    now = new Moment(now.monotonicMs(), now.wallClockMs() + 1);
    read(1, DeliveryTerms.NONE);
    finish(acquire(1), Type.RELEASE);
    assertThat(acquire(1)).isEmpty();
  }

  @Test
  void deliversOnlyAfterAWriteOnceTheLeaseHasEnded() {
    read(1, DeliveryTerms.NONE);
    now = new Moment(ShareStateWriter.LEASE_MS, 0);
    assertThat(acquire(1)).isEmpty();
    write();
    assertThat(acquire(1)).hasSize(1);
  }

  @Test
  void writeThatStartedBeforeAVerificationDoesNotPassIt() {
    read(2, DeliveryTerms.NONE);
    finish(
        partition.acquire(WORKER, AcquireLimits.of(1, 1 << 20, true), now).ranges(), Type.ACCEPT);
    assertThat(partition.nextWrite(now)).isNotNull();
    partition.verify(now);
    partition.onWritten(now);

    assertThat(acquire(1)).isEmpty();
    write();
    assertThat(acquire(1)).hasSize(1);
  }

  @Test
  void failedRecordBlocksItsKeyAcrossALeaderChangeUntilUnblocked() {
    Map<String, String> settings = Map.of("share.order", "key", "share.order.on.failure", "block");
    DeliveryTerms keyed = new DeliveryTerms(7, 0, 0, "");
    partition = create(settings);
    read(2, keyed);
    finish(acquire(2), Type.REJECT);
    partition.onDeadLettered(1);
    partition = create(settings, new ShareState(0, 0, List.of(write().ranges().getLast())));
    read(2, keyed);
    assertThat(acquire(2)).isEmpty();
    assertThat(partition.deadLetters(1)).isEmpty();
    assertThat(partition.unblockKeys()).isEqualTo(1);
    write();
    assertThat(acquire(2)).containsExactly(new AcquiredRange(1, 1, 1));
  }

  @Test
  void unblocksOneKeyBySkippingOrRetryingItsFailedRecord() {
    ByteBuffer alice = ByteBuffer.wrap(new byte[] {'a'});
    partition = create(Map.of("share.order", "key", "share.order.on.failure", "block"));
    for (int round = 0; round < 2; round++) {
      read(1, new DeliveryTerms(7, 0, 0, ""));
      read(1, new DeliveryTerms(DeliveryHeaders.hash(alice), 0, 0, ""));
    }
    finish(acquire(4), Type.REJECT);
    partition.onDeadLettered(2);
    write();
    assertThat(partition.status(4, "").heldOffsets()).containsExactly(0L, 1L);
    assertThat(partition.unblock(new Unblock(null, 2, false), now)).isEqualTo(Unblock.NOT_FOUND);

    assertThat(partition.unblock(new Unblock(alice, 0, false), now)).isEqualTo(1);
    write();
    assertThat(acquire(4)).containsExactly(new AcquiredRange(3, 3, 1));

    assertThat(partition.unblock(new Unblock(null, 0, true), now)).isZero();
    assertThat(write().ranges())
        .containsExactly(new StateRange(0, 0, DeliveryState.AVAILABLE, 0, 0));
    assertThat(acquire(4)).containsExactly(new AcquiredRange(0, 0, 1));
  }

  @Test
  void expiredRecordCanBeSkippedButNotRetried() {
    partition = create(Map.of("share.order", "key", "share.order.on.failure", "block"));
    read(1, new DeliveryTerms(7, 0, 1, ""));
    now = new Moment(1, 1);
    assertThat(acquire(1)).isEmpty();
    partition.onDeadLettered(1);

    assertThat(partition.unblock(new Unblock(null, 0, true), now)).isEqualTo(Unblock.EXPIRED);
    assertThat(partition.status(1, "").heldOffsets()).containsExactly(0L);
    assertThat(partition.unblock(new Unblock(null, 0, false), now)).isZero();
  }

  @Test
  void reportsTheDeletionOfARecordThatBlocksItsKey() {
    partition = create(Map.of("share.order", "key", "share.order.on.failure", "block"));
    read(2, new DeliveryTerms(7, 0, 0, ""));
    finish(acquire(2), Type.REJECT);
    partition.onDeadLettered(1);

    partition.onLogStart(1);

    assertThat(partition.totals().lost()).isEqualTo(1);
    assertThat(partition.deadLetters(1).getFirst().message()).contains("now unblocked");
    write();
    assertThat(acquire(2)).containsExactly(new AcquiredRange(1, 1, 1));
  }

  @Test
  void addsSkippedRecordsToTheStoredCounts() {
    partition = create(Map.of(), new ShareState(0, 0, List.of(), new SkipCounts(10, 20, 30, 0)));
    partition.onLogStart(3);
    partition.onFiltered(3);
    partition.onFiltered(4);
    read(1, DeliveryTerms.NONE);
    finish(acquire(1), Type.REJECT);
    partition.onDeadLettered(2); // The first dead letter reports the deleted records.
    assertThat(partition.skipped()).isEqualTo(new SkipCounts(11, 22, 33, 0));
  }

  @Test
  void countsDeletedRecordsButAcceptsLockedOnes() {
    read(5, DeliveryTerms.NONE);
    List<AcquiredRange> locked = acquire(2);
    partition.onLogStart(8);
    finish(locked, Type.ACCEPT);
    assertThat(partition.totals().lost()).isEqualTo(6);
    assertThat(write().startOffset()).isEqualTo(8);
  }

  @Test
  void millionDelayedJobsTakeAtMost64BytesEach() {
    read(1_000_000, new DeliveryTerms(7, 60_000, 120_000, ""));
    assertThat(partition.memoryBytes()).isLessThanOrEqualTo(64_000_000);
    assertThat(partition.pauseReason()).isEqualTo(PauseReason.NONE);
    partition.setMemoryBytesMax(0);
    assertThat(partition.pauseReason()).isEqualTo(PauseReason.MEMORY_LIMIT);
    assertThat(partition.needsRecords(1)).isZero();
  }

  @Test
  void hotKeyTakesLittleMemoryAndDoesNotBlockOtherKeys() {
    DeliveryTerms hot = new DeliveryTerms(7, 0, 0, "");
    partition.setMemoryBytesMax(0);
    read(200_000, hot);
    assertThat(partition.memoryBytes()).isLessThan(10_000);
    assertThat(partition.counts(200_000).blocked()).isEqualTo(199_999);
    assertThat(acquire(10)).containsExactly(new AcquiredRange(0, 0, 1));

    assertThat(partition.needsRecords(1)).isEqualTo(1);
    read(1, new DeliveryTerms(8, 0, 0, ""));
    assertThat(acquire(10)).containsExactly(new AcquiredRange(200_000, 200_000, 1));

    int rereads = 0;
    for (long offset = 0; offset < 1_000; offset++) {
      finish(List.of(new AcquiredRange(offset, offset, 1)), Type.ACCEPT);
      assertThat(write().startOffset()).isEqualTo(offset + 1);
      for (long next = partition.nextReread(now); next >= 0; next = partition.nextReread(now)) {
        partition.onReread(next, 0, 100, hot, now);
        rereads++;
      }
      assertThat(acquire(10)).containsExactly(new AcquiredRange(offset + 1, offset + 1, 1));
    }
    assertThat(rereads).isLessThan(1_100);
  }

  @Test
  void keyOrderTakesEffectWhenTheLockedRecordsAreAcknowledged() {
    read(3, DeliveryTerms.NONE);
    List<AcquiredRange> locked = acquire(2);
    partition.configure(EffectiveGroupConfig.of(Map.of("share.order", "key")).share());
    assertThat(partition.pauseReason()).isEqualTo(PauseReason.ORDER_CHANGE);
    assertThat(acquire(1)).isEmpty();
    assertThat(partition.needsReload()).isFalse();

    finish(locked, Type.ACCEPT);
    assertThat(partition.needsReload()).isFalse();
    write();
    assertThat(partition.needsReload()).isTrue();
  }

  @Test
  void failedRecordKeepsItsCauseAcrossALeaderChange() {
    partition = create(Map.of("share.delivery.count.limit", "2"));
    read(2, DeliveryTerms.NONE);
    finish(acquire(1), Type.REJECT);
    List<StateRange> stored = new ArrayList<>(write().ranges());
    finish(acquire(1), Type.RELEASE);
    write();
    acquire(1);
    partition.releaseAll(WORKER.id(), FailureCause.DISCONNECTED, now);
    stored.addAll(write().ranges());

    partition = create(Map.of(), new ShareState(0, 0, stored));
    read(2, DeliveryTerms.NONE);
    assertThat(partition.deadLetters(2))
        .extracting(FailedRecord::cause)
        .containsExactly(FailureCause.REJECTED, FailureCause.DISCONNECTED);
  }

  @Test
  void blockedKeyHoldsBackAnEarlierDelayedJobAfterAReload() {
    Map<String, String> settings = Map.of("share.order", "key", "share.order.on.failure", "block");
    DeliveryTerms delayed = new DeliveryTerms(7, 150, 0, "");
    partition = create(settings);
    read(1, delayed);
    read(2, new DeliveryTerms(7, 0, 0, ""));
    finish(acquire(3), Type.REJECT);
    partition.onDeadLettered(1);

    now = new Moment(0, 170);
    partition = create(settings, new ShareState(0, 0, List.of(write().ranges().getLast())));
    read(1, delayed);
    assertThat(acquire(1)).isEmpty();
    assertThat(partition.needsRecords(1)).isPositive();
    read(2, new DeliveryTerms(7, 0, 0, ""));
    assertThat(acquire(3)).isEmpty();

    partition.unblockKeys();
    write();
    assertThat(acquire(3)).containsExactly(new AcquiredRange(0, 0, 1));
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 150, 250})
  void dueJobsOfAKeyRunInLogOrderWheneverTheyWereRead(long readAtMs) {
    now = new Moment(0, readAtMs);
    read(1, new DeliveryTerms(7, 200, 0, ""));
    read(1, new DeliveryTerms(7, 100, 0, ""));

    now = new Moment(0, 250);
    assertThat(acquire(2)).containsExactly(new AcquiredRange(0, 0, 1));
  }

  @Test
  void disablingDelaysAndExpiryAppliesToWaitingJobsButNotToBackoffs() {
    partition =
        create(
            Map.of(
                "share.delay.enable",
                "true",
                "share.expiry.enable",
                "true",
                "share.retry.backoff.ms",
                "500"));
    read(1, DeliveryTerms.NONE);
    read(1, new DeliveryTerms(0, 500, 1, ""));
    finish(acquire(2), Type.RELEASE);

    now = new Moment(0, 2);
    partition.configure(EffectiveGroupConfig.DEFAULT.share());

    assertThat(partition.needsReload()).isFalse();
    assertThat(acquire(2)).containsExactly(new AcquiredRange(1, 1, 1));
  }

  @Test
  void newFilterDoesNotUnblockAKeyAfterAReload() {
    StateRange held = new StateRange(0, 0, DeliveryState.ARCHIVING, 1, FailureMarks.HELD);
    partition =
        create(
            Map.of("share.order", "key", "share.order.on.failure", "block"),
            new ShareState(0, 0, List.of(held)));

    assertThat(partition.onFiltered(0)).isFalse();
    read(2, new DeliveryTerms(7, 0, 0, ""));

    assertThat(acquire(2)).isEmpty();
  }
}
