package io.milena.storage;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.network.ManualClock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Applies random operations to a real log on an in-memory disk, and keeps its checkpoints. */
final class RandomLog {

  static final TopicPartition PARTITION = new TopicPartition("t", 0);
  static final Uuid TOPIC_ID = new Uuid(0x1234_5678_9abc_def0L, 0x0fed_cba9_8765_4321L);

  private static final long NOW_MS = 1_000_000;

  final MemoryDisk disk = new MemoryDisk(() -> NOW_MS);
  final List<MemoryDisk> backups = new ArrayList<>();

  private final Random random;
  private final LogConfig config;

  /** The next sequence number of each producer that has an open transaction. */
  private final Map<Long, Integer> sequences = new HashMap<>();

  PartitionLog log;

  /** The checkpoints with which the log is opened next. */
  OpenState state = OpenState.UNKNOWN;

  private PendingFlush running;
  private int epoch;
  private long nextProducerId;
  private long committed;
  private long timestampMs = NOW_MS;

  RandomLog(Random random) {
    this.random = random;
    this.config =
        LogConfig.of(
            Map.of(
                "segment.bytes",
                String.valueOf(600 + random.nextInt(1_500)),
                "index.interval.bytes",
                String.valueOf(50 + random.nextInt(300)),
                "cleanup.policy",
                random.nextBoolean() ? "compact,delete" : "delete",
                "min.cleanable.dirty.ratio",
                "0",
                "retention.ms",
                "-1",
                "retention.bytes",
                random.nextBoolean() ? "3000" : "-1"));
    this.log = open(disk).log();
  }

  /** Opens the log on the disk or on a copy of it. */
  PartitionLog.Opened open(MemoryDisk on) {
    return open(on, state);
  }

  PartitionLog.Opened open(MemoryDisk on, OpenState with) {
    return PartitionLog.open(
        on.root().resolve(PARTITION.toString()),
        PARTITION,
        TOPIC_ID,
        config,
        new ManualClock(),
        with);
  }

  /** Continues with a log that has been opened again, as the leader of a new epoch. */
  void resume(PartitionLog reopened) {
    log = reopened;
    running = null;
    committed = Math.min(committed, log.logEndOffset());
    state = new OpenState(log.recoveryPoint(), log.manifestNumber(), false);
    newEpoch();
  }

  void step() throws IOException, InterruptedException {
    switch (random.nextInt(40)) {
      case 0, 1 -> newEpoch();
      case 2 -> log.flush(log.logEndOffset());
      case 3, 4, 5, 6 -> flushInBackground();
      case 7 -> checkpoint(log.recoveryPoint());
      case 8 -> log.enforceRetention(NOW_MS, NOW_MS, commit()).run();
      case 9, 10 -> compact();
      case 11 -> truncate();
      case 12 -> log.roll(NOW_MS).run();
      case 13, 14 -> backups.add(disk.copy());
      case 15 -> deleteRecords();
      case 16, 17, 18, 19 -> endTransaction();
      case 20, 21, 22, 23, 24 -> appendToTransaction();
      default -> append(Batches.batch().of(records()), AppendOrigin.CLIENT);
    }
  }

  private void newEpoch() {
    epoch += 1 + random.nextInt(2);
    sequences.clear();
    log.activeProducers().stream()
        .filter(producer -> producer.openTransactionFirstOffset() >= 0)
        .forEach(producer -> sequences.put(producer.producerId(), producer.lastSequence() + 1));
  }

  /** Other operations happen between the preparation of a flush and its execution. */
  private void flushInBackground() {
    if (running == null) {
      running = log.prepareFlush(random.nextBoolean() ? log.activeBaseOffset() : Long.MAX_VALUE);
    } else {
      running.run();
      log.completeFlush(running).run();
      running = null;
    }
  }

  private void checkpoint(long recoveryPoint) {
    state = new OpenState(recoveryPoint, log.manifestNumber(), false);
  }

  private long commit() {
    committed = log.logEndOffset();
    log.onHighWatermark(committed);
    return committed;
  }

  private void compact() throws IOException, InterruptedException {
    long highWatermark = commit();
    CleanableLog cleanable =
        CleanableLog.snapshot(
                log, log.firstUnstableOffset().orElse(highWatermark), highWatermark, NOW_MS)
            .run();
    if (config.compact() && cleanable.isDue()) {
      cleanable.compact(1 << 12, _ -> true, NOW_MS, true, LogFixtures.owner(log));
    }
  }

  private void truncate() {
    if (random.nextInt(10) == 0) {
      checkpoint(0);
      log.truncateFullyAndStartAt(log.logEndOffset() + random.nextInt(20)).run();
      commit();
    } else if (committed < log.logEndOffset()) {
      long offset = random.nextLong(committed, log.logEndOffset());
      checkpoint(Math.min(state.recoveryPoint(), committed));
      log.truncateTo(offset).run();
    }
    newEpoch();
  }

  private void deleteRecords() {
    if (random.nextInt(3) == 0) {
      log.flush(commit());
      log.advanceLogStartOffset(random.nextLong(committed + 1)).run();
    }
  }

  private void appendToTransaction() {
    long producerId = sequences.isEmpty() || random.nextInt(4) == 0 ? nextProducerId++ : anyOpen();
    int sequence = sequences.getOrDefault(producerId, 0);
    SimpleRecord[] records = records();
    sequences.put(producerId, sequence + records.length);
    append(
        Batches.batch().by(producerId, 0, sequence).transactional().of(records),
        AppendOrigin.COORDINATOR);
  }

  private void endTransaction() {
    if (!sequences.isEmpty()) {
      long producerId = anyOpen();
      sequences.remove(producerId);
      ControlRecordType type =
          random.nextInt(3) == 0 ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
      append(Batches.marker(0, producerId, 0, 0, type), AppendOrigin.COORDINATOR);
    }
  }

  private long anyOpen() {
    return List.copyOf(sequences.keySet()).get(random.nextInt(sequences.size()));
  }

  private SimpleRecord[] records() {
    SimpleRecord[] records = new SimpleRecord[1 + random.nextInt(3)];
    for (int i = 0; i < records.length; i++) {
      timestampMs += random.nextInt(-5, 10);
      records[i] = Batches.record(timestampMs, "k" + random.nextInt(8), "v" + random.nextInt(10));
    }
    return records;
  }

  private void append(MemoryRecords records, AppendOrigin origin) {
    AppendOutcome outcome = log.appendAsLeader(records, epoch, origin, NOW_MS).run();
    if (!(outcome instanceof AppendOutcome.Appended)) {
      throw new AssertionError(outcome);
    }
  }
}
