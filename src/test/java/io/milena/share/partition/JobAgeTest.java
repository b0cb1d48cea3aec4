package io.milena.share.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Moment;
import io.milena.common.Clock;
import io.milena.share.Acknowledgement;
import io.milena.share.Acknowledgement.Type;
import io.milena.share.AcquiredRange;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailureCause;
import io.milena.share.state.ShareState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the decisions that depend on the age of a job. Each job has the timestamp 0. */
class JobAgeTest extends SharePartitionFixture {
  private static final long RETENTION_MS = 3_600_000;

  private void takeJob(long remainingMs, boolean copiesRecord) {
    now = new Moment(0, RETENTION_MS - remainingMs);
    partition =
        create(
            Map.of(
                "share.retry.backoff.ms",
                "10000",
                "errors.deadletterqueue.topic.name",
                "dlq.jobs",
                "errors.deadletterqueue.copy.record.enable",
                "" + copiesRecord));
    partition.setRetentionMs(RETENTION_MS);
    read(1, DeliveryTerms.NONE);
    assertThat(acquire(1)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "20000, true, DELAYED",
    "5000, true, FAILED",
    "-5000, true, FAILED",
    "5000, false, READY"
  })
  void backoffNeverOutlastsRetention(long remainingMs, boolean copiesRecord, String state) {
    List<Runnable> failures =
        List.of(
            () -> finish(List.of(new AcquiredRange(0, 0, 1)), Type.RELEASE),
            () -> partition.releaseAll(WORKER.id(), FailureCause.TIMED_OUT, now),
            () -> partition.advance(new Moment(60_000, now.wallClockMs())));
    for (Runnable failure : failures) {
      takeJob(remainingMs, copiesRecord);
      failure.run();

      assertThat(partition.describeRecords().values()).containsExactly(state + "/1");
      assertThat(partition.deadLetters(1)).hasSize(state.equals("FAILED") ? 1 : 0);
    }
  }

  @ParameterizedTest
  @CsvSource({"40000, false", "40001, true"})
  void requestedDelayMustFitIntoTheRemainingRetention(long delayMs, boolean isRejected) {
    takeJob(40_000, true);
    var release = List.of(new Acknowledgement(0, 0, Type.RELEASE, delayMs, ""));

    assertThat(partition.checkDelays(WORKER.id(), release, now).isPresent()).isEqualTo(isRejected);
  }

  @ParameterizedTest
  @CsvSource({"0, DELAYED/1", "15000, READY/1"})
  void reloadEndsABackoffThatNoLongerFits(long shortenedMs, String state) {
    takeJob(20_000, true);
    finish(List.of(new AcquiredRange(0, 0, 1)), Type.RELEASE);
    partition = create(Map.of(), new ShareState(0, 0, write().ranges()));
    partition.setRetentionMs(RETENTION_MS - shortenedMs);
    read(1, DeliveryTerms.NONE);

    assertThat(partition.describeRecords().values()).containsExactly(state);
  }

  @Test
  void unconfirmedClockDoesNotEndTheRetries() {
    takeJob(20_000, true);
    now = new Moment(0, 2 * RETENTION_MS, Clock.NO_EXPIRY);
    finish(List.of(new AcquiredRange(0, 0, 1)), Type.RELEASE);

    assertThat(partition.describeRecords().values()).containsExactly("DELAYED/1");
  }
}
