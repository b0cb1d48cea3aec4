package io.milena.common.files;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FileBudgetTest {

  @ParameterizedTest
  @ValueSource(ints = {64, 256, 1_024, 4_096, 20_000, 1_073_741_816, Integer.MAX_VALUE})
  void connectionsLeaveFileDescriptorsForLogsAndEssentialWork(int limit) {
    FileBudget budget = new FileBudget(limit);
    int setAside = Math.min(FileBudget.RESERVED, limit / 2);
    assertThat(budget.logFilesMax()).as("without connections").isEqualTo(limit - setAside);
    int connections = Math.min(budget.connectionsMax(), 100_000);
    for (int i = 0; i < connections; i++) {
      assertThat(budget.hasCapacityForConnection()).isTrue();
      budget.countConnections(1);
    }
    assertThat(budget.hasCapacityForConnection()).isEqualTo(connections < budget.connectionsMax());
    assertThat((long) connections + budget.logFilesMax() + setAside).isLessThanOrEqualTo(limit);
    assertThat(budget.logFilesMax()).isPositive();
    budget.countConnections(-1);
    assertThat(budget.hasCapacityForConnection()).isTrue();
  }

  @Test
  void parsesLimitInLinuxFormat() {
    String limits =
        """
        Limit                     Soft Limit           Hard Limit           Units
        Max processes             96356                96356                processes
        Max open files            20000                30000                files
        """;
    assertThat(FileLimit.parse(limits)).isEqualTo(20_000);
    assertThat(FileLimit.parse(limits.replace("20000", "unlimited"))).isEqualTo(Integer.MAX_VALUE);
    assertThat(FileLimit.parse(limits.replace("20000", "9223372036854775807")))
        .isEqualTo(Integer.MAX_VALUE);
    assertThat(FileLimit.parse("")).isEqualTo(Integer.MAX_VALUE);
    assertThat(FileLimit.ofProcess()).isPositive();
  }
}
