package io.milena.sql.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ServiceHealthTest {
  private static final long NOW_MS = Duration.ofDays(10).toMillis();

  private static QueryHealth query(String id, String state, long lastLossMs) {
    return new QueryHealth(
        id, state, 0L, 0L, lastLossMs > 0 ? 1 : 0, 0, 0, lastLossMs, false, false);
  }

  @Test
  void eachUnhealthyQueryHasAFinding() {
    ServiceHealth health =
        ServiceHealth.of(
            "default",
            1,
            Set.of("A", "B", "C", "D", "E", "F", "G"),
            List.of(
                query("A", "running", 0),
                query("B", "paused", 0),
                query("C", "error", 0),
                query("D", "running", NOW_MS),
                query("E", "running", 1),
                new QueryHealth("G", "starting", 7L, 360_000L, 0, 0, 0, 0, false, true),
                query("TERMINATED", "error", 0)));

    assertThat(health.findings(NOW_MS))
        .map(finding -> finding.severity() + " " + finding.title())
        .containsExactly(
            "CRITICAL No SQL server runs 1 persistent query of service default",
            "WARNING Query B is paused",
            "CRITICAL Query C has failed",
            "WARNING Query D has rejected records",
            "NOTE Query E has rejected records",
            "WARNING Query G is behind",
            "WARNING Query G cannot be backed up");
  }

  @Test
  void aStoppedServerWithoutQueriesIsNoProblem() {
    assertThat(ServiceHealth.of("default", 0, Set.of(), List.of()).findings(NOW_MS)).isEmpty();
  }
}
