package io.milena.replication.actor.scrub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TestReplicaSets;
import io.milena.node.Await;
import io.milena.storage.scrub.RepairSources.Source;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the choice of repair sources, the schedule and pace of a pass, and the cursor file. */
class ScrubRulesTest {

  private static ReplicaSetImage ledByNode1(Integer... isr) {
    return TestReplicaSets.of(0, List.of(1, 2, 3), 1, 0, List.of(isr)).build();
  }

  @Test
  void leaderIsRecopiedFromAnyInSyncReplicaAndFollowerOnlyFromLeader() {
    assertThat(ReplicaSources.of(ledByNode1(1, 3), 1, 1))
        .containsExactly(new Source(3, true, true), new Source(2, false, false));
    assertThat(ReplicaSources.of(ledByNode1(1, 2, 3), 2, 2))
        .containsExactly(new Source(1, true, true), new Source(3, true, false));
  }

  @Test
  void offlineReplicaMayProvideBatchesButIsNeitherAwaitedNorCopied() {
    List<Integer> both = List.of(1, 2);
    ReplicaSetImage set =
        TestReplicaSets.of(0, both, 1, 0, List.of(1))
            .replica(2, it -> it.withOffline(true))
            .build();
    assertThat(ReplicaSources.of(set, 1, 1)).containsExactly(new Source(2, false, false));
  }

  @Test
  void replicaThatProducersNeedIsNotRecopied() {
    assertThat(ReplicaSources.of(ledByNode1(1, 2), 2, 2)).noneMatch(Source::allowsRecopy);
    assertThat(ReplicaSources.of(ledByNode1(1, 2), 3, 2)).anyMatch(Source::allowsRecopy);
  }

  @Test
  void replicaIsRecopiedIfTheIsrCanNeverHaveASpareOne() {
    assertThat(ReplicaSources.of(ledByNode1(1, 2, 3), 2, 3)).anyMatch(Source::allowsRecopy);
  }

  @Test
  void passIsSpreadOverTheIntervalWithinTheLimits() {
    ScrubSettings settings = new ScrubSettings(Duration.ofSeconds(1_000), 10 << 20);
    assertThat(settings.bytesPerSecond(4_000_000_000L, false)).isEqualTo(5_000_000);
    assertThat(settings.bytesPerSecond(1_000, false)).isEqualTo(1 << 20);
    assertThat(settings.bytesPerSecond(1L << 40, false)).isEqualTo(10 << 20);
    assertThat(settings.bytesPerSecond(1L << 40, true)).isEqualTo(10 << 20);
  }

  @Test
  void withoutALimitTheRateFollowsTheStoredBytes() {
    ScrubSettings settings = new ScrubSettings(Duration.ofDays(14), ScrubSettings.AUTOMATIC);
    long stored = 100L << 40;
    for (boolean isRequested : new boolean[] {false, true}) {
      assertThat(Duration.ofSeconds(stored / settings.bytesPerSecond(stored, isRequested)))
          .isBetween(Duration.ofDays(11), Duration.ofDays(12));
    }
    assertThat(settings.bytesPerSecond(1_000, false)).isEqualTo(1 << 20);
    assertThat(settings.bytesPerSecond(1_000, true)).isEqualTo(10 << 20);
    assertThat(
            new ScrubSettings(Duration.ZERO, ScrubSettings.AUTOMATIC).bytesPerSecond(stored, true))
        .isEqualTo(10 << 20);
  }

  @Test
  void overduePassStartsAutomatically(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("cursor");
    ScrubCursor.NONE.started(1, false).completed(2).write(file);
    Thread starter = Thread.currentThread();
    long laterMs = Duration.ofDays(15).toMillis();
    // The scrubber's thread finds that the startup delay and the interval have passed.
    Clock clock =
        new Clock() {
          @Override
          public long wallClockMs() {
            return Thread.currentThread().equals(starter) ? 3 : laterMs;
          }

          @Override
          public long monotonicNanos() {
            return 0;
          }
        };
    PeerReader noPeers =
        (_, _, _, _, _) -> {
          throw new IOException("no peers");
        };
    Scrubber scrubber =
        new Scrubber(
            List::of,
            new CorruptionRepairs(
                1,
                () -> MetadataImage.EMPTY,
                noPeers,
                _ -> {},
                _ -> {},
                new TaskFailures(clock),
                clock,
                Runnable::run),
            new ScrubSettings(Duration.ofDays(14), 1 << 20),
            file,
            new TaskFailures(clock),
            clock);
    scrubber.start();
    Await.until(() -> scrubber.status().completedMs() == laterMs, "a pass");
    scrubber.stop();
    assertThat(ScrubCursor.read(file).startedMs()).isEqualTo(laterMs);
  }

  @Test
  void passIsReportedWhileItFailsAndResumesAfterwards(@TempDir Path directory) {
    Clock clock = Clock.system();
    TaskFailures failures = new TaskFailures(clock);
    AtomicBoolean isBroken = new AtomicBoolean(true);
    PeerReader noPeers =
        (_, _, _, _, _) -> {
          throw new IOException("no peers");
        };
    Scrubber scrubber =
        new Scrubber(
            () -> {
              if (isBroken.get()) {
                throw new IllegalStateException("injected");
              }
              return List.of();
            },
            new CorruptionRepairs(
                1,
                () -> MetadataImage.EMPTY,
                noPeers,
                _ -> {},
                _ -> {},
                new TaskFailures(clock),
                clock,
                Runnable::run),
            new ScrubSettings(Duration.ZERO, 1 << 20),
            directory.resolve("cursor"),
            failures,
            clock);
    scrubber.start();
    try {
      scrubber.requestPass();
      Await.until(() -> failures.current().toString().contains("injected"), "the failure");
      isBroken.set(false);
      Await.until(() -> failures.current().isEmpty(), "the recovery");
      assertThat(scrubber.status().completedMs()).isPositive();
    } finally {
      scrubber.stop();
    }
  }

  @Test
  void cursorSurvivesRestart(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("cursor");
    assertThat(ScrubCursor.read(file)).isEqualTo(ScrubCursor.NONE);
    ScrubCursor running =
        ScrubCursor.NONE.started(5, true).advanced(new TopicPartition("a.b", 3), 42, 1_000, 1);
    for (ScrubCursor cursor : List.of(running, running.completed(9))) {
      cursor.write(file);
      assertThat(ScrubCursor.read(file)).isEqualTo(cursor);
    }
    Files.writeString(file, "0\n1\n");
    assertThatIOException().isThrownBy(() -> ScrubCursor.read(file));
  }
}
