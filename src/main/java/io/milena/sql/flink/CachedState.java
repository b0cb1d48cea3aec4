package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.Map;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.runtime.state.KeyedStateBackend;
import org.apache.flink.runtime.state.internal.InternalKvState;
import org.jspecify.annotations.Nullable;

/**
 * A state in a {@link StateCache}. Like Flink's state on the heap, it keeps the objects that it is
 * given, and returns them without a copy.
 *
 * @param <N> the namespace, which must be immutable
 * @param <E> what is cached for one key and namespace
 */
abstract class CachedState<K, N, V, E> implements InternalKvState<K, N, V> {
  private record Scope<K, N>(K key, N namespace) {}

  private final KeyedStateBackend<K> backend;
  private final InternalKvState<K, N, V> stored;
  private final Map<Scope<K, N>, E> entries = new HashMap<>();
  private @Nullable N namespace;
  private @Nullable E current;

  CachedState(KeyedStateBackend<K> backend, InternalKvState<K, N, V> stored) {
    this.backend = backend;
    this.stored = stored;
  }

  abstract E newEntry();

  abstract boolean isChanged(E entry);

  /** Writes the changes of the current key and namespace to the backend. */
  abstract void write(E entry) throws Exception;

  /** Returns the entry of the current key and namespace. */
  final E entry() {
    if (current == null) {
      K key = backend.getCurrentKey();
      current = entries.get(new Scope<>(key, requireNonNull(namespace)));
      if (current == null) {
        current = newEntry();
        entries.put(new Scope<>(backend.getKeySerializer().copy(key), namespace), current);
      }
    }
    return current;
  }

  final void forgetCurrent() {
    current = null;
  }

  /** Writes and forgets all entries. This changes the current key of the backend. */
  final void empty() throws Exception {
    for (Map.Entry<Scope<K, N>, E> entry : entries.entrySet()) {
      if (isChanged(entry.getValue())) {
        backend.setCurrentKey(entry.getKey().key());
        stored.setCurrentNamespace(entry.getKey().namespace());
        write(entry.getValue());
      }
    }
    entries.clear();
    current = null;
    if (namespace != null) {
      stored.setCurrentNamespace(namespace);
    }
  }

  @Override
  public final void setCurrentNamespace(N next) {
    if (!next.equals(namespace)) {
      namespace = next;
      current = null;
      stored.setCurrentNamespace(next);
    }
  }

  @Override
  public final TypeSerializer<K> getKeySerializer() {
    return stored.getKeySerializer();
  }

  @Override
  public final TypeSerializer<N> getNamespaceSerializer() {
    return stored.getNamespaceSerializer();
  }

  @Override
  public final TypeSerializer<V> getValueSerializer() {
    return stored.getValueSerializer();
  }

  @Override
  public final byte[] getSerializedValue(
      byte[] scope,
      TypeSerializer<K> keys,
      TypeSerializer<N> namespaces,
      TypeSerializer<V> values) {
    throw new UnsupportedOperationException("Other threads cannot read a cached state");
  }

  @Override
  public final StateIncrementalVisitor<K, N, V> getStateIncrementalVisitor(int count) {
    throw new UnsupportedOperationException("A cached state has no time to live");
  }
}
