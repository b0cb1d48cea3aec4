package io.milena.sql.flink;

import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.runtime.state.AbstractKeyedStateBackend;
import org.apache.flink.runtime.state.StateBackendFactory;
import org.apache.flink.state.rocksdb.EmbeddedRocksDBStateBackend;
import org.apache.flink.state.rocksdb.RocksDBKeyedStateBackend;
import org.apache.flink.state.rocksdb.RocksDBOptionsFactory;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;

/**
 * Flink's RocksDB backend, with a {@link StateCompactor} for each database. It has the same
 * checkpoints, so a job can change between the two.
 */
public final class ErasingStateBackend extends EmbeddedRocksDBStateBackend {

  private static final long serialVersionUID = 1;

  /** A system property of the server. The default leaves half a day for the compaction itself. */
  private static final ConfigOption<Long> INTERVAL_MS =
      ConfigOptions.key("milena.sql.erasure.interval.ms")
          .longType()
          .defaultValue(Duration.ofHours(12).toMillis());

  private final long intervalMs;

  private ErasingStateBackend(
      EmbeddedRocksDBStateBackend original,
      long intervalMs,
      ReadableConfig config,
      ClassLoader loader) {
    super(original, config, loader);
    this.intervalMs = intervalMs;
  }

  /** Returns the time between two compactions of a job's state. */
  public static Duration interval() {
    return Duration.ofMillis(Long.getLong(INTERVAL_MS.key(), INTERVAL_MS.defaultValue()));
  }

  /** Returns the settings that select this backend if the query keeps the rows of a table. */
  static Map<String, String> settings(Translation query) {
    if (query.scans().stream().noneMatch(scan -> scan.kind() == Scan.Kind.CHANGELOG)) {
      return Map.of();
    }
    return Map.of(
        "state.backend.type",
        Factory.class.getName(),
        INTERVAL_MS.key(),
        Long.toString(interval().toMillis()),
        // The lower levels log keys.
        "state.backend.rocksdb.log.level",
        "WARN_LEVEL");
  }

  @Override
  public ErasingStateBackend configure(ReadableConfig config, ClassLoader loader) {
    return new ErasingStateBackend(this, intervalMs, config, loader);
  }

  @Override
  public <K> AbstractKeyedStateBackend<K> createKeyedStateBackend(
      KeyedStateBackendParameters<K> parameters) throws IOException {
    AbstractKeyedStateBackend<K> backend = super.createKeyedStateBackend(parameters);
    StateCompactor.start((RocksDBKeyedStateBackend<K>) backend, Duration.ofMillis(intervalMs));
    return backend;
  }

  /** Creates the backend for Flink. */
  public static final class Factory implements StateBackendFactory<ErasingStateBackend> {
    @Override
    public ErasingStateBackend createFromConfig(ReadableConfig config, ClassLoader loader) {
      EmbeddedRocksDBStateBackend original = new EmbeddedRocksDBStateBackend();
      original.setRocksDBOptions(new SmallManifest());
      return new ErasingStateBackend(original, config.get(INTERVAL_MS), config, loader);
    }
  }

  private record SmallManifest() implements RocksDBOptionsFactory {
    @Override
    public DBOptions createDBOptions(DBOptions options, Collection<AutoCloseable> handles) {
      return options.setMaxManifestFileSize(StateCompactor.MANIFEST_BYTES_MAX);
    }

    @Override
    public ColumnFamilyOptions createColumnOptions(
        ColumnFamilyOptions options, Collection<AutoCloseable> handles) {
      return options;
    }
  }
}
