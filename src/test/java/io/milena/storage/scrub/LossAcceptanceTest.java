package io.milena.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.Batches;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Test;

/** Loses a random part of a log with transactions, and reads it as a consumer does. */
@Seeded
class LossAcceptanceTest {

  private static final int PRODUCERS = 3;

  /** This producer keeps its epoch across transactions, as older clients do. */
  private static final int OLD_PRODUCER = 0;

  private static final RepairSources NO_SOURCES =
      new RepairSources() {
        @Override
        public List<Source> list() {
          return List.of();
        }

        @Override
        public VerifiedBatches read(int nodeId, long offset, boolean withBytes) {
          throw new AssertionError("there is no source");
        }
      };

  @Test
  void noAbortedRecordIsVisibleBeforeOrAfterTheAcceptance() throws Exception {
    for (long seed : Seeds.range(150)) {
      History history = new History(new Random(seed));
      ScrubbedReplica replica = history.replica;
      LostRange loss = history.damage();

      Set<Long> before = readCommitted(replica.log.view());
      assertThat(history.committed.keySet()).as("seed %d", seed).containsAll(before);
      assertThat(before)
          .as("seed %d: the records before the loss and its transactions", seed)
          .containsAll(
              history.committed.keySet().stream()
                  .filter(offset -> offset < Math.min(loss.firstOffset(), loss.undecidedOffset()))
                  .toList());

      var accepted = LossAcceptance.run(replica, NO_SOURCES, List.of(loss.firstOffset()), 1);
      replica.reopen(new OpenState(history.endOffset, 0, false));

      assertThat(accepted).as("seed %d", seed).hasSize(1);
      assertThat(replica.firstMissingOffset).as("seed %d", seed).isEmpty();
      assertThat(replica.log.holdLosses()).as("seed %d", seed).isEmpty();
      assertThat(replica.scrub(NO_SOURCES)).as("seed %d", seed).isEmpty();
      replica.log.onHighWatermark(history.endOffset);
      assertThat(replica.log.firstUnstableOffset()).as("seed %d", seed).isEmpty();
      Set<Long> after = readCommitted(replica.log.view());
      assertThat(history.committed.keySet()).as("seed %d", seed).containsAll(after);
      assertThat(after).as("seed %d", seed).containsAll(history.provablyCommitted(loss));
    }
  }

  @Test
  void copyHasTheSameGapAndLeaderEpochs() throws Exception {
    for (long seed : Seeds.range(30)) {
      History history = new History(new Random(seed));
      LostRange loss = history.deleteSegment();
      LogView source = history.replica.log.view();
      var copy = new ScrubbedReplica(new MemoryDisk().root().resolve("t-0"), Map.of());

      for (long next = 0; next < history.endOffset; next = copy.log.logEndOffset()) {
        MemoryRecords gap = source.gapAt(next, false);
        MemoryRecords records =
            gap != null ? gap : RegionReader.read(source.readForFollower(next, 500, true).region());
        assertThat(copy.log.appendAsFollower(records, 1).run())
            .isInstanceOf(AppendOutcome.Appended.class);
      }

      for (boolean isReopened : List.of(false, true)) {
        if (isReopened) {
          copy.log.close();
          copy.reopen(new OpenState(history.endOffset, 0, true));
          assertThat(copy.firstMissingOffset).as("seed %d", seed).isEmpty();
          var _ = copy.log.holdLosses();
        }
        LogView view = copy.log.view();
        assertThat(view.compaction().compactedOffset()).isZero();
        assertThat(readCommitted(view)).as("seed %d", seed).isEqualTo(readCommitted(source));
        for (long offset = 0; offset < history.endOffset; offset++) {
          long each = offset;
          assertThat(view.epochAt(offset)).as("seed %d", seed).isEqualTo(source.epochAt(offset));
          assertThat(view.losses().stream().anyMatch(range -> range.contains(each)))
              .as("seed %d, offset %d", seed, offset)
              .isEqualTo(loss.contains(offset));
        }
      }
    }
  }

  /** A follower that falls behind inherits the compacted offset of its leader. */
  @Test
  void gapOutlastsAnInheritedCompaction() throws Exception {
    History history = new History(new Random(Seeds.single()));
    LostRange loss = history.deleteSegment();
    ScrubbedReplica replica = history.replica;
    replica.log.acceptLoss().run();

    replica.log.updateCompaction(CompactionState.of(history.endOffset, 0, 0)).run();

    assertThatThrownBy(() -> replica.log.view().read(loss.firstOffset(), 1, Long.MAX_VALUE, true))
        .isInstanceOf(CorruptSegmentException.class);
    replica.reopen(new OpenState(history.endOffset, 0, false));
    assertThat(replica.log.holdLosses()).containsExactly(loss);
  }

  /** Returns the offsets that a consumer gets if it seeks past every offset that fails. */
  private static Set<Long> readCommitted(LogView log) throws IOException {
    Set<Long> visible = new TreeSet<>();
    for (long offset = 0; offset < log.logEndOffset(); ) {
      try {
        FileRegion region = log.readVerified(offset, 600, Long.MAX_VALUE, true, new CheckBudget());
        var aborted = new ArrayList<>(log.abortedTransactions(offset, log.offsetBoundOf(region)));
        Set<Long> hidden = new HashSet<>();
        assertThat(region.isEmpty()).isFalse();
        for (RecordBatch batch : RegionReader.read(region).batches()) {
          while (!aborted.isEmpty() && aborted.getFirst().firstOffset() <= batch.lastOffset()) {
            hidden.add(aborted.removeFirst().producerId());
          }
          if (batch.isControlBatch()) {
            if (ControlRecordType.parse(batch.iterator().next().key()) == ControlRecordType.ABORT) {
              hidden.remove(batch.producerId());
            }
          } else if (!hidden.contains(batch.producerId())) {
            batch.forEach(record -> visible.add(record.offset()));
          }
          offset = batch.nextOffset();
        }
      } catch (CorruptSegmentException _) {
        offset++;
      }
    }
    return visible;
  }

  /** A log whose transactions have all ended, and what is known about each record. */
  private static final class History {

    /** The transaction of a record, whose producer is -1 if it has none. */
    private record Outcome(int producer, long markerOffset) {}

    final ScrubbedReplica replica =
        new ScrubbedReplica(new MemoryDisk().root().resolve("t-0"), Map.of());
    final Map<Long, Outcome> committed = new HashMap<>();
    final long endOffset;
    private final Random random;
    private final Map<Integer, List<Long>> open = new HashMap<>();
    private final int[] epochs = new int[PRODUCERS];
    private int leaderEpoch;

    History(Random random) {
      this.random = random;
      for (int i = 1; i <= 40; i++) {
        leaderEpoch += random.nextInt(6) == 0 ? 1 : 0;
        write(random.nextInt(PRODUCERS + 1) - 1);
        if (i % 8 == 0) {
          replica.log.roll(1).run();
        }
      }
      List.copyOf(open.keySet()).forEach(this::end);
      write(-1);
      endOffset = replica.log.logEndOffset();
    }

    private void write(int producer) {
      long offset = replica.log.logEndOffset();
      if (producer < 0) {
        replica.append(Batches.batch().ofCount(1), leaderEpoch);
        committed.put(offset, new Outcome(producer, offset));
      } else if (open.containsKey(producer) && random.nextBoolean()) {
        end(producer);
      } else {
        replica.append(
            Batches.batch().by(producer, epochs[producer], 0).transactional().ofCount(1),
            leaderEpoch);
        open.computeIfAbsent(producer, _ -> new ArrayList<>()).add(offset);
      }
    }

    private void end(int producer) {
      Outcome outcome = new Outcome(producer, replica.log.logEndOffset());
      List<Long> offsets = open.remove(producer);
      boolean commits = random.nextBoolean();
      if (commits) {
        offsets.forEach(offset -> committed.put(offset, outcome));
      }
      epochs[producer] += producer == OLD_PRODUCER ? 0 : 1;
      replica.append(
          MemoryRecords.withEndTransactionMarker(
              1L,
              producer,
              (short) epochs[producer],
              new EndTransactionMarker(
                  commits ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0)),
          leaderEpoch);
    }

    LostRange damage() throws IOException {
      if (random.nextBoolean()) {
        return deleteSegment();
      }
      Path file = closeAndChoose();
      byte[] bytes = Files.readAllBytes(file);
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, bytes);
      return reopen(OpenState.UNKNOWN);
    }

    LostRange deleteSegment() throws IOException {
      Files.delete(closeAndChoose());
      return reopen(new OpenState(endOffset, 0, true));
    }

    private Path closeAndChoose() {
      Path file = new SegmentSnapshot(replica.log).segment(random.nextInt(5)).file();
      replica.log.close();
      return file;
    }

    private LostRange reopen(OpenState state) {
      replica.reopen(state);
      if (replica.log.restoreLostStart().run()) {
        replica.reopen(state);
      }
      List<LostRange> losses = replica.log.holdLosses();
      assertThat(losses).hasSize(1);
      return losses.getFirst();
    }

    /** Returns the committed records of which the remaining batches leave no doubt. */
    List<Long> provablyCommitted(LostRange loss) {
      return committed.keySet().stream()
          .filter(offset -> {
            Outcome outcome = committed.get(offset);
            boolean spansLoss =
                offset < loss.firstOffset() && outcome.markerOffset() >= loss.firstOffset();
            return !loss.contains(offset)
                && !loss.contains(outcome.markerOffset())
                && !(spansLoss && outcome.producer() == OLD_PRODUCER);
          })
          .toList();
    }
  }
}
