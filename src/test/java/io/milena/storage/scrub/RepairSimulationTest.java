package io.milena.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.storage.Batches;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RepairOutcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Corrupts the files of real replicas, which have different segment boundaries and may have
 * compacted or diverged, and repairs them while sources fail, responses are corrupted and writes
 * are torn. No valid byte may ever change, and a replica may only be copied again from a valid one.
 * Without compaction, replicas that are corrupt in different batches must all be restored in place.
 * A replica that has lost segment files may be discarded only if its source is entirely valid.
 */
@Seeded
class RepairSimulationTest {

  private static final int BATCHES = 60;
  private static final int STEPS = 12;
  private static final int ATTRIBUTES_LOW_BYTE = BatchLayout.ATTRIBUTES + 1;
  private static final int TRANSACTION_FLAGS =
      BatchLayout.TRANSACTIONAL_FLAG | BatchLayout.CONTROL_FLAG;

  @TempDir Path root;

  @Test
  void repairsRestoreCorruptBatchesAndNeverChangeValidOnes() throws Exception {
    Set<RepairOutcome> seen = EnumSet.noneOf(RepairOutcome.class);
    for (long seed : Seeds.range(30)) {
      run(seed, seen);
    }
    if (!Seeds.isReplay()) {
      assertThat(seen).contains(RepairOutcome.REPAIRED, RepairOutcome.POSTPONED);
    }
  }

  private void run(long seed, Set<RepairOutcome> seen) throws IOException {
    Path directory = root.resolve("seed-" + seed);
    Simulation simulation = new Simulation(new Random(seed), directory, seen);
    try {
      simulation.run();
    } catch (AssertionError | Exception failure) {
      throw new AssertionError("replay with -Dmilena.seed=" + seed, failure);
    } finally {
      simulation.replicas.forEach(replica -> replica.log.discard());
      LogFiles.deleteRecursively(directory);
    }
  }

  private static final class Simulation {
    private final Random random;
    private final Set<RepairOutcome> seen;
    private final boolean isCompacted;
    private final boolean lastHasDiverged;
    private final boolean isDamageDisjoint;
    private final List<ScrubbedReplica> replicas = new ArrayList<>();
    private final List<TreeMap<Path, ByteBuffer>> originals = new ArrayList<>();
    private final Map<Long, Integer> sequences = new HashMap<>();
    private final Set<Long> openTransactions = new HashSet<>();

    /** The replica that is corrupt in a batch, by the batch's base offset. */
    private final Map<Long, Integer> damaged = new HashMap<>();

    private boolean hasFaults = true;

    Simulation(Random random, Path directory, Set<RepairOutcome> seen) {
      this.random = random;
      this.seen = seen;
      int count = 2 + random.nextInt(2);
      isCompacted = random.nextInt(4) == 0;
      lastHasDiverged = count == 3 && random.nextInt(3) == 0;
      isDamageDisjoint = random.nextInt(4) > 0;
      for (int i = 0; i < count; i++) {
        replicas.add(
            new ScrubbedReplica(
                directory.resolve("replica-" + i),
                Map.of(
                    "segment.bytes",
                    Integer.toString(2_000 + random.nextInt(8_000)),
                    "index.interval.bytes",
                    Integer.toString(1 + random.nextInt(1_500)),
                    "cleanup.policy",
                    isCompacted ? "compact" : "delete",
                    "min.cleanable.dirty.ratio",
                    "0",
                    "delete.retention.ms",
                    "5")));
      }
    }

    void run() throws Exception {
      write();
      for (int i = 0; i < replicas.size(); i++) {
        assertThat(replicas.get(i).scrub(sourcesOf(i))).as("findings in a valid log").isEmpty();
        readEveryOffset(replicas.get(i).log.view());
        originals.add(replicas.get(i).files());
      }
      for (int i = 0; i < 2 * replicas.size(); i++) {
        damage(random.nextInt(replicas.size()));
      }
      for (int i = 0; i < STEPS; i++) {
        step(random.nextInt(replicas.size()));
        if (random.nextInt(4) == 0) {
          recopyAll(random.nextInt(replicas.size()));
        }
      }
      hasFaults = false;
      boolean isProgressing = true;
      while (isProgressing) {
        isProgressing = false;
        for (int i = 0; i < replicas.size(); i++) {
          isProgressing |= step(i).contains(RepairOutcome.REPAIRED);
        }
      }
      for (int i = 0; i < replicas.size(); i++) {
        boolean mustBeRestored = isDamageDisjoint && !isCompacted && !(lastHasDiverged && i == 2);
        if (mustBeRestored || step(i).isEmpty()) {
          assertThat(isOriginal(i)).as("replica %d is restored, or reports corruption", i).isTrue();
        }
      }
    }

    /** Fails if a read takes a gap that compaction has left for a loss. */
    private static void readEveryOffset(LogView log) throws IOException {
      for (long offset = log.logStartOffset(); offset < log.logEndOffset(); offset++) {
        var _ = log.read(offset, 1, log.logEndOffset(), true);
      }
    }

    private void write() throws Exception {
      int epoch = 0;
      for (int i = 0; i < BATCHES; i++) {
        boolean isTail = lastHasDiverged && i >= BATCHES * 2 / 3;
        epoch += !isTail && random.nextInt(10) == 0 ? 2 : 0;
        long valueSeed = random.nextLong();
        MemoryRecords batch = isTail ? plainBatch(i, valueSeed, 'a') : randomBatch(i, valueSeed);
        for (int r = 0; r < replicas.size(); r++) {
          // The diverged batches have the same offsets and sizes, and only their epoch differs.
          boolean diverges = isTail && r == 2;
          ScrubbedReplica replica = replicas.get(r);
          replica.append(
              diverges ? plainBatch(i, valueSeed, 'b') : batch,
              isTail && !diverges ? epoch + 1 : epoch);
          if (isCompacted && random.nextInt(30) == 0) {
            replica.compact(i);
          }
        }
      }
    }

    private MemoryRecords randomBatch(int nowMs, long valueSeed) {
      long producer = random.nextInt(5);
      if (producer > 1) {
        return plainBatch(nowMs, valueSeed, 'a');
      }
      if (random.nextInt(3) == 0 && openTransactions.remove(producer)) {
        return Batches.marker(
            0,
            producer,
            0,
            0,
            random.nextBoolean() ? ControlRecordType.ABORT : ControlRecordType.COMMIT);
      }
      openTransactions.add(producer);
      SimpleRecord[] records = records(nowMs, valueSeed, 'a');
      int sequence = sequences.merge(producer, records.length, Integer::sum) - records.length;
      return Batches.batch().by(producer, 0, sequence).transactional().of(records);
    }

    private static MemoryRecords plainBatch(int nowMs, long valueSeed, char letter) {
      return Batches.batch().of(records(nowMs, valueSeed, letter));
    }

    private static SimpleRecord[] records(int nowMs, long valueSeed, char letter) {
      Random values = new Random(valueSeed);
      SimpleRecord[] records = new SimpleRecord[1 + values.nextInt(3)];
      Arrays.setAll(
          records,
          _ ->
              Batches.record(
                  nowMs,
                  "key-" + values.nextInt(40),
                  values.nextInt(6) == 0
                      ? null
                      : Character.toString(letter).repeat(1 + values.nextInt(150))));
      return records;
    }

    /** Flips a bit in a header or anywhere, or overwrites a range with zeros or random bytes. */
    private void damage(int number) throws IOException {
      TreeMap<Path, ByteBuffer> files = replicas.get(number).files();
      Path file = List.copyOf(files.keySet()).get(random.nextInt(files.size()));
      ByteBuffer original = originals.get(number).get(file);
      List<Integer> starts = batchPositions(original);
      if (starts.isEmpty()) {
        return;
      }
      byte[] bytes = files.get(file).array();
      int kind = random.nextInt(4);
      int from =
          kind == 0
              ? starts.get(random.nextInt(starts.size())) + random.nextInt(BatchLayout.ATTRIBUTES)
              : random.nextInt(bytes.length);
      int to = kind <= 1 ? from + 1 : Math.min(bytes.length, from + 1 + random.nextInt(900));
      for (int at = from; at < to; at++) {
        bytes[at] =
            (byte)
                (kind <= 1
                    ? bytes[at] ^ (1 << random.nextInt(8))
                    : kind == 2 ? 0 : random.nextInt());
      }
      for (int start : starts) {
        BatchHeader batch = BatchHeader.read(original, start);
        boolean isHit = start < to && from < start + batch.sizeBytes();
        if (isHit
            && isDamageDisjoint
            && damaged.computeIfAbsent(batch.baseOffset(), _ -> number) != number) {
          return;
        }
      }
      store(file, bytes, original);
    }

    /** Writes corrupt bytes, apart from two kinds of corruption that are known limitations. */
    private void store(Path file, byte[] bytes, ByteBuffer original) throws IOException {
      for (int start : batchPositions(original)) {
        // A transactional batch without its flags looks like a placeholder, and is only recopied.
        if ((bytes[start + ATTRIBUTES_LOW_BYTE] & TRANSACTION_FLAGS) == 0) {
          bytes[start + ATTRIBUTES_LOW_BYTE] |=
              (byte) (original.get(start + ATTRIBUTES_LOW_BYTE) & TRANSACTION_FLAGS);
        }
        // Nothing reveals a base offset that has moved within a gap that compaction left.
        if (isCompacted) {
          original.get(start, bytes, start, Long.BYTES);
        }
      }
      ScrubbedReplica.overwrite(file, bytes);
    }

    private static List<Integer> batchPositions(ByteBuffer file) {
      return IntStream.iterate(
              0, at -> at < file.limit(), at -> at + BatchLayout.sizeBytes(file, at))
          .boxed()
          .toList();
    }

    /** Scrubs a replica or repairs it for a reader, and checks the invariants. */
    private List<RepairOutcome> step(int number) throws Exception {
      ScrubbedReplica replica = replicas.get(number);
      TreeMap<Path, ByteBuffer> before = replica.files();
      if (hasFaults && random.nextBoolean()) {
        replica.outcomes.clear();
        replica.scrubWith(sourcesOf(number)).repairAt(random.nextLong(replica.log.logEndOffset()));
      } else {
        replica.scrub(sourcesOf(number));
      }
      seen.addAll(replica.outcomes);
      boolean isTorn = hasFaults && random.nextInt(4) == 0;
      for (Map.Entry<Path, ByteBuffer> file : replica.files().entrySet()) {
        ByteBuffer original = originals.get(number).get(file.getKey());
        byte[] now = file.getValue().array();
        byte[] then = before.get(file.getKey()).array();
        assertThat(now).hasSameSizeAs(then);
        for (int at = 0; at < now.length; at++) {
          if (now[at] != then[at] && now[at] != original.get(at)) {
            throw new AssertionError(
                "a repair wrote a wrong byte at " + at + " of " + file.getKey());
          }
        }
        if (isTorn && now.length > 0) {
          int from = random.nextInt(now.length);
          System.arraycopy(then, from, now, from, Math.min(512, now.length - from));
          store(file.getKey(), now, original);
        }
      }
      if (replica.failure != null) {
        recopy(number);
      }
      return List.copyOf(replica.outcomes);
    }

    /** Decides whether a replica could be discarded if it had lost a file, but leaves it intact. */
    private void recopyAll(int number) throws Exception {
      OfflineRepair repair = OfflineRepair.ofMissingFiles(replicas.get(number).log, 0);
      RepairOutcome outcome = repair.attempt(sourcesOf(number), (_, _) -> {});
      assertThat(repair.truncationOffset() == Long.MAX_VALUE).isEqualTo(outcome.isUnresolved());
      if (!outcome.isUnresolved()) {
        assertThat(isOriginal(sourceOfRecopy(number))).as("the source is valid").isTrue();
      }
    }

    /** Checks that the source has all records that the replica would lose, and restores them. */
    private void recopy(int number) throws IOException {
      ScrubbedReplica replica = replicas.get(number);
      long from = isCompacted ? 0 : replica.failure.firstLostOffset();
      int source = sourceOfRecopy(number);
      for (Map.Entry<Path, ByteBuffer> file : replicas.get(source).files().entrySet()) {
        ByteBuffer original = originals.get(source).get(file.getKey());
        for (int start : batchPositions(original)) {
          BatchHeader batch = BatchHeader.read(original, start);
          assertThat(
                  batch.lastOffset() < from
                      || file.getValue()
                          .slice(start, batch.sizeBytes())
                          .equals(original.slice(start, batch.sizeBytes())))
              .as("the source of a recopy has offset %d", batch.baseOffset())
              .isTrue();
        }
      }
      for (Map.Entry<Path, ByteBuffer> file : originals.get(number).entrySet()) {
        ScrubbedReplica.overwrite(file.getKey(), file.getValue().array());
      }
      replica.failure = null;
    }

    private static int sourceOfRecopy(int number) {
      return number == 0 ? 1 : 0;
    }

    private boolean isOriginal(int number) throws IOException {
      return replicas.get(number).files().equals(originals.get(number));
    }

    private RepairSources sourcesOf(int number) {
      boolean allowsRecopy = hasFaults && random.nextInt(3) == 0;
      List<RepairSources.Source> sources = new ArrayList<>();
      for (int i = 0; i < replicas.size(); i++) {
        if (i != number) {
          sources.add(
              random.nextInt(sources.size() + 1),
              new RepairSources.Source(i, true, allowsRecopy && i == sourceOfRecopy(number)));
        }
      }
      return new RepairSources() {
        @Override
        public List<Source> list() {
          return sources;
        }

        @Override
        public VerifiedBatches read(int nodeId, long offset, boolean withBytes) throws IOException {
          if (hasFaults && random.nextInt(4) == 0) {
            throw new IOException("unreachable");
          }
          VerifiedBatches batches = replicas.get(nodeId).read(offset, withBytes);
          ByteBuffer bytes = batches.bytes();
          if (hasFaults && bytes.hasRemaining() && random.nextInt(4) == 0) {
            int at = random.nextInt(Math.min(bytes.limit(), 300));
            bytes.put(at, (byte) (bytes.get(at) ^ (1 << random.nextInt(8))));
          } else if (hasFaults && bytes.hasRemaining() && random.nextInt(4) == 0) {
            // This can disguise a diverged batch, whose own checksum does not cover its epoch.
            bytes.putInt(BatchLayout.LEADER_EPOCH, bytes.getInt(BatchLayout.LEADER_EPOCH) + 1);
          }
          return batches;
        }
      };
    }
  }
}
