package io.milena.build.search;

import static io.milena.build.search.OutcomeListener.classify;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.build.search.OutcomeListener.Outcome;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class OutcomeListenerTest {

  @Test
  void anAssertionIsMinorOnlyIfItsTestDeclaresThat() {
    AssertionError failure = new AssertionError("seed 7", new AssertionError("unbalanced"));

    assertThat(classify(failure, false)).isEqualTo(Outcome.MINOR);
    assertThat(classify(failure, true)).isEqualTo(Outcome.BLOCKING);
  }

  @Test
  void aViolationAnExceptionAndATimeoutAlwaysBlock() {
    for (Throwable failure :
        List.of(
            new InvariantViolation("a record is lost", null),
            new IllegalStateException(),
            new OutOfMemoryError(),
            new TimeoutException())) {
      assertThat(classify(failure, false)).isEqualTo(Outcome.BLOCKING);
      assertThat(classify(new AssertionError("seed 7", failure), false))
          .isEqualTo(Outcome.BLOCKING);
    }
  }
}
