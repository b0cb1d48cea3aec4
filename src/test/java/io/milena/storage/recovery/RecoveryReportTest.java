package io.milena.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecoveryReportTest {
  private final RecoveryReport.Builder builder = new RecoveryReport.Builder();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0 | 0 | 0 | 0 | t-0: opened 4 segment(s), nothing to recover",
        "2 | 0 | 0 | 0 | t-0: recovered in 7 ms: checked 0 bytes in 2 segment(s)",
        "0 | 9 | 0 | 0 | segment(s), truncated 9 bytes of an incomplete tail",
        "0 | 0 | 3 | 0 | tail and deleted 3 later segment(s)",
        "0 | 0 | 0 | 1 | segment(s), rebuilt the indexes of 1 segment(s)"
      })
  void summaryMentionsOnlyTheWorkThatWasDone(
      int scanned, int truncated, int deleted, int rebuilt, String ending) {
    builder.scannedSegments = scanned;
    builder.truncatedBytes = truncated;
    builder.deletedSegments = deleted;
    builder.rebuiltIndexes = rebuilt;

    assertThat(report().summary()).endsWith(ending);
  }

  @Test
  void onlyAnEarlierLossIsAdded() {
    builder.onLoss(5, "first");
    builder.onLoss(5, "same");
    builder.onLoss(4, "earlier");
    builder.onLoss(9, "later");

    assertThat(report().firstMissingOffset()).hasValue(4);
    assertThat(report().summary()).endsWith(" (first; earlier)");
  }

  private RecoveryReport report() {
    return builder.build(new TopicPartition("t", 0), 4, 7_000_000);
  }
}
