package io.milena.sql.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointsTest {

  @TempDir Path directory;

  private Checkpoints checkpoints() {
    return new Checkpoints(Location.of(directory));
  }

  private RunDirectory run(String name) {
    return new RunDirectory(Location.of(directory).resolve(name));
  }

  private void complete(String... checkpoints) throws IOException {
    for (String checkpoint : checkpoints) {
      Files.createFile(Files.createDirectories(directory.resolve(checkpoint)).resolve("_metadata"));
    }
  }

  @Test
  void ordersCheckpointsByRunAndNumberAndIgnoresIncompleteOnes() throws IOException {
    complete("9/chk-50", "10-a/chk-9", "10-a/chk-10", "10-a/savepoint-0a");
    Files.createDirectories(directory.resolve("11/chk-12"));
    RunDirectory run = checkpoints().nextRun();
    checkpoints().begin(run);

    List<String> newestFirst = new ArrayList<>();
    while (checkpoints().latest().isPresent()) {
      Location latest = checkpoints().latest().orElseThrow();
      newestFirst.add(latest.parent().name() + "/" + latest.name());
      checkpoints().discardLatest(run);
    }

    assertThat(newestFirst)
        .containsExactly("10-a/savepoint-0a", "10-a/chk-10", "10-a/chk-9", "9/chk-50");
    assertThat(run.path().name()).startsWith("12-");
  }

  @Test
  void keepsEarlierRunUntilLaterOnesHaveEnoughCheckpoints() throws IOException {
    complete("1/chk-1", "2/chk-2", "4/chk-3", "4/chk-4");
    for (String empty : List.of("3", "5", "6")) {
      Files.createDirectories(directory.resolve(empty));
    }

    checkpoints().prune(run("5"));

    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("2", "4", "5", "6");
  }

  @Test
  void onlyTheLaterOfTwoRunsWithTheSameNumberKeepsItsLease() throws IOException {
    checkpoints().begin(run("1-a"));
    checkpoints().begin(run("1-c"));

    assertThatThrownBy(() -> checkpoints().begin(run("1-b"))).hasMessageContaining("Another");
    assertThatThrownBy(run("1-a")::requireLease).isInstanceOf(StatementException.class);
    assertThat(run("1-b").hasLease()).isFalse();
    assertThat(run("1-c").hasLease()).isTrue();
  }

  @Test
  void fencedRunDiscardsNoCheckpoint() throws IOException {
    checkpoints().begin(run("1"));
    complete("1/chk-1");
    Optional<Location> restored = checkpoints().begin(run("2"));

    checkpoints().discardLatest(run("1"));

    assertThat(checkpoints().latest()).isPresent().isEqualTo(restored);
  }

  @Test
  void fencedTaskCannotEraseTheCommitsOfItsSuccessor() throws IOException {
    Files.writeString(directory.resolve("commits-0"), "7 0");
    CommitLog fenced = new CommitLog(run("1"));
    new CommitLog(run("2")).add(7, (short) 2);
    fenced.add(7, (short) 1);

    CommitLog next = new CommitLog(run("3"));
    next.add(7, (short) 3);

    assertThat(directory.toFile().list()).hasSize(1);
    for (short epoch = 0; epoch <= 3; epoch++) {
      assertThat(new CommitLog(run("4")).contains(7, epoch)).isTrue();
    }
  }
}
