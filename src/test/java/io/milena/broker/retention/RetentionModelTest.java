package io.milena.broker.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.retention.RetentionModel.Flaw;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@link RetentionModel}, and shows that it notices each rule that is missing. */
class RetentionModelTest {

  private static final int FLAWED_SEEDS_MAX = 50;

  static List<Long> seeds() {
    return Seeds.range(10);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Seeded
  void everyRecordIsProcessedOrADeadLetterOrHasExpiredWithoutAReader(long seed) throws IOException {
    assertThat(new RetentionModel(seed, Flaw.NONE).run()).as("deleted records").isPositive();
  }

  @ParameterizedTest
  @CsvSource({
    "TIMESTAMPS_ONLY, was deleted",
    "NO_QUEUES, was deleted before it was complete|is a dead letter",
    "UNLOADED_COUNTS_AS_EMPTY, was deleted before group|was deleted before it was complete",
    "OFFSETS_EXPIRE, has lost its offset",
  })
  void aMissingRuleIsNoticed(Flaw flaw, String message) {
    assertThatThrownBy(
            () -> {
              for (long seed = 1; seed <= FLAWED_SEEDS_MAX; seed++) {
                var _ = new RetentionModel(seed, flaw).run();
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageFindingMatch(message);
  }
}
