package io.milena.metadata.actor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Marker;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.Persist;
import io.milena.metadata.raft.RaftConfig;
import io.milena.metadata.raft.core.RaftCore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RaftStorageTest {
  private static final RaftStorage.Past WITH_OTHERS = new RaftStorage.Past.WithOthers();
  private static final String JOURNAL = "metadata/events/%020d.journal".formatted(1);

  @Test
  void soleVoterRefusesAShortenedJournalAndLeavesItUnchanged() throws IOException {
    MemoryDisk disk = bootstrap(Membership.ofVoters(1));
    shorten(disk);
    MemoryDisk before = disk.copy();

    assertThatThrownBy(() -> new SimulatedStorage(disk.root(), WITH_OTHERS))
        .isInstanceOf(RaftStorage.UnrecoverableException.class)
        .hasMessageContainingAll(JOURNAL, "restore a backup");
    assertThat(disk.isSameIn(before, disk.root())).isTrue();
  }

  @Test
  void markerThatWasCreatedAfterItsLastModificationIsRestored(@TempDir Path directory)
      throws IOException {
    var marker = new MarkerFile(directory.resolve(RaftStorage.MARKER_FILE));
    marker.write(1, Marker.INITIAL, MarkerFile.NO_FINGERPRINT);
    assertThat(marker.isRestored()).isFalse();

    FileTime backup = FileTime.fromMillis(1_000_000);
    Files.setLastModifiedTime(marker.path(), backup);
    boolean storesCreationTime = !backup.equals(Files.getAttribute(marker.path(), "creationTime"));
    assertThat(marker.isRestored()).isEqualTo(storesCreationTime);
  }

  @Test
  void powerFailureWhileTheJournalIsSetAsideDoesNotEndTheRecovery() throws IOException {
    boolean hasCrashed = true;
    for (int changes = 0; hasCrashed; changes++) {
      MemoryDisk disk = bootstrap(Membership.ofVoters(1, 2, 3));
      shorten(disk);
      disk.crashAfter(changes);
      try {
        RaftStorage.open(disk.root(), WITH_OTHERS);
        hasCrashed = false;
      } catch (MemoryDisk.ProcessKilled _) {
        assertThat(disk.hasCrashed()).isTrue();
      }
      disk.losePower(new SplittableRandom(changes));

      DurableState state = new SimulatedStorage(disk.root(), WITH_OTHERS).startingState();
      assertThat(state.marker().isRecovering()).as("after %d changes", changes).isTrue();
    }
  }

  /** A killed process leaves its last write in the page cache, where the next one reads it. */
  @Test
  @Seeded
  void stateThatAStartHasReadSurvivesAPowerFailure() {
    var hardState = new HardState(2, 3);
    var change =
        new Persist(
            1,
            Optional.of(hardState),
            OptionalLong.empty(),
            Optional.empty(),
            List.of(),
            Optional.of(new Marker(hardState, LogPosition.START, false, true, false, 5, Map.of())));
    for (long seed : Seeds.range(200)) {
      var random = new SplittableRandom(seed);
      MemoryDisk disk = bootstrap(Membership.ofVoters(1, 2, 3));
      var killed = new SimulatedStorage(disk.root(), WITH_OTHERS);
      disk.crashAfter(random.nextInt(8));
      try {
        killed.persist(change);
      } catch (MemoryDisk.ProcessKilled | CompletionException _) {
        assertThat(disk.hasCrashed()).isTrue();
      }
      disk.killProcess();
      DurableState read = new SimulatedStorage(disk.root(), WITH_OTHERS).startingState();

      disk.losePower(random);

      DurableState kept = new SimulatedStorage(disk.root(), WITH_OTHERS).startingState();
      assertThat(kept.hardState()).as("seed %d", seed).isEqualTo(read.hardState());
      assertThat(kept.marker()).as("seed %d", seed).isEqualTo(read.marker());
    }
  }

  /** The process dies at once, so nothing on the disk records the failure. */
  @Test
  void stateThatAStartHasReadAfterAFailedFlushSurvivesAPowerFailure() {
    int failures = 0;
    for (int failing = 0; failing == failures; failing++) {
      MemoryDisk disk = bootstrap(Membership.ofVoters(1));
      var failed = new SimulatedStorage(disk.root(), WITH_OTHERS);
      var flushesBefore = new AtomicInteger(failing);
      disk.failNextFlush(_ -> flushesBefore.getAndDecrement() == 0);
      try {
        for (int epoch = 2; epoch < 4 * SimulatedStorage.EVENTS_PER_SNAPSHOT; epoch++) {
          failed.persist(voteIn(epoch));
        }
        disk.failNextFlush(_ -> false);
      } catch (UncheckedIOException | CompletionException _) {
        failures++;
      }
      disk.killProcess();

      var restarted = new SimulatedStorage(disk.root(), WITH_OTHERS);

      assertThat(disk.filesWithUnwritablePages()).as("flush %d", failing).isEmpty();
      restarted.persist(voteIn(100));
      disk.losePower(new SplittableRandom(failing));
      assertThat(new SimulatedStorage(disk.root(), WITH_OTHERS).startingState().hardState())
          .as("flush %d", failing)
          .isEqualTo(new HardState(100, 1));
    }
    assertThat(failures).isGreaterThan(100);
  }

  private static Persist voteIn(int epoch) {
    var vote = new HardState(epoch, 1);
    return new Persist(
        epoch,
        Optional.of(vote),
        OptionalLong.empty(),
        Optional.empty(),
        List.of(),
        Optional.of(new Marker(vote, LogPosition.START, true, false, false, 0, Map.of())));
  }

  /** A backup of a running node, or of one that stopped during a write, has such a marker. */
  @Test
  void markerThatLagsTheJournalStillRevealsAnOldCopy() throws IOException {
    MemoryDisk disk = bootstrap(Membership.ofVoters(1, 2, 3));
    Path file = disk.root().resolve(RaftStorage.MARKER_FILE);
    byte[] lagging = Files.readAllBytes(file);
    new SimulatedStorage(disk.root(), WITH_OTHERS)
        .persist(
            new Persist(
                1,
                Optional.of(new HardState(2, 3)),
                OptionalLong.empty(),
                Optional.empty(),
                List.of(),
                Optional.of(Marker.INITIAL)));
    disk.killProcess();
    Files.write(file, lagging);

    long run = new SimulatedStorage(disk.root(), WITH_OTHERS).startingState().marker().run();

    assertThat(Marker.isOldCopy(run, 1)).isTrue();
  }

  /** With the same number of entries, only the fingerprint in the marker reveals the mixture. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void snapshotOfAnotherJournalIsNotCombinedWithTheEvents(int entriesPerEvent) throws IOException {
    MemoryDisk disk = withSnapshot(2, 1);
    assertThat(new SimulatedStorage(disk.root(), WITH_OTHERS).startingState().entries())
        .isNotEmpty();
    disk.killProcess();

    disk.restore(disk.root().resolve("metadata/snapshots"), withSnapshot(3, entriesPerEvent));

    DurableState state = new SimulatedStorage(disk.root(), WITH_OTHERS).startingState();
    assertThat(state.marker().isRecovering()).isTrue();
    assertThat(state.entries()).isEmpty();
  }

  /** Returns a disk with a vote in its snapshot, and with entries before and after the snapshot. */
  private static MemoryDisk withSnapshot(int votedFor, int entriesPerEvent) {
    MemoryDisk disk = bootstrap(Membership.ofVoters(1, 2, 3));
    var storage = new SimulatedStorage(disk.root(), WITH_OTHERS);
    for (long event = 0; event < SimulatedStorage.EVENTS_PER_SNAPSHOT; event++) {
      storage.persist(
          new Persist(
              event,
              event == 0 ? Optional.of(new HardState(1, votedFor)) : Optional.empty(),
              OptionalLong.empty(),
              Optional.empty(),
              LongStream.range(event * entriesPerEvent, (event + 1) * entriesPerEvent)
                  .mapToObj(previous -> new Entry(previous + 1, 1, new EntryPayload.EpochStart()))
                  .toList(),
              Optional.of(Marker.INITIAL)));
    }
    disk.killProcess();
    return disk;
  }

  private static MemoryDisk bootstrap(Membership membership) {
    MemoryDisk disk = new MemoryDisk();
    var storage = new SimulatedStorage(disk.root(), new RaftStorage.Past.None(membership, 7));
    storage.persist(
        new RaftCore(RaftConfig.defaults(1), storage.startingState(), 1).start().persist());
    disk.killProcess();
    return disk;
  }

  private static void shorten(MemoryDisk disk) throws IOException {
    Path file = disk.root().resolve(JOURNAL);
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 20));
    disk.flushAll();
  }
}
