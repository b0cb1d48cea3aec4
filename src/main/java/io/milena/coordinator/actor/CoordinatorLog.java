package io.milena.coordinator.actor;

import io.milena.common.Clock;
import io.milena.coordinator.Coordinated;
import io.milena.coordinator.CoordinatorKind;
import io.milena.coordinator.CoordinatorRecord;
import io.milena.coordinator.Effects;
import io.milena.coordinator.Moment;
import io.milena.coordinator.Notice;
import io.milena.log.batch.AppendOrigin;
import io.milena.log.batch.AppendOutcome;
import io.milena.log.batch.BatchLayout;
import io.milena.log.segment.FileRegion;
import io.milena.log.segment.LogView;
import io.milena.log.segment.RegionReader;
import io.milena.replication.Replica;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partition of a coordinator's topic in one leadership of this node: what the coordinator reads
 * at the start and writes to afterwards. Any thread.
 */
final class CoordinatorLog {

  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorLog.class);

  /** How much is read at a time; a larger batch is read whole all the same. */
  private static final int READ_BYTES = 1 << 20;

  private static final short ALL_IN_SYNC_REPLICAS = -1;

  /** Nobody looks at the sequences of coordinators, but Kafka's classes want one. */
  private static final int ANY_SEQUENCE = 0;

  private final Replica replica;
  private final int leaderEpoch;
  private final CoordinatorKind kind;
  private final Clock clock;

  /**
   * @param leaderEpoch the leadership this is for: writes in any other are refused
   */
  CoordinatorLog(Replica replica, int leaderEpoch, CoordinatorKind kind, Clock clock) {
    this.replica = replica;
    this.leaderEpoch = leaderEpoch;
    this.kind = kind;
    this.clock = clock;
  }

  Replica replica() {
    return replica;
  }

  /** Number of the partition. */
  int partition() {
    return replica.partition().partition();
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  CoordinatorKind kind() {
    return kind;
  }

  Moment now() {
    return new Moment(clock.monotonicNanos() / 1_000_000, clock.wallClockMs());
  }

  /**
   * Writes records as one batch.
   *
   * @return NONE once every in-sync replica has them, or why that failed; never fails otherwise
   */
  CompletableFuture<Errors> append(Effects.Append append) {
    long timestampMs = clock.wallClockMs();
    List<CoordinatorRecord> records = append.records();
    SimpleRecord[] batch = new SimpleRecord[records.size()];
    for (int i = 0; i < batch.length; i++) {
      CoordinatorRecord record = records.get(i);
      batch[i] = new SimpleRecord(timestampMs, kind.encodeKey(record), kind.encodeValue(record));
    }
    Effects.Producer producer = append.producer();
    MemoryRecords encoded =
        producer == null
            ? MemoryRecords.withRecords(Compression.NONE, batch)
            : MemoryRecords.withTransactionalRecords(
                Compression.NONE, producer.id(), producer.epoch(), ANY_SEQUENCE, batch);
    return append(
        append.requiresSync() ? BatchLayout.requireSync(encoded) : encoded,
        producer == null ? AppendOrigin.COORDINATOR : AppendOrigin.within(producer.verification()));
  }

  /** Writes the end of a transaction; answers as {@link #append(Effects.Append)} does. */
  CompletableFuture<Errors> append(TransactionMarker marker) {
    return append(marker.toRecords(clock.wallClockMs()), marker.origin());
  }

  private CompletableFuture<Errors> append(MemoryRecords records, AppendOrigin origin) {
    return replica
        .append(
            records, leaderEpoch, origin, ALL_IN_SYNC_REPLICAS, kind.settings().writeTimeoutMs())
        .handle((outcome, failure) -> {
          if (failure != null) {
            return Errors.forException(failure);
          }
          return switch (outcome) {
            case AppendOutcome.Appended _, AppendOutcome.Duplicate _ -> Errors.NONE;
            case AppendOutcome.Rejected rejected -> rejected.error();
            case AppendOutcome.Unverified _ -> Errors.INVALID_TXN_STATE; // It has ended.
          };
        })
        .toCompletableFuture();
  }

  /**
   * Reads every record there is and replays it. Blocks on the disk.
   *
   * @param wanted keys of what is to be loaded
   * @return what exists, by key, not yet resumed
   */
  Map<String, Coordinated> load(Predicate<String> wanted) throws IOException {
    LogView log = replica.view().log();
    Replay replay = new Replay(wanted);
    long offset = log.logStartOffset();
    long endOffset = log.logEndOffset();
    while (offset < endOffset) {
      FileRegion region = log.read(offset, READ_BYTES, endOffset, true);
      MemoryRecords records = RegionReader.read(region);
      long nextOffset = offset;
      for (MutableRecordBatch batch : records.batches()) {
        if (!batch.isValid()) {
          leaveOut(batch);
        } else {
          replay.take(batch, offset);
        }
        nextOffset = Math.max(nextOffset, batch.nextOffset());
      }
      if (nextOffset == offset) {
        // Compaction may have emptied the tail: nothing is left to read.
        break;
      }
      offset = nextOffset;
    }
    return replay.found();
  }

  /** Another replica leads if one is in sync; else it goes on from what is sound. */
  private void leaveOut(MutableRecordBatch damaged) {
    replica.suspect(damaged.baseOffset());
    LOG.error(
        "{} is damaged from offset {} to {}: what was written there is lost, and its coordinator"
            + " goes on from what came before",
        replica.partition(),
        damaged.baseOffset(),
        damaged.lastOffset());
  }

  /** Builds what is coordinated from its records. */
  private final class Replay {

    private final Predicate<String> wanted;
    private final Map<String, Coordinated> found = new HashMap<>();

    /** Keys that have records within open transactions, by producer. */
    private final Map<Long, Set<String>> undecided = new HashMap<>();

    Replay(Predicate<String> wanted) {
      this.wanted = wanted;
    }

    void take(RecordBatch batch, long fromOffset) {
      if (batch.isControlBatch()) {
        end(batch);
        return;
      }
      for (Record record : batch) {
        if (record.offset() >= fromOffset) {
          take(record, batch);
        }
      }
    }

    private void end(RecordBatch control) {
      for (Record marker : control) {
        ControlRecordType type = ControlRecordType.parse(marker.key());
        if (type == ControlRecordType.COMMIT || type == ControlRecordType.ABORT) {
          boolean committed =
              EndTransactionMarker.deserialize(marker).controlType() == ControlRecordType.COMMIT;
          Notice ended = new Notice.TransactionEnded(control.producerId(), committed);
          Set<String> keys = undecided.remove(control.producerId());
          if (keys != null) {
            keys.forEach(key -> coordinated(key).take(ended, now()));
          }
        }
      }
    }

    private void take(Record record, RecordBatch batch) {
      if (!record.hasKey()) {
        LOG.warn(
            "{} has a record without a key at {}; left out", replica.partition(), record.offset());
        return;
      }
      CoordinatorRecord decoded;
      try {
        decoded = kind.decode(record.key(), record.hasValue() ? record.value() : null);
      } catch (RuntimeException unreadable) {
        throw new IllegalStateException(
            "cannot read the record at offset " + record.offset() + " of " + replica.partition(),
            unreadable);
      }
      String unknown = decoded.unknown();
      if (unknown != null) {
        LOG.warn("{} has {} at {}; left out", replica.partition(), unknown, record.offset());
      } else if (!wanted.test(decoded.key())) {
        return;
      } else if (batch.isTransactional()) {
        coordinated(decoded.key()).replay(decoded, batch.producerId());
        undecided.computeIfAbsent(batch.producerId(), _ -> new HashSet<>()).add(decoded.key());
      } else {
        coordinated(decoded.key()).replay(decoded);
      }
    }

    private Coordinated coordinated(String key) {
      return found.computeIfAbsent(key, kind::create);
    }

    Map<String, Coordinated> found() {
      found.values().removeIf(each -> !each.exists());
      return found;
    }
  }
}
