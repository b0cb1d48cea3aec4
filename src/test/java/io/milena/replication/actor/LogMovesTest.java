package io.milena.replication.actor;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import io.milena.common.Clock;
import io.milena.replication.actor.dispatch.NodeDispatchers;
import io.milena.replication.actor.replica.RecordingSupervisor;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogMove;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.compaction.CompactionThrottle;
import io.milena.storage.recovery.OpenState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the order of moves. The test plays the actor of the replica. */
class LogMovesTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final ActorTestKit testKit = NodeDispatchers.testKit();
  private final TestProbe<ReplicaCommand> actor = testKit.createTestProbe();
  private final ReplicaHandle handle =
      TestReplicas.handle(new TopicPartition("t", 0), new Uuid(1, 1));

  @AfterEach
  void shutDown() {
    testKit.shutdownTestKit();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void killAfterAMoveLeavesOnlyTheCopy(boolean isFirstTheTarget, @TempDir Path root)
      throws IOException {
    try (LogDirectory first = LogDirectory.open(root.resolve("first"));
        LogDirectory second = LogDirectory.open(root.resolve("second"))) {
      LogDirectory source = isFirstTheTarget ? second : first;
      LogDirectory target = isFirstTheTarget ? first : second;
      PartitionLog log = openIn(source);
      LogMove move = new LogMove(log, handle.topicId(), target, Clock.system());
      move.copy(CompactionThrottle.unlimited());
      assertThat(move.finish(log, 0)).isPresent();
      log.discard();

      LogDirectory found = directories(first, second).find(handle.partition(), handle.topicId());

      assertThat(found).isEqualTo(target);
      assertThat(target.isMovedHere(handle.partition())).isFalse();
      source.deleteLeftovers();
      assertThat(source.path()).isDirectoryNotContaining(Files::isDirectory);
    }
  }

  private static LogDirectories directories(LogDirectory first, LogDirectory second) {
    return LogDirectories.of(
        List.of(first.path(), second.path()), List.of(first, second), false, List.of());
  }

  private PartitionLog openIn(LogDirectory directory) {
    return PartitionLog.open(
            directory.logPath(handle.partition()),
            handle.partition(),
            handle.topicId(),
            LogConfig.DEFAULTS,
            Clock.system(),
            OpenState.UNKNOWN)
        .log();
  }

  @Test
  void moveThatCompletesDespiteItsCancellationIsUndone(@TempDir Path root) throws IOException {
    try (LogDirectory first = LogDirectory.open(root.resolve("first"));
        LogDirectory second = LogDirectory.open(root.resolve("second"))) {
      LogDirectories directories = directories(first, second);
      var checkpoints =
          new ReplicaCheckpoints(directories, List::of, Clock.system(), Runnable::run);
      LogMoves moves =
          new LogMoves(
              new AssignedReplicas(),
              directories,
              checkpoints,
              Clock.system(),
              _ -> {},
              Long.MAX_VALUE);
      PartitionLog log = openIn(first);
      ReplicaAssignment.of(handle).placeIn(first);
      RecordingSupervisor.serve(handle, actor.ref());
      moves.move(handle, second, Long.MAX_VALUE);
      actor
          .expectMessageClass(ReplicaCommand.BeginMove.class, PATIENCE)
          .reply()
          .complete(new LogMove(log, handle.topicId(), second, Clock.system()));
      var finish = actor.expectMessageClass(ReplicaCommand.FinishMove.class, PATIENCE);

      moves.move(handle, first, Long.MAX_VALUE);
      assertThat(moves.moving()).isEmpty();
      finish.onMoved().run();
      finish.reply().complete(finish.move().finish(log, 0));

      var back = actor.expectMessageClass(ReplicaCommand.BeginMove.class, PATIENCE);
      assertThat(back.target()).isEqualTo(first);
      moves.cancel(handle.partition());
      back.reply().completeExceptionally(new CancellationException());
      moves.stop();
      log.discard();
    }
  }
}
