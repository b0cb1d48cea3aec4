package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests whether a restarted node reports that its logs may have lost data. */
class BootIdTest {

  @TempDir Path path;

  private boolean mayHaveLostRecords(Optional<String> bootId) {
    try (LogDirectory directory = LogDirectory.open(path, bootId)) {
      return directory.mayHaveLostRecords();
    }
  }

  private void use(Optional<String> bootId, boolean cleanly) {
    try (LogDirectory directory = LogDirectory.open(path, bootId)) {
      directory.markInUse();
      if (cleanly) {
        directory.markCleanShutdown();
      }
    }
  }

  @Test
  void machineCrashMayLoseDataButProcessKillDoesNot() {
    use(Optional.of("monday"), false);
    assertThat(mayHaveLostRecords(Optional.of("monday"))).isFalse();
    assertThat(mayHaveLostRecords(Optional.of("tuesday"))).isTrue();
  }

  @Test
  void cleanlyClosedLogsNeverReportDataLoss() {
    use(Optional.of("monday"), true);
    assertThat(mayHaveLostRecords(Optional.of("tuesday"))).isFalse();
    assertThat(mayHaveLostRecords(Optional.empty())).isFalse();
    use(Optional.of("tuesday"), false);
    assertThat(mayHaveLostRecords(Optional.of("wednesday"))).isTrue();
  }

  @Test
  void assumesDataLossIfBootIdIsUnavailable() {
    assertThat(mayHaveLostRecords(Optional.of("monday"))).as("never used").isTrue();
    use(Optional.empty(), false);
    assertThat(mayHaveLostRecords(Optional.empty())).isTrue();
    assertThat(mayHaveLostRecords(Optional.of("monday"))).isTrue();
  }

  @Test
  void bootIdOfThisMachineIsStable() {
    assertThat(BootId.current(java.nio.file.FileSystems.getDefault()))
        .isEqualTo(BootId.current(java.nio.file.FileSystems.getDefault()));
  }
}
