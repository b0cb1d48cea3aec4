package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.link.SplitTransactions.Copy;
import io.milena.storage.producer.ActiveProducer;
import java.util.List;
import org.junit.jupiter.api.Test;

class SplitTransactionsTest {

  private static final long COMPLETE_MS = 1_000_000;
  private static final long OLD_MS = COMPLETE_MS - SplitTransactions.CLOCK_SKEW_MS - 1;

  private static ActiveProducer endedAt(long id, long timeMs) {
    return new ActiveProducer(id, (short) 0, 0, timeMs, 0, -1);
  }

  private static ActiveProducer withoutMarker(long id, long openOffset) {
    return new ActiveProducer(id, (short) 0, 0, COMPLETE_MS, -1, openOffset);
  }

  private static Copy copy(String topic, ActiveProducer... producers) {
    return new Copy(topic, COMPLETE_MS, List.of(producers));
  }

  @Test
  void aMarkerIsWholeOnlyIfEveryCopyIsCompleteBeyondIt() {
    Copy old = copy("a", endedAt(1, OLD_MS));
    assertThat(SplitTransactions.topics(List.of(old, copy("b", endedAt(2, OLD_MS + 1)))))
        .containsExactly("b");
    assertThat(SplitTransactions.topics(List.of(old, new Copy("b", COMPLETE_MS - 1, List.of()))))
        .containsExactly("a");
  }

  @Test
  void anOldMarkerIsSuspectWhileItsProducerIsOpenElsewhere() {
    Copy old = copy("a", endedAt(1, OLD_MS));
    assertThat(SplitTransactions.topics(List.of(old, copy("b", withoutMarker(1, 5)))))
        .containsExactly("a");
    assertThat(SplitTransactions.topics(List.of(old, copy("b", withoutMarker(2, 5))))).isEmpty();
  }

  @Test
  void nothingIsSplitWithoutAMarkerOrASecondPartition() {
    assertThat(
            SplitTransactions.topics(
                List.of(copy("a", withoutMarker(1, -1)), copy("b", withoutMarker(2, 5)))))
        .isEmpty();
    assertThat(SplitTransactions.topics(List.of(copy("a", endedAt(1, COMPLETE_MS))))).isEmpty();
  }
}
