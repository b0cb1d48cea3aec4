package io.milena.broker.monitor.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.GroupLag;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ShareGroupReportTest {

  private static final ShareGroupReport.Partition UNKNOWN =
      new ShareGroupReport.Partition("jobs", 9, null, Backlog.NONE);

  @Test
  void unknownCountsAreNotReportedAsZero() {
    for (ShareGroupReport queue :
        List.of(new ShareGroupReport(List.of()), new ShareGroupReport(List.of(UNKNOWN)))) {
      assertThat(queue.isKnown()).isFalse();
      assertThat(queue.lag().total()).isNull();
    }
    ShareGroupReport partial =
        new ShareGroupReport(List.of(partition(0, PauseReason.NONE), UNKNOWN));
    assertThat(partial.lag()).isEqualTo(new GroupLag(15, 1));
    assertThat(partial.unexamined()).isEqualTo(10);
  }

  @ParameterizedTest
  @EnumSource(value = PauseReason.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void everyPauseIsExplained(PauseReason reason) {
    ShareGroupReport queue =
        new ShareGroupReport(
            List.of(partition(0, PauseReason.NONE), partition(1, reason), partition(2, reason)));
    assertThat(ShareGroupDiagnosis.of("g", 1, queue))
        .singleElement()
        .satisfies(finding -> {
          assertThat(finding.title()).isEqualTo("Group g is paused in jobs-1 and 1 more");
          assertThat(finding.cause()).isEqualTo(reason.description());
        });
  }

  private static ShareGroupReport.Partition partition(int number, PauseReason reason) {
    RecordCounts counts = new RecordCounts(10, 0, 2, 3, 0, 0, 0);
    SharePartitionStatus status =
        new SharePartitionStatus(
            0, counts, false, SkipCounts.NONE, DeliveryTotals.NONE, reason, "", List.of());
    return new ShareGroupReport.Partition("jobs", number, status, 1_000);
  }
}
