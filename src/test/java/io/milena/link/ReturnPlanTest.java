package io.milena.link;

import static io.milena.link.MirrorFetchTest.batch;
import static io.milena.link.MirrorFetchTest.response;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class ReturnPlanTest {

  private static List<String> describe(ReturnPlan plan) {
    return plan.writes().stream()
        .map(write ->
            write.offset()
                + "+"
                + write.count()
                + (write.batch() == null
                    ? " markers"
                    : " from sequence " + write.batch().firstBatch().baseSequence()))
        .toList();
  }

  private static MemoryRecords transactional(long offset) {
    return MemoryRecords.withTransactionalRecords(
        offset, Compression.NONE, 7, (short) 0, 0, 0, new SimpleRecord(new byte[1]));
  }

  @Test
  void committedRecordsAreMergedAndAllOtherOffsetsBecomeMarkers() {
    MemoryRecords abort =
        MemoryRecords.withEndTransactionMarker(
            5, 0, 0, 7, (short) 0, new EndTransactionMarker(ControlRecordType.ABORT, 0));
    PartitionData local =
        response(batch(0, 0), batch(2, 0), transactional(4), abort, transactional(8))
            .setAbortedTransactions(
                List.of(new AbortedTransaction().setProducerId(7).setFirstOffset(4)));
    assertThat(describe(new ReturnPlan(local, 1, 20, 1_000)))
        .containsExactly("1+3 from sequence 20", "4+4 markers", "8+1 from sequence 23");
  }

  @Test
  void batchesRespectTheSizeLimitAndSequenceNumbersWrap() {
    assertThat(describe(new ReturnPlan(response(batch(0, 0)), 0, Integer.MAX_VALUE, 40)))
        .containsExactly("0+1 from sequence 2147483647", "1+1 from sequence 0");
  }

  @Test
  void aHugeGapIsFilledInSeveralPlans() {
    ReturnPlan plan = new ReturnPlan(response(batch(1L << 35, 0)), 0, 0, 1_000);
    assertThat(plan.writes()).allMatch(write -> write.batch() == null);
    assertThat(plan.endOffset())
        .isBetween(1L, 100_000L)
        .isEqualTo(plan.writes().stream().mapToLong(ReturnPlan.Write::count).sum());
  }
}
