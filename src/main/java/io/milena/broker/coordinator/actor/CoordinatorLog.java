package io.milena.broker.coordinator.actor;

import io.milena.broker.coordinator.BatchWriter;
import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorKind;
import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.NodeMemory;
import io.milena.common.files.OsError;
import io.milena.replication.Replica;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partition of a coordinator's topic during one leader epoch on this node. The coordinator loads
 * its state from it and then appends to it. This class is thread-safe.
 */
final class CoordinatorLog {

  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorLog.class);

  /** The number of bytes read at a time. A larger batch is still read completely. */
  private static final int READ_BYTES = 1 << 20;

  static final String NO_ROOM_REMEDY =
      NodeMemory.REMEDY + ". The partition is loaded as soon as there is room.";

  private static final short ALL_IN_SYNC_REPLICAS = -1;

  private final Replica replica;
  private final int leaderEpoch;
  private final CoordinatorKind kind;
  private final Clock clock;
  private final TaskFailures failures;

  private final AtomicInteger pendingAppends = new AtomicInteger();
  private volatile boolean isWaiting;

  /**
   * @param leaderEpoch the leader epoch that this instance is valid for. Writes are rejected in any
   *     other epoch.
   */
  CoordinatorLog(
      Replica replica, int leaderEpoch, CoordinatorKind kind, Clock clock, TaskFailures failures) {
    this.replica = replica;
    this.leaderEpoch = leaderEpoch;
    this.kind = kind;
    this.clock = clock;
    this.failures = failures;
  }

  /** Lists a failure of this partition's coordinator in Diagnostics. The caller logs it. */
  void reportFailure(Throwable cause) {
    failures.failedOnce(taskName(), cause);
  }

  /** Lists the partition in Diagnostics as unavailable, until {@link #onLoadEnded}. */
  void reportNotLoaded(String cause, String remedy) {
    isWaiting = true;
    var _ = failures.failed("Loading " + replica.partition(), cause, remedy, () -> isWaiting);
  }

  /** Records that the partition has been loaded, or is no longer needed. */
  void onLoadEnded() {
    isWaiting = false;
  }

  String taskName() {
    return "The coordinator of " + replica.partition();
  }

  Replica replica() {
    return replica;
  }

  /** Returns the partition index. */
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
    return new Moment(
        clock.monotonicNanos() / 1_000_000, clock.wallClockMs(), clock.expiryTimeMs());
  }

  /**
   * Appends records as one batch.
   *
   * @return NONE once every in-sync replica has the records, and otherwise the error. The future
   *     never completes exceptionally.
   */
  CompletableFuture<Errors> append(Effects.Append append) {
    Effects.Producer producer = append.producer();
    MemoryRecords encoded =
        BatchWriter.write(kind, append.records(), producer, clock.wallClockMs());
    return append(
        append.requiresSync() ? BatchLayout.requireSync(encoded) : encoded,
        producer == null ? AppendOrigin.COORDINATOR : AppendOrigin.within(producer.verification()));
  }

  /**
   * Appends a transaction marker. The result is the same as for {@link #append(Effects.Append)}.
   */
  CompletableFuture<Errors> append(TransactionMarker marker) {
    return append(marker.toRecords(clock.wallClockMs()), marker.origin());
  }

  private CompletableFuture<Errors> append(MemoryRecords records, AppendOrigin origin) {
    CompletionStage<AppendOutcome> appended =
        replica.append(
            records, leaderEpoch, origin, ALL_IN_SYNC_REPLICAS, kind.settings().writeTimeoutMs());
    pendingAppends.incrementAndGet();
    return appended
        .handle((outcome, failure) -> {
          pendingAppends.decrementAndGet();
          if (failure != null) {
            return Errors.forException(failure);
          }
          return switch (outcome) {
            case AppendOutcome.Appended _, AppendOutcome.Duplicate _ -> Errors.NONE;
            case AppendOutcome.Rejected rejected -> rejected.error();
            case AppendOutcome.Unverified _ -> Errors.INVALID_TXN_STATE; // Already ended.
          };
        })
        .toCompletableFuture();
  }

  /** Returns whether an append is incomplete, in which case its records may not be readable yet. */
  boolean hasPendingAppends() {
    return pendingAppends.get() > 0;
  }

  /**
   * Reads and replays all records. This method blocks on disk I/O.
   *
   * @param wanted selects the keys to load
   * @param heap counts the entities while they are loaded
   * @return the state machines of the existing entities by key, not yet resumed
   * @throws PartitionHeap.FullException if the node has no room for them
   * @throws IOException if a batch is corrupt or missing, until it is repaired or its loss accepted
   */
  Map<String, CoordinatorStateMachine> load(Predicate<String> wanted, PartitionHeap heap)
      throws IOException {
    LogView log = replica.view().log();
    if (!log.losses().isEmpty()) {
      throw lostAt(log.losses().getFirst().firstOffset());
    }
    Replay replay = new Replay(wanted, heap);
    long offset = log.logStartOffset();
    long endOffset = log.logEndOffset();
    while (offset < endOffset) {
      long nextOffset = replayChunk(log, offset, endOffset, replay);
      if (nextOffset == offset) {
        // Compaction may have removed the tail of the log, so there is nothing more to read.
        break;
      }
      offset = nextOffset;
    }
    return replay.found();
  }

  /** Replays the batches of one read, and returns the offset after them. */
  private long replayChunk(LogView log, long offset, long endOffset, Replay replay)
      throws IOException {
    long nextOffset = offset;
    try {
      FileRegion region = log.read(offset, READ_BYTES, endOffset, true);
      for (MutableRecordBatch batch : RegionReader.read(region).batches()) {
        batch.ensureValid();
        replay.take(batch, offset);
        nextOffset = Math.max(nextOffset, batch.nextOffset());
      }
      return nextOffset;
    } catch (CorruptSegmentException | CorruptRecordException _) {
      throw lostAt(nextOffset);
    } catch (IOException failure) {
      if (OsError.EIO.hasCaused(failure)) {
        var _ = replica.repair(nextOffset);
      }
      throw failure;
    }
  }

  /** Starts a repair, and returns the failure after which loading is retried. */
  private IOException lostAt(long offset) {
    var _ = replica.repair(offset);
    return new IOException(
        "the records at offset %d are corrupt or missing, and are repaired if another replica has them. %s"
            .formatted(offset, LostRange.remedy(replica.partition())));
  }

  /** Rebuilds state machines from their records. */
  private final class Replay {

    private final Predicate<String> wanted;
    private final PartitionHeap heap;
    private final Map<String, CoordinatorStateMachine> found = new HashMap<>();

    /** The keys that have records in open transactions, by producer ID. */
    private final Map<Long, Set<String>> undecided = new HashMap<>();

    Replay(Predicate<String> wanted, PartitionHeap heap) {
      this.heap = heap;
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
          CoordinatorEvent ended =
              new CoordinatorEvent.TransactionEnded(control.producerId(), committed);
          Set<String> keys = undecided.remove(control.producerId());
          if (keys != null) {
            keys.forEach(key -> update(key, entity -> entity.onEvent(ended, now())));
          }
        }
      }
    }

    private void take(Record record, RecordBatch batch) {
      if (!record.hasKey()) {
        LOG.warn(
            "Skipping a record without a key in {} at offset {}",
            replica.partition(),
            record.offset());
        return;
      }
      CoordinatorRecord decoded;
      try {
        decoded = kind.decode(record.key(), record.hasValue() ? record.value() : null);
      } catch (RuntimeException unreadable) {
        throw new IllegalStateException(
            "Failed to read the record at offset " + record.offset() + " of " + replica.partition(),
            unreadable);
      }
      String unknown = decoded.unknown();
      if (unknown != null) {
        LOG.warn(
            "Partition {} contains {} at offset {}; skipping it",
            replica.partition(),
            unknown,
            record.offset());
      } else if (!wanted.test(decoded.key())) {
        return;
      } else if (batch.isTransactional()) {
        update(decoded.key(), entity -> entity.replay(decoded, batch.producerId()));
        undecided.computeIfAbsent(batch.producerId(), _ -> new HashSet<>()).add(decoded.key());
      } else {
        update(decoded.key(), entity -> entity.replay(decoded));
      }
    }

    private void update(String key, Consumer<CoordinatorStateMachine> change) {
      CoordinatorStateMachine entity = found.computeIfAbsent(key, kind::create);
      boolean existed = entity.exists();
      change.accept(entity);
      if (existed && !entity.exists()) {
        found.remove(key);
        heap.remove(key);
      } else {
        // An entity that does not exist yet is retained, because its next record may build on this.
        heap.countLoaded(entity, false);
      }
    }

    Map<String, CoordinatorStateMachine> found() {
      for (Iterator<CoordinatorStateMachine> each = found.values().iterator(); each.hasNext(); ) {
        CoordinatorStateMachine entity = each.next();
        if (!entity.exists()) {
          each.remove();
          heap.remove(entity.key());
        } else if (entity.needsActorOnResume()) {
          heap.countLoaded(entity, true);
        }
      }
      return found;
    }
  }
}
