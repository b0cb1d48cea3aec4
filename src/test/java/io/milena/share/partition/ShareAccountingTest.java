package io.milena.share.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.DeliveryTotals;
import io.milena.broker.monitor.share.PauseReason;
import io.milena.broker.monitor.share.RecordCounts;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.share.Acknowledgement.Type;
import io.milena.share.AcquiredRange;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailedRecord;
import io.milena.share.state.DeliveryState;
import io.milena.share.state.ShareState;
import io.milena.share.state.StateRange;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests what a share-partition reports about its records and its memory. */
class ShareAccountingTest extends SharePartitionFixture {
  private static final DeliveryTerms KEYED = new DeliveryTerms(7, 0, 0, "");

  @Test
  void countsEachOutcomeAndKeepsTheReasonsOfFailures() {
    partition = create(Map.of("share.delivery.count.limit", "2"));
    read(3, DeliveryTerms.NONE);
    finish(acquire(1), Type.ACCEPT);
    finish(acquire(1), Type.REJECT);
    finish(acquire(1), Type.RELEASE);
    finish(acquire(1), Type.RELEASE);
    write();

    assertThat(partition.isIdle()).isFalse();
    assertThat(partition.deadLetters(3))
        .extracting(FailedRecord::message)
        .containsExactly(
            "The record was rejected.", "The record reached the delivery count limit.");
    long memoryBytes = partition.memoryBytes();
    partition.onDeadLettered(2);
    write();

    assertThat(partition.memoryBytes()).isLessThan(memoryBytes);
    assertThat(partition.isIdle()).isTrue();
    assertThat(partition.totals()).isEqualTo(new DeliveryTotals(4, 1, 1, 2, 0, 0, 0));
  }

  @Test
  void compactedRecordsCountAsLostWithoutADeadLetter() {
    read(1, DeliveryTerms.NONE);
    assertThat(partition.onFiltered(3)).isTrue();
    assertThat(partition.onFiltered(3)).isTrue();
    partition.onRecord(5, 0, 100, true, DeliveryTerms.NONE, now);
    read(1, DeliveryTerms.NONE);
    acquire(3);
    partition.onCompacted(5);
    partition.onExcluded(6);

    assertThat(partition.totals()).isEqualTo(new DeliveryTotals(1, 0, 0, 0, 0, 2, 4));
    assertThat(partition.deadLetters(1)).isEmpty();
    assertThat(write().ranges())
        .containsExactly(new StateRange(1, 6, DeliveryState.ACKNOWLEDGED, 0, 0));
  }

  @Test
  void compactionOfAFailedRecordUnblocksItsKey() {
    partition = create(Map.of("share.order", "key", "share.order.on.failure", "block"));
    read(2, KEYED);
    finish(acquire(2), Type.REJECT);
    partition.onDeadLettered(1);
    partition.onHeldCompacted(0);
    write();

    assertThat(partition.totals().lost()).isOne();
    assertThat(acquire(2)).containsExactly(new AcquiredRange(1, 1, 1));
  }

  @Test
  void reportsTheDeletionOfLockedBlockedDeferredAndUnreadRecords() {
    read(100, KEYED);
    List<AcquiredRange> locked = acquire(1);
    assertThat(partition.waitingRecords()).isEqualTo(100);

    partition.onLogStart(80);
    partition.onLogStart(110);
    finish(locked, Type.RELEASE);

    assertThat(partition.deadLetters(3).getFirst().message())
        .contains("79 unprocessed records at offsets 1 to 79");
    assertThat(partition.totals().lost()).isEqualTo(110);
    assertThat(write().startOffset()).isEqualTo(110);
  }

  @Test
  void countsLeaveOutWhatAnEarlierLeaderCompleted() {
    partition =
        create(
            Map.of(),
            new ShareState(
                0,
                0,
                List.of(
                    new StateRange(1, 2, DeliveryState.ACKNOWLEDGED, 0, 0),
                    new StateRange(5, 7, DeliveryState.ACKNOWLEDGED, 0, 0))));
    read(1, DeliveryTerms.NONE);

    assertThat(partition.counts(10)).isEqualTo(new RecordCounts(4, 1, 0, 0, 0, 0, 0));
    assertThat(partition.status(10, "").isExact()).isFalse();
    read(2, DeliveryTerms.NONE);
    assertThat(partition.status(10, "").isExact()).isTrue();
  }

  @Test
  void fragmentedStatePausesReadingUntilItsGapsClose() {
    partition =
        new SharePartition(
            new ShareState(0, 0, List.of()),
            EffectiveGroupConfig.DEFAULT.share(),
            new StateLimits(3 * RecordTable.COMPLETED_RANGE_BYTES, 1_000, 64),
            now);
    for (int run = 0; run < 3; run++) {
      assertThat(partition.pauseReason()).isEqualTo(PauseReason.NONE);
      read(2, DeliveryTerms.NONE);
      partition.onFiltered(partition.cursor());
    }
    assertThat(partition.status(100, "").pauseReason()).isEqualTo(PauseReason.RANGE_LIMIT);

    finish(acquire(2), Type.ACCEPT);
    write();
    assertThat(partition.pauseReason()).isEqualTo(PauseReason.NONE);
  }

  @Test
  void freesTheMemoryOfABacklog() {
    read(60_000, new DeliveryTerms(0, 1, 0, ""));
    long memoryBytes = partition.memoryBytes();
    assertThat(memoryBytes).isGreaterThanOrEqualTo(60_000 * 35L);

    now = new Moment(0, 1);
    while (partition.startOffset() < 60_000) {
      finish(acquire(2_000), Type.ACCEPT);
      write();
    }
    assertThat(partition.memoryBytes()).isLessThan(memoryBytes / 10);
  }

  @Test
  void awaitsTheLeaseFromAVerificationUntilTheNextWrite() {
    partition.verify(now);
    assertThat(partition.awaitsLease()).isTrue();
    write();
    assertThat(partition.awaitsLease()).isFalse();
  }
}
