package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.files.PageCache;
import io.milena.common.files.memory.MemoryDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests whether a restarted node reports that its logs may have lost data. */
class UnflushedWritesTest {

  @TempDir Path path;

  private boolean mayHaveLostRecords(Optional<String> cacheId) {
    try (LogDirectory directory = LogDirectory.open(path, _ -> cacheId)) {
      return directory.mayHaveLostRecords();
    }
  }

  private void use(Optional<String> cacheId, boolean cleanly) {
    try (LogDirectory directory = LogDirectory.open(path, _ -> cacheId)) {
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
  void assumesDataLossIfThePageCacheCannotBeIdentified() {
    assertThat(mayHaveLostRecords(Optional.of("monday"))).as("never used").isTrue();
    use(Optional.empty(), false);
    assertThat(mayHaveLostRecords(Optional.empty())).isTrue();
    assertThat(mayHaveLostRecords(Optional.of("monday"))).isTrue();
  }

  @Test
  void onlyARebootOrARemountChangesTheIdOfThePageCache() {
    MemoryDisk disk = new MemoryDisk();
    String first = PageCache.id(disk.root()).orElseThrow();
    disk.killProcess();
    assertThat(PageCache.id(disk.root())).contains(first);

    disk.remount(new Random(1));
    String remounted = PageCache.id(disk.root()).orElseThrow();
    disk.losePower(new Random(1));
    assertThat(List.of(first, remounted, PageCache.id(disk.root()).orElseThrow()))
        .doesNotHaveDuplicates();
  }
}
