package io.milena.sql.flink;

import java.io.IOException;
import org.apache.flink.runtime.state.KeyedStateBackend;
import org.apache.flink.runtime.state.internal.InternalValueState;
import org.jspecify.annotations.Nullable;

/** A cached state with one value for each key, and no default value. */
final class CachedValue<K, N, V> extends CachedState<K, N, V, CachedValue.Entry<V>>
    implements InternalValueState<K, N, V> {
  static final class Entry<V> {
    private @Nullable V value;
    private boolean isKnown;
    private boolean isChanged;
  }

  private final InternalValueState<K, N, V> stored;

  CachedValue(KeyedStateBackend<K> backend, InternalValueState<K, N, V> stored) {
    super(backend, stored);
    this.stored = stored;
  }

  @Override
  Entry<V> newEntry() {
    return new Entry<>();
  }

  @Override
  boolean isChanged(Entry<V> entry) {
    return entry.isChanged;
  }

  @Override
  void write(Entry<V> entry) throws IOException {
    stored.update(entry.value); // Null deletes the value.
  }

  @Override
  public @Nullable V value() throws IOException {
    Entry<V> entry = entry();
    if (!entry.isKnown) {
      entry.value = stored.value();
      entry.isKnown = true;
    }
    return entry.value;
  }

  @Override
  public void update(@Nullable V value) {
    Entry<V> entry = entry();
    entry.value = value;
    entry.isKnown = true;
    entry.isChanged = true;
  }

  @Override
  public void clear() {
    update(null);
  }
}
