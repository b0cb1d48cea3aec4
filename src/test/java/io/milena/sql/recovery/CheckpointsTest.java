package io.milena.sql.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointsTest {

  @TempDir Path directory;

  private void complete(String... checkpoints) throws IOException {
    for (String checkpoint : checkpoints) {
      Files.createFile(Files.createDirectories(directory.resolve(checkpoint)).resolve("_metadata"));
    }
  }

  @Test
  void ordersCheckpointsByRunAndNumberAndIgnoresIncompleteOnes() throws IOException {
    Checkpoints checkpoints = new Checkpoints(directory);
    complete("9/chk-50", "10/chk-9", "10/chk-10", "10/savepoint-0a");
    Files.createDirectories(directory.resolve("11/chk-12"));
    List<String> newestFirst = new ArrayList<>();

    while (checkpoints.latest().isPresent()) {
      newestFirst.add(directory.relativize(checkpoints.latest().orElseThrow()).toString());
      checkpoints.discardLatest();
    }

    assertThat(newestFirst).containsExactly("10/savepoint-0a", "10/chk-10", "10/chk-9", "9/chk-50");
    assertThat(checkpoints.nextRun().path()).hasFileName("12");
  }

  @Test
  void keepsEarlierRunUntilLaterOnesHaveEnoughCheckpoints() throws IOException {
    Checkpoints checkpoints = new Checkpoints(directory);
    complete("1/chk-1", "2/chk-2", "4/chk-3", "4/chk-4");
    Files.createDirectories(directory.resolve("3"));
    Files.createDirectories(directory.resolve("5"));

    checkpoints.prune(new RunDirectory(directory.resolve("5")));

    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("2", "4", "5");
  }

  @Test
  void revokedLeaseFencesOnlyItsRun() throws IOException {
    Checkpoints query = new Checkpoints(directory);
    RunDirectory first = query.nextRun();
    first.grantLease();
    RunDirectory second = query.nextRun();
    second.grantLease();

    first.revokeLease();

    assertThatThrownBy(first::requireLease).isInstanceOf(StatementException.class);
    second.requireLease();
    assertThat(query.leasedRuns()).containsExactly(second);
  }
}
