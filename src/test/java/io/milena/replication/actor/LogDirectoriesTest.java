package io.milena.replication.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.LogDirectory;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogDirectoriesTest {

  private static final long GIB = 1L << 30;

  /** Places new logs, which take no space yet, and returns the number in each directory. */
  private static Map<String, Long> place(int count, Map<String, Long> freeBytes) {
    Map<String, Long> logs = new TreeMap<>();
    freeBytes.keySet().forEach(name -> logs.put(name, 0L));
    for (int i = 0; i < count; i++) {
      logs.merge(LogDirectories.choose(logs, freeBytes::get), 1L, Long::sum);
    }
    return logs;
  }

  @Test
  void newLogsAreSpreadInProportionToFreeSpace() {
    assertThat(place(12, Map.of("a", 100 * GIB, "b", 300 * GIB, "full", GIB)))
        .isEqualTo(Map.of("a", 3L, "b", 9L, "full", 0L));
  }

  @Test
  void directoriesWithEqualSpaceGetEqualNumbersOfLogs() {
    assertThat(place(5, Map.of("a", GIB, "b", GIB + 4096))).isEqualTo(Map.of("a", 3L, "b", 2L));
    assertThat(place(4, Map.of("a", 0L, "b", 0L))).isEqualTo(Map.of("a", 2L, "b", 2L));
  }

  @Test
  void directoryCountsAsReplacedUntilItHasBeenUsed(@TempDir Path path) {
    try (LogDirectory directory = LogDirectory.open(path)) {
      LogDirectories directories = LogDirectories.of(directory);
      assertThat(directories.hasLostDirectory()).isTrue();
      directories.begin();
      assertThat(directories.hasLostDirectory()).isFalse();
    }
  }
}
