package io.milena.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.transaction.ProducerReport.Client;
import io.milena.broker.transaction.ProducerReport.HeldBack;
import io.milena.broker.transaction.ProducerReport.Producer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LongTransactionTest {

  private static final long NOW_MS = 1_000_000;
  private static final Client APP = new Client("app", "10.0.0.5");

  private static Producer producer(
      long id, TransactionState state, long openMs, @Nullable Client client) {
    return new Producer("t-" + id, id, state, NOW_MS - openMs, 60_000, client);
  }

  private static HeldBack heldBack(long producerId, int partition, long idleMs) {
    return new HeldBack(
        new TopicPartition("orders", partition), producerId, (short) 3, NOW_MS - idleMs);
  }

  private static ProducerReport coordinator(Producer... producers) {
    return new ProducerReport(NOW_MS, List.of(producers), List.of());
  }

  private static ProducerReport leader(HeldBack... heldBack) {
    return new ProducerReport(NOW_MS, List.of(), List.of(heldBack));
  }

  @Test
  void findsTransactionAndAllPartitionsItBlocksOnAnyNode() {
    Producer slow = producer(1, TransactionState.ONGOING, 20_000, APP);
    List<LongTransaction> found =
        LongTransaction.find(
            List.of(leader(heldBack(1, 7, 0)), coordinator(slow), leader(heldBack(1, 2, 15_000))));
    assertThat(found)
        .containsExactly(
            new LongTransaction(
                slow,
                1,
                (short) 3,
                980_000,
                List.of(new TopicPartition("orders", 2), new TopicPartition("orders", 7))));
    assertThat(found.getFirst().reason())
        .isEqualTo(
            "consumers with isolation.level=read_committed wait in orders-2, orders-7 for"
                + " producer 1 in epoch 3, transactional id 't-1', client 'app' at 10.0.0.5, whose"
                + " transaction began at 1970-01-01T00:16:20Z and will be aborted at"
                + " 1970-01-01T00:17:20Z");
  }

  /**
   * Records may have any timestamp. For example, a recent transaction may write copies of old
   * records.
   */
  @Test
  void recentTransactionsAreNotReportedRegardlessOfRecordTimestamps() {
    assertThat(
            LongTransaction.find(
                List.of(
                    coordinator(producer(1, TransactionState.ONGOING, 9_999, APP)),
                    leader(heldBack(1, 0, 500_000)))))
        .isEmpty();
  }

  @Test
  void agesUseClockOfReportingNode() {
    ProducerReport ahead =
        new ProducerReport(
            NOW_MS + 3_600_000,
            List.of(
                new Producer("t", 1, TransactionState.ONGOING, NOW_MS + 3_595_000, 60_000, null)),
            List.of());
    assertThat(LongTransaction.find(List.of(ahead, leader(heldBack(1, 0, 0))))).isEmpty();
  }

  @Test
  void idleTransactionUnknownToCoordinatorsIsHanging() {
    Producer over = new Producer("t-1", 1, TransactionState.COMPLETE_ABORT, -1, 60_000, APP);
    List<LongTransaction> found =
        LongTransaction.find(
            List.of(coordinator(over), leader(heldBack(1, 0, 10_000), heldBack(2, 1, 9_999))));
    assertThat(found).hasSize(1);
    assertThat(found.getFirst().isHanging()).isTrue();
    assertThat(found.getFirst().reason())
        .contains(
            "transactional id 't-1', client 'app'",
            "no reachable coordinator",
            "'bin/milena transactions abort orders 0 --producer 1'");
  }

  @Test
  void sortsLongestFirstAndListsOnlyFirstPartitions() {
    HeldBack[] many =
        IntStream.range(0, 13)
            .mapToObj(partition -> heldBack(partition == 12 ? 2 : 1, partition, 0))
            .toArray(HeldBack[]::new);
    List<LongTransaction> found =
        LongTransaction.find(
            List.of(
                coordinator(
                    producer(1, TransactionState.PREPARE_COMMIT, 20_000, null),
                    producer(2, TransactionState.ONGOING, 30_000, null)),
                leader(many)));
    assertThat(found).extracting(LongTransaction::producerId).containsExactly(2L, 1L);
    assertThat(found.getLast().reason())
        .contains("orders-8, orders-9 and 2 more for", "is decided");
  }
}
