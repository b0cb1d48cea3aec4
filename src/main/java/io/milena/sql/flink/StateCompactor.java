package io.milena.sql.flink;

import java.io.IOException;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.flink.state.rocksdb.RocksDBKeyedStateBackend;
import org.apache.flink.state.rocksdb.RocksDBKeyedStateBackend.RocksDbKvStateInfo;
import org.apache.flink.util.ResourceGuard;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites the files of an operator's database while the operator runs, so that they no longer
 * contain what it has deleted or overwritten. The next checkpoints consist of the new files.
 * RocksDB's own periodic compaction has no deadline, because it does not start in an idle database.
 */
final class StateCompactor {

  /** A manifest names the first and the last key of each file that has existed since it began. */
  static final int MANIFEST_BYTES_MAX = 4 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(StateCompactor.class);

  /** The restored files can be of any age, but a job that has just started is busy. */
  private static final Duration FIRST_DELAY = Duration.ofMinutes(10);

  /** The time for which a compaction can delay the end of its task. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final RocksDB db;
  private final ResourceGuard guard;
  private final Map<?, ?> states;

  /** Only the thread of the current compaction uses this. */
  private long compactedSequence = -1;

  private StateCompactor(RocksDBKeyedStateBackend<?> backend) throws IOException {
    db = field(backend, "db", RocksDB.class);
    guard = field(backend, "rocksDBResourceGuard", ResourceGuard.class);
    states = field(backend, "kvStateInformation", Map.class);
  }

  /** Flink has no interface for a compaction of all states that can be canceled. */
  private static <T> T field(RocksDBKeyedStateBackend<?> backend, String name, Class<T> type)
      throws IOException {
    try {
      Field field = RocksDBKeyedStateBackend.class.getDeclaredField(name);
      field.setAccessible(true);
      return type.cast(field.get(backend));
    } catch (ReflectiveOperationException missing) {
      backend.dispose();
      throw new IOException("This version of Flink is not supported: " + missing);
    }
  }

  /** Compacts the database at an interval, until the backend is disposed. */
  static void start(RocksDBKeyedStateBackend<?> backend, Duration interval) throws IOException {
    StateCompactor compactor = new StateCompactor(backend);
    Thread.ofVirtual().name("sql-erasure-timer").start(() -> compactor.run(interval));
  }

  private void run(Duration interval) {
    try (CompactRangeOptions options = new CompactRangeOptions()) {
      // Otherwise, a file with deleted keys could be moved to the last level without a rewrite.
      options.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
      options.setCanceled(false); // This allocates the flag that a running compaction watches.
      long dueNanos = System.nanoTime() + Collections.min(List.of(FIRST_DELAY, interval)).toNanos();
      while (!guard.isClosed()) {
        Thread.sleep(CHECK_INTERVAL);
        if (System.nanoTime() - dueNanos >= 0) {
          dueNanos = System.nanoTime() + interval.toNanos();
          Thread compaction =
              Thread.ofPlatform().name("sql-erasure").daemon().start(() -> compact(options));
          while (!compaction.join(CHECK_INTERVAL)) {
            options.setCanceled(guard.isClosed());
          }
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void compact(CompactRangeOptions options) {
    try (ResourceGuard.Lease _ = guard.acquireResource()) {
      long sequence = db.getLatestSequenceNumber();
      if (sequence != compactedSequence) {
        for (Object state : List.copyOf(states.values())) {
          ColumnFamilyHandle family = ((RocksDbKvStateInfo) state).columnFamilyHandle;
          db.compactRange(family, null, null, options);
        }
        replaceManifest();
        compactedSequence = sequence;
      }
    } catch (IOException | RocksDBException | RuntimeException failure) {
      if (!guard.isClosed()) {
        LOG.error("Cannot erase the deleted rows from the state of a query", failure);
      }
    }
  }

  /** RocksDB begins a manifest only if the last one is full. Setting an option adds an entry. */
  private void replaceManifest() throws RocksDBException {
    List<String> old = manifest();
    for (int i = 0; i < MANIFEST_BYTES_MAX && manifest().equals(old) && !guard.isClosed(); i++) {
      db.setOptions(
          db.getDefaultColumnFamily(),
          MutableColumnFamilyOptions.builder().setDisableAutoCompactions(false).build());
    }
  }

  private List<String> manifest() throws RocksDBException {
    return db.getLiveFiles(false).files.stream().filter(name -> name.contains("MANIFEST")).toList();
  }
}
