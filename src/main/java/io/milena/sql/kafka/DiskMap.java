package io.milena.sql.kafka;

import io.milena.sql.state.TableHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteOptions;

/**
 * A map in the server's temporary directory, which is emptied at each start. Its memory does not
 * depend on its size. This class is not thread-safe.
 */
final class DiskMap implements TableDiff.SortedBytes, TableHistory.Store, AutoCloseable {

  private static final long WRITE_BUFFER_BYTES = 16 << 20;

  static {
    RocksDB.loadLibrary();
  }

  private final Path directory = Files.createTempDirectory("rows");
  private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
  private final Options options =
      new Options()
          .setCreateIfMissing(true)
          .setAvoidFlushDuringShutdown(true)
          .setWriteBufferSize(WRITE_BUFFER_BYTES)
          .setTableFormatConfig(new BlockBasedTableConfig().setCacheIndexAndFilterBlocks(true));
  private final RocksDB db;

  DiskMap() throws IOException {
    try {
      db = RocksDB.open(options, directory.toString());
    } catch (RocksDBException failure) {
      release();
      throw failed(failure);
    }
  }

  @Override
  public void put(byte[] key, byte @Nullable [] value) {
    try {
      if (value == null) {
        db.delete(unlogged, key);
      } else {
        db.put(unlogged, key, value);
      }
    } catch (RocksDBException failure) {
      throw failed(failure);
    }
  }

  @Override
  public void forEach(BiConsumer<byte[], byte[]> action) {
    scan(
        new byte[0],
        (key, value) -> {
          action.accept(key, value);
          return true;
        });
  }

  @Override
  public void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) {
    try (RocksIterator entries = db.newIterator()) {
      entries.seek(from);
      while (entries.isValid() && visitor.test(entries.key(), entries.value())) {
        entries.next();
      }
      entries.status();
    } catch (RocksDBException failure) {
      throw failed(failure);
    }
  }

  @Override
  public Map.@Nullable Entry<byte[], byte[]> floor(byte[] key) {
    try (RocksIterator entries = db.newIterator()) {
      entries.seekForPrev(key);
      entries.status();
      return entries.isValid() ? Map.entry(entries.key(), entries.value()) : null;
    } catch (RocksDBException failure) {
      throw failed(failure);
    }
  }

  private StatementException failed(RocksDBException failure) {
    return new StatementException(
        "Cannot store rows in %s: %s. Check that disk.".formatted(directory, failure.getMessage()),
        failure);
  }

  @Override
  public void close() throws IOException {
    db.close();
    release();
  }

  private void release() throws IOException {
    unlogged.close();
    options.close();
    Utils.delete(directory.toFile());
  }
}
