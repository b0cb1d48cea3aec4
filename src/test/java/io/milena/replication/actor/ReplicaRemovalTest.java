package io.milena.replication.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.replication.actor.replica.RecordingSupervisor;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.ForgedLogs;
import io.milena.storage.LogDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the cost of removing many replicas. The tests run the I/O tasks manually. */
class ReplicaRemovalTest {

  private static final int MANY = 1_000;

  @TempDir private Path path;

  private final LinkedBlockingQueue<Runnable> io = new LinkedBlockingQueue<>();
  private final AssignedReplicas replicas = new AssignedReplicas();
  private LogDirectory directory;
  private ReplicaRemoval removal;

  @BeforeEach
  void open() {
    directory = LogDirectory.open(path);
    LogDirectories directories = LogDirectories.of(directory);
    ReplicaCheckpoints checkpoints =
        new ReplicaCheckpoints(directories, replicas::all, Clock.system(), io::add);
    removal =
        new ReplicaRemoval(
            replicas,
            directories,
            checkpoints,
            new StrayLogs(1, directories, replicas),
            new LogMoves(replicas, directories, checkpoints, Clock.system(), io::add, 1),
            Clock.system(),
            io::add);
  }

  @AfterEach
  void close() {
    directory.close();
  }

  @Test
  void manyReplicasAreRemovedByOneThread() throws IOException {
    List<ReplicaHandle> handles = withLogs();

    removal.remove(handles);

    assertThat(io).hasSize(1);
    io.remove().run();
    assertThat(path.toFile().list((_, name) -> name.contains("t-"))).isEmpty();
  }

  /**
   * A checkpoint covers all partitions, so one write per replica would cost a thousand times as
   * much.
   */
  @Test
  void awaitedNameIsReleasedTogetherWithEarlierRemovals() throws Exception {
    removal.remove(withLogs());
    CompletionStage<Void> first = removal.pendingRemoval(new TopicPartition("t", 0));
    CompletionStage<Void> last = removal.pendingRemoval(new TopicPartition("t", MANY - 1));

    io.remove().run();

    assertThat(first.toCompletableFuture()).isCompleted();
    assertThat(last.toCompletableFuture()).isCompleted();
    assertThat(removal.pendingRemoval(new TopicPartition("t", 1))).isNull();
  }

  @Test
  void aNodeThatStopsFreesNamesAndLeavesTheFiles() throws IOException {
    removal.remove(withLogs());
    removal.leaveFiles();

    io.remove().run();

    assertThat(path.toFile().list((_, name) -> name.endsWith("-delete"))).hasSize(MANY);
    assertThat(directory.partitions()).isEmpty();
  }

  /** Returns replicas whose logs exist but are not open. */
  private List<ReplicaHandle> withLogs() throws IOException {
    List<ReplicaHandle> handles =
        IntStream.range(0, MANY)
            .mapToObj(i -> TestReplicas.handle(new TopicPartition("t", i), new Uuid(1, 1)))
            .toList();
    for (ReplicaHandle handle : handles) {
      Path log = Files.createDirectory(directory.logPath(handle.partition()));
      ForgedLogs.write(log, handle.topicId(), handle.partition().partition(), List.of());
      RecordingSupervisor.close(handle);
      replicas.add(handle);
    }
    return handles;
  }
}
