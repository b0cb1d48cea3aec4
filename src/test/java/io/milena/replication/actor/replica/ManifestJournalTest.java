package io.milena.replication.actor.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.DispatcherSelector;
import io.milena.common.Clock;
import io.milena.common.ElasticExecutor;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.TestReplicas;
import io.milena.replication.actor.dispatch.NodeDispatchers;
import io.milena.storage.ForgedLogs;
import io.milena.storage.LogCommand;
import io.milena.storage.LogFixtures;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestEvent;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.manifest.ReplayedManifest;
import io.milena.storage.recovery.OpenState;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests replicas on Akka Persistence, wherever its defaults would stop or drop something. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ManifestJournalTest {

  private static final Uuid TOPIC = new Uuid(1, 1);

  private final ActorTestKit testKit = NodeDispatchers.testKit();
  private final AtomicInteger startedBehaviors = new AtomicInteger();
  private final ReplicaActor.Environment environment =
      new RecordingSupervisor()
          .environment(
              Runnable::run,
              actor -> {
                startedBehaviors.incrementAndGet();
                return actor;
              });
  private int partitions;

  @TempDir Path root;

  private record Leader(ReplicaHandle handle, PartitionLog log) {
    CompletableFuture<AppendOutcome> append() {
      return handle
          .append(LogFixtures.batch(1, 1, 1), -1, AppendOrigin.CLIENT, (short) 1, 60_000)
          .toCompletableFuture();
    }

    /** Sends a command that syncs the manifest. */
    CompletableFuture<Boolean> sync() throws Exception {
      var command = new LogCommand.RequireScan(handle.execute(new LogCommand.GetSegments()), 0);
      CompletableFuture<Boolean> reply = new CompletableFuture<>();
      handle.tell(new ReplicaCommand.Execute<>(command, reply));
      return reply;
    }
  }

  @AfterEach
  void shutDown() {
    testKit.shutdownTestKit();
  }

  private ReplicaHandle start() {
    ReplicaHandle handle = TestReplicas.handle(new TopicPartition("t", partitions++), TOPIC);
    var _ =
        testKit.spawn(
            ReplicaActor.create(handle, environment),
            DispatcherSelector.fromConfig("milena.replica-dispatcher"));
    return handle;
  }

  private static PartitionLog open(
      ReplicaHandle handle, Path directory, ReplayedManifest manifest) {
    return PartitionLog.open(
            directory,
            handle.partition(),
            manifest,
            handle.config().log(),
            Clock.system(),
            OpenState.UNKNOWN)
        .log();
  }

  private static ReplayedManifest replay(ReplicaHandle handle, Path directory) {
    return handle.replay(directory).toCompletableFuture().join();
  }

  private static ReplayedManifest read(Path directory, ManifestFile.Writer writer)
      throws IOException {
    return ReplayedManifest.read(directory, TOPIC, 0, writer);
  }

  private Leader lead(Path disk) {
    ReplicaHandle handle = start();
    Path directory = disk.resolve(handle.partition().toString());
    return lead(handle, open(handle, directory, replay(handle, directory)));
  }

  private static Leader lead(ReplicaHandle handle, PartitionLog log) {
    handle.tell(new ReplicaCommand.Opened(log, log.logEndOffset(), List.of()));
    handle.tell(new ReplicaCommand.Lead(7, List.of(1), List.of(1), 1));
    handle.producers().toCompletableFuture().join();
    return new Leader(handle, log);
  }

  /**
   * A sync ends by taking the lock of its file, so holding that lock stalls the journal's thread.
   */
  private static void whileSyncsStall(List<Leader> stalled, Executable test) throws Throwable {
    if (stalled.isEmpty()) {
      test.execute();
    } else {
      synchronized (stalled.getFirst().log().manifest()) {
        whileSyncsStall(stalled.subList(1, stalled.size()), test);
      }
    }
  }

  @Test
  void onlyTheFirstAppendOfAnEpochPersistsEvents() throws Exception {
    Leader leader = lead(root);
    leader.append().join();
    ManifestFile.Content first = ManifestFile.read(leader.log().directory());

    leader.append().join();

    assertThat(first.manifest().epochs().latestEpoch()).isEqualTo(7);
    assertThat(ManifestFile.read(leader.log().directory()).number()).isEqualTo(first.number());
  }

  @Test
  void logThatIsOpenedWithoutAReplayStartsItsBehaviorAtTheFirstEvent() throws Exception {
    ReplicaHandle handle = start();
    Leader leader = lead(handle, open(handle, root, read(root, handle.recoveryWriter())));
    assertThat(startedBehaviors).hasValue(0);

    CompletableFuture<AppendOutcome> first = leader.append();
    leader.append().join();

    assertThat(first).isCompleted();
    assertThat(leader.log().logEndOffset()).isEqualTo(2);
    assertThat(startedBehaviors).hasValue(1);
    assertThat(ForgedLogs.manifest(root).epochs().latestEpoch()).isEqualTo(7);
  }

  @Test
  void replayRestoresTheStateAndRecoveryPersistsThroughTheActor() throws Exception {
    ReplicaHandle handle = start();
    ForgedLogs.write(root, TOPIC, 0, List.of(new ManifestEvent.Restarted(40)));

    ReplayedManifest replayed = replay(handle, root);
    PartitionLog log = open(handle, root, replayed);
    log.truncateFullyAndStartAt(50).run();

    assertThat(log.manifest().state()).isSameAs(replayed.state());
    assertThat(log.manifest().writer()).isNotSameAs(ManifestFile.Writer.DIRECT);
    assertThat(replayed.state().startOffset()).isEqualTo(50);
    assertThat(ForgedLogs.manifest(root).startOffset()).isEqualTo(50);
  }

  @Test
  void logThatIsServedRejectsOtherWriters() throws Exception {
    Leader leader = lead(root);

    assertThatThrownBy(() -> leader.log().confirmEpoch(9).run()).hasMessageContaining("is serving");
  }

  @Test
  void stalledDiskDelaysNoReplicaOnAnother() throws Throwable {
    List<Leader> stalled = new ArrayList<>();
    while (stalled.size() <= ElasticExecutor.THREADS_MAX) {
      stalled.add(lead(root.resolve("stalled")));
    }
    List<CompletableFuture<Boolean>> syncs = new ArrayList<>();

    whileSyncsStall(
        stalled,
        () -> {
          for (Leader each : stalled) {
            syncs.add(each.sync());
          }
          Leader healthy = lead(root.resolve("healthy"));
          assertThat(healthy.append().join()).isInstanceOf(AppendOutcome.Appended.class);
          assertThat(healthy.sync().join()).isTrue();
          assertThat(syncs).noneMatch(CompletableFuture::isDone);
        });

    assertThat(syncs).allMatch(CompletableFuture::join);
  }

  @Test
  void syncOfOneLogDelaysNoOtherOnItsDisk() throws Throwable {
    Leader slow = lead(root);
    Leader other = lead(root);

    whileSyncsStall(
        List.of(slow),
        () -> {
          long number = slow.log().manifest().number();
          CompletableFuture<Boolean> sync = slow.sync();
          assertThat(other.append().join()).isInstanceOf(AppendOutcome.Appended.class);
          assertThat(other.sync().join()).isTrue();
          assertThat(sync).isNotDone();
          while (slow.log().manifest().number() == number) {
            Thread.onSpinWait();
          }
          assertThat(slow.handle().pending()).as("what the disk monitor sees").isNotNull();
        });
  }

  /** Akka's stash would drop all but 4,096 of them, or overflow the stack. */
  @Test
  void everyAppendThatArrivesDuringAWriteIsAnsweredInOrder() throws Throwable {
    Leader leader = lead(root);
    List<CompletableFuture<AppendOutcome>> appends = new ArrayList<>();

    whileSyncsStall(
        List.of(leader),
        () -> {
          var _ = leader.sync();
          IntStream.range(0, 20_000).forEach(_ -> appends.add(leader.append()));
          assertThat(appends.getFirst()).isNotDone();
        });

    for (int offset = 0; offset < appends.size(); offset++) {
      assertThat(appends.get(offset).join())
          .isEqualTo(new AppendOutcome.Appended(offset, offset, -1));
    }
  }

  @Test
  void commandsThatWaitForAWriteAreRejectedWhenTheActorStops() throws Throwable {
    Leader leader = lead(root);

    whileSyncsStall(
        List.of(leader),
        () -> {
          long number = leader.log().manifest().number();
          CompletableFuture<Boolean> sync = leader.sync();
          while (leader.log().manifest().number() == number) {
            Thread.onSpinWait();
          }
          testKit.system().terminate();
          assertThatThrownBy(sync::join).hasCauseInstanceOf(KafkaStorageException.class);
        });
  }

  /** Reading a named pipe blocks until it is opened for writing. */
  @Test
  void stalledReplaysNeitherTimeOutNorDelayOthers() throws Exception {
    Path stalled = Files.createDirectories(root.resolve("stalled/t-0"));
    Path pipe = stalled.resolve(ManifestFile.NAME);
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    List<CompletableFuture<ReplayedManifest>> replays = new ArrayList<>();
    while (replays.size() < 60) { // Akka allows 50 by default.
      replays.add(start().replay(stalled).toCompletableFuture());
    }

    assertThat(lead(root.resolve("healthy")).append().join())
        .isInstanceOf(AppendOutcome.Appended.class);

    assertThat(replays).noneMatch(CompletableFuture::isDone);
    assertThat(
            testKit
                .system()
                .settings()
                .config()
                .getDuration(ManifestJournal.PLUGIN + ".recovery-event-timeout"))
        .isGreaterThan(Duration.ofDays(365));
    try (var _ = new RandomAccessFile(pipe.toFile(), "rw")) {
      Files.delete(pipe);
    }
  }

  @Test
  void unreadableOrNonsensicalManifestFailsOnlyItsReplay() throws Exception {
    ReplicaHandle handle = start();
    Path manifest = Files.createDirectory(root.resolve(ManifestFile.NAME));
    assertThatThrownBy(() -> replay(handle, root)).hasCauseInstanceOf(IOException.class);
    Files.delete(manifest);

    ManifestFile file = ManifestFile.create(root, new LogManifest(TOPIC, 0), 1);
    List<ManifestEvent> endWithoutStart = List.of(new ManifestEvent.SwapEnded(true));
    file.prepare(ManifestWrite.required(endWithoutStart)).store(endWithoutStart);
    assertThatThrownBy(() -> replay(handle, root)).hasCauseInstanceOf(NullPointerException.class);

    Files.writeString(manifest, "garbage");
    assertThat(replay(handle, root).stored()).isNull();
  }

  @Test
  void eventsOfAnotherPartitionAreNotApplied() throws Exception {
    ReplicaHandle handle = start();
    Path directory = Files.createDirectory(root.resolve("t-0"));
    ForgedLogs.write(directory, new Uuid(2, 2), 0, List.of(new ManifestEvent.Restarted(40)));

    Leader leader = lead(handle, open(handle, directory, replay(handle, directory)));

    assertThat(leader.append().join()).isEqualTo(new AppendOutcome.Appended(0, 0, -1));
    assertThat(ForgedLogs.manifest(directory).topicId()).isEqualTo(TOPIC);
    assertThat(leader.handle().view().log().latestLeaderEpoch()).isEqualTo(7);
  }

  @Test
  void failedWriteTakesTheReplicaOfflineAndAnswersEveryAppend() throws Exception {
    Leader leader = lead(root);
    Path manifest = leader.log().directory().resolve(ManifestFile.NAME);
    Files.delete(manifest);
    Files.createDirectories(manifest.resolve("obstacle"));

    List<CompletableFuture<AppendOutcome>> appends = List.of(leader.append(), leader.append());

    assertThat(appends)
        .extracting(append -> ((AppendOutcome.Rejected) append.join()).error())
        .containsOnly(Errors.KAFKA_STORAGE_ERROR);
    assertThat(leader.handle().state())
        .isEqualTo(new ReplicaLifecycle.Damaged(new Damage.Unusable()));
    assertThat(leader.handle().pending()).isNull();
    assertThat(leader.log().view().sizeBytes()).isZero();
  }

  @Test
  void fullDiskRejectsADurableDeletionAndKeepsTheReplicaInService() throws Exception {
    MemoryDisk disk = new MemoryDisk();
    Path directory = disk.root().resolve("t-0");
    ReplicaHandle handle = start();
    TestReplicas.configure(
        handle, new ReplicaConfig(LogConfig.of(Map.of("durability", "fsync")), 1));
    PartitionLog log = open(handle, directory, read(directory, ManifestFile.Writer.DIRECT));
    log.appendAsLeader(LogFixtures.batch(1, 300, 1), 7, AppendOrigin.CLIENT, 1).run();
    log.flush(300);
    lead(handle, log);
    AtomicBoolean isFull = new AtomicBoolean(true);
    disk.fillWhen(isFull::get);

    assertThatThrownBy(() ->
            IntStream.range(1, 300)
                .forEach(offset -> handle.deleteRecords(offset).toCompletableFuture().join()))
        .hasCauseInstanceOf(KafkaStorageException.class);

    assertThat(handle.view().role()).isEqualTo(ReplicaRole.LEADER);
    assertThat(handle.view().log().deletedOffset())
        .isPositive()
        .isEqualTo(ForgedLogs.manifest(directory).deletedOffset());
    isFull.set(false);
    assertThat(handle.deleteRecords(300).toCompletableFuture().join()).isEqualTo(300);
    assertThat(ForgedLogs.manifest(directory).deletedOffset()).isEqualTo(300);
  }
}
