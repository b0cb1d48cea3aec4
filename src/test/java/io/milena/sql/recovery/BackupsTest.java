package io.milena.sql.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupsTest {

  private static final Duration HISTORY = Duration.ofMillis(400);

  @TempDir Path directory;

  private void create(String uuid, String file, long... times) throws IOException {
    for (long timeMs : times) {
      new Backups(Location.of(directory)).at(uuid, timeMs).directory().resolve(file).write("");
    }
  }

  private List<Long> remaining(String uuid, long nowMs) throws IOException {
    Backups backups = new Backups(Location.of(directory));
    backups.expire(Set.of("existing"), HISTORY, nowMs);
    return backups.of(uuid).stream().map(Backups.Backup::timeMs).toList();
  }

  @Test
  void keepsTheLastCompleteBackupBeforeEachRestorePoint() throws IOException {
    create("existing", Checkpoints.QUERY, 100, 200, 600, 900);
    create("existing", "incomplete", 300, 950);

    assertThat(remaining("existing", 1000)).containsExactly(950L, 900L, 600L, 200L);
    assertThat(remaining("existing", 9000)).containsExactly(900L);
  }

  @Test
  void backupsOutlastTheirQueryForALimitedTime() throws IOException {
    create("dropped", Checkpoints.QUERY, 400, 500, 600);

    assertThat(remaining("dropped", 1000)).containsExactly(600L, 500L);
    assertThat(remaining("dropped", 1200)).isEmpty();
    assertThat(remaining("dropped", 1200)).isEmpty();
    assertThat(directory.resolve("backups")).isEmptyDirectory();
  }
}
