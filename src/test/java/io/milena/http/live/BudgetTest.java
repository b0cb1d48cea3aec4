package io.milena.http.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BudgetTest {

  private static final long MS = 1_000_000;
  private static final long HOUR = 3_600_000 * MS;

  private final Budget budget = new Budget(0);

  @ParameterizedTest
  @CsvSource({"1, 20, 0.01", "1, 300, 0.01", "3, 100, 0.03", "100, 500, 0.045"})
  void viewsStayWithinBudgetHoweverExpensiveARoundIs(int views, long roundMs, double coresMax) {
    long spent = 0;
    for (long now = 0; now < HOUR; now += budget.moved(views, roundMs * MS, now).toNanos()) {
      spent += roundMs * MS;
      assertThat(budget.mayOpen(now)).isTrue();
    }
    assertThat((double) spent / HOUR).isBetween(coresMax / 2, coresMax);
  }

  @Test
  void cheapViewsUpdateEverySecond() {
    for (long now = 0; now < HOUR; now += 1_000 * MS) {
      assertThat(budget.moved(1, 3 * MS, now)).isEqualTo(Duration.ofSeconds(1));
    }
  }

  @Test
  void rejectsClientThatFloodsViewsWithoutBlockingOthers() {
    long spent = 0;
    for (long now = 0; now < HOUR; now += 50 * MS) {
      if (budget.mayOpen(now)) {
        budget.opened(50 * MS);
        spent += 50 * MS;
      }
    }
    assertThat((double) spent / HOUR).isBetween(0.03, 0.045);
    assertThat(budget.moved(1, 10 * MS, HOUR)).isEqualTo(Duration.ofSeconds(1));
  }
}
