package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.Map;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.MemorySize;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.configuration.StateBackendOptions;
import org.apache.flink.configuration.TaskManagerOptions;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.state.CheckpointableKeyedStateBackend;
import org.apache.flink.runtime.state.ConfigurableStateBackend;
import org.apache.flink.runtime.state.OperatorStateBackend;
import org.apache.flink.runtime.state.StateBackendFactory;
import org.apache.flink.runtime.state.StateBackendLoader;
import org.apache.flink.state.rocksdb.EmbeddedRocksDBStateBackend;
import org.apache.flink.util.DynamicCodeLoadingException;

/**
 * A RocksDB backend with a {@link StateCache} for each operator. It has the same checkpoints, so a
 * job can change between the two.
 */
public record CachingStateBackend(EmbeddedRocksDBStateBackend stored)
    implements ConfigurableStateBackend {
  private static final String STORED_TYPE = "milena.sql.state.backend.type";

  /** Changes the settings of a job, so that its RocksDB backend gets a cache. */
  static void install(Map<String, String> settings) {
    String type = StateBackendOptions.STATE_BACKEND.key();
    settings.put(STORED_TYPE, requireNonNull(settings.get(type)));
    settings.put(type, Factory.class.getName());
    // A cluster could have other defaults, which Flink supports only for its own backends.
    settings.put("state.backend.rocksdb.timer-service.factory", "ROCKSDB");
    settings.put("state.changelog.enabled", "false");
  }

  @Override
  public CachingStateBackend configure(ReadableConfig config, ClassLoader loader) {
    return new CachingStateBackend(stored.configure(config, loader));
  }

  @Override
  public <K> CheckpointableKeyedStateBackend<K> createKeyedStateBackend(
      KeyedStateBackendParameters<K> parameters) throws IOException {
    MemorySize heap =
        parameters
            .getEnv()
            .getTaskManagerInfo()
            .getConfiguration()
            .get(TaskManagerOptions.TASK_HEAP_MEMORY, MemorySize.ZERO);
    return CachingKeyedBackend.of(stored.createKeyedStateBackend(parameters), heap.getBytes());
  }

  @Override
  public OperatorStateBackend createOperatorStateBackend(OperatorStateBackendParameters parameters)
      throws Exception {
    return stored.createOperatorStateBackend(parameters);
  }

  @Override
  public boolean useManagedMemory() {
    return stored.useManagedMemory();
  }

  @Override
  public boolean supportsNoClaimRestoreMode() {
    return stored.supportsNoClaimRestoreMode();
  }

  @Override
  public boolean supportsSavepointFormat(SavepointFormatType format) {
    return stored.supportsSavepointFormat(format);
  }

  /** Creates the backend for Flink. */
  public static final class Factory implements StateBackendFactory<CachingStateBackend> {
    @Override
    public CachingStateBackend createFromConfig(ReadableConfig config, ClassLoader loader)
        throws IOException {
      Configuration ofStored = Configuration.fromMap(config.toMap());
      ofStored.set(StateBackendOptions.STATE_BACKEND, ofStored.getString(STORED_TYPE, "rocksdb"));
      try {
        return new CachingStateBackend(
            (EmbeddedRocksDBStateBackend)
                StateBackendLoader.loadStateBackendFromConfig(ofStored, loader, null));
      } catch (DynamicCodeLoadingException missing) {
        throw new IOException(missing);
      }
    }
  }
}
