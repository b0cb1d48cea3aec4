package io.milena.sql.flink;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RunnableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.common.state.State;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.LongSerializer;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.runtime.checkpoint.CheckpointOptions;
import org.apache.flink.runtime.state.AbstractKeyedStateBackend;
import org.apache.flink.runtime.state.CheckpointStreamFactory;
import org.apache.flink.runtime.state.CheckpointableKeyedStateBackend;
import org.apache.flink.runtime.state.KeyGroupRange;
import org.apache.flink.runtime.state.KeyGroupedInternalPriorityQueue;
import org.apache.flink.runtime.state.Keyed;
import org.apache.flink.runtime.state.KeyedStateFunction;
import org.apache.flink.runtime.state.KeyedStateHandle;
import org.apache.flink.runtime.state.PriorityComparable;
import org.apache.flink.runtime.state.SavepointResources;
import org.apache.flink.runtime.state.SnapshotResult;
import org.apache.flink.runtime.state.StateSnapshotTransformer.StateSnapshotTransformFactory;
import org.apache.flink.runtime.state.VoidNamespaceSerializer;
import org.apache.flink.runtime.state.heap.HeapPriorityQueueElement;
import org.apache.flink.runtime.state.internal.InternalKvState;
import org.apache.flink.runtime.state.internal.InternalMapState;
import org.apache.flink.runtime.state.internal.InternalValueState;

/** The keyed state of one operator, whose values and maps pass through a {@link StateCache}. */
final class CachingKeyedBackend<K>
    implements CheckpointableKeyedStateBackend<K>, CheckpointListener {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** The operators of a process share an eighth. They keep only a part of what they allocate. */
  private static final int HEAP_PER_CACHES = 8;

  private static final long BYTES_MAX = 32 << 20;
  private static final AtomicInteger OPEN = new AtomicInteger();

  private final AbstractKeyedStateBackend<K> stored;
  private final StateCache<K> cache;
  private final Map<String, State> states = new HashMap<>();
  private final AtomicBoolean isOpen = new AtomicBoolean(true);

  private CachingKeyedBackend(AbstractKeyedStateBackend<K> stored, long sharedBytes) {
    OPEN.incrementAndGet();
    this.stored = stored;
    this.cache =
        new StateCache<>(
            stored,
            THREADS::getCurrentThreadAllocatedBytes,
            () -> Math.min(BYTES_MAX, sharedBytes / Math.max(1, OPEN.get())));
  }

  /**
   * Returns a backend with a cache, unless the JVM cannot limit its size.
   *
   * @param heapBytes the heap for all tasks of the process
   */
  static <K> CheckpointableKeyedStateBackend<K> of(
      AbstractKeyedStateBackend<K> stored, long heapBytes) {
    return THREADS.isThreadAllocatedMemorySupported() && THREADS.isThreadAllocatedMemoryEnabled()
        ? new CachingKeyedBackend<>(stored, heapBytes / HEAP_PER_CACHES)
        : stored;
  }

  @Override
  public void setCurrentKey(K key) {
    cache.beforeKey();
    stored.setCurrentKey(key);
  }

  @Override
  public void setCurrentKeyAndKeyGroup(K key, int group) {
    cache.beforeKey();
    stored.setCurrentKeyAndKeyGroup(key, group);
  }

  @Override
  @SuppressWarnings("unchecked") // A name has one type, and its cached state has the same.
  public <N, S extends State, T> S getOrCreateKeyedState(
      TypeSerializer<N> namespaces, StateDescriptor<S, T> descriptor) throws Exception {
    State state = states.get(descriptor.getName());
    if (state == null) {
      state = stored.getOrCreateKeyedState(namespaces, descriptor);
      if (isCacheable(namespaces, descriptor)) {
        state =
            switch (state) {
              case InternalValueState<?, ?, ?> value ->
                  cache.add(new CachedValue<>(stored, (InternalValueState<K, ?, ?>) value));
              case InternalMapState<?, ?, ?, ?> map ->
                  cache.add(new CachedMap<>(stored, (InternalMapState<K, ?, ?, ?>) map));
              default -> state;
            };
      }
      states.put(descriptor.getName(), state);
    }
    return (S) state;
  }

  private static boolean isCacheable(TypeSerializer<?> namespaces, StateDescriptor<?, ?> state) {
    return (namespaces instanceof VoidNamespaceSerializer || namespaces instanceof LongSerializer)
        && !state.getTtlConfig().isEnabled()
        && state.getDefaultValue() == null;
  }

  @Override
  @SuppressWarnings("unchecked") // Each state of Flink's backends has this type.
  public <N, S extends State> S getPartitionedState(
      N namespace, TypeSerializer<N> namespaces, StateDescriptor<S, ?> descriptor)
      throws Exception {
    S state = getOrCreateKeyedState(namespaces, descriptor);
    ((InternalKvState<K, N, ?>) state).setCurrentNamespace(namespace);
    return state;
  }

  /** Returns the backend after it has received all changes. */
  private AbstractKeyedStateBackend<K> complete() {
    cache.empty();
    return stored;
  }

  @Override
  public RunnableFuture<SnapshotResult<KeyedStateHandle>> snapshot(
      long id, long timestamp, CheckpointStreamFactory streams, CheckpointOptions options)
      throws Exception {
    return complete().snapshot(id, timestamp, streams, options);
  }

  @Override
  public SavepointResources<K> savepoint() throws Exception {
    return complete().savepoint();
  }

  @Override
  public <N, S extends State, T> void applyToAllKeys(
      N namespace,
      TypeSerializer<N> namespaces,
      StateDescriptor<S, T> descriptor,
      KeyedStateFunction<K, S> function) {
    throw new UnsupportedOperationException("The function would bypass the cache");
  }

  @Override
  public <N> Stream<K> getKeys(String state, N namespace) {
    return complete().getKeys(state, namespace);
  }

  @Override
  public <N> Stream<K> getKeys(List<String> names, N namespace) {
    return complete().getKeys(names, namespace);
  }

  @Override
  public <N> Stream<Tuple2<K, N>> getKeysAndNamespaces(String state) {
    return complete().getKeysAndNamespaces(state);
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals") // Flink declares this signature.
  public <N, V, E, S extends State, I extends S> I createOrUpdateInternalState(
      TypeSerializer<N> namespaces,
      StateDescriptor<S, V> descriptor,
      StateSnapshotTransformFactory<E> transformations) {
    throw new UnsupportedOperationException("The state would bypass the cache");
  }

  @Override
  public <T extends HeapPriorityQueueElement & PriorityComparable<? super T> & Keyed<?>>
      KeyGroupedInternalPriorityQueue<T> create(String name, TypeSerializer<T> serializer) {
    return stored.create(name, serializer);
  }

  @Override
  public void notifyCheckpointComplete(long id) throws Exception {
    stored.notifyCheckpointComplete(id);
  }

  @Override
  public void notifyCheckpointAborted(long id) throws Exception {
    stored.notifyCheckpointAborted(id);
  }

  @Override
  public K getCurrentKey() {
    return stored.getCurrentKey();
  }

  @Override
  public TypeSerializer<K> getKeySerializer() {
    return stored.getKeySerializer();
  }

  @Override
  public KeyGroupRange getKeyGroupRange() {
    return stored.getKeyGroupRange();
  }

  @Override
  public void registerKeySelectionListener(KeySelectionListener<K> listener) {
    stored.registerKeySelectionListener(listener);
  }

  @Override
  public boolean deregisterKeySelectionListener(KeySelectionListener<K> listener) {
    return stored.deregisterKeySelectionListener(listener);
  }

  @Override
  public String getBackendTypeIdentifier() {
    return stored.getBackendTypeIdentifier();
  }

  @Override
  public void close() throws IOException {
    stored.close();
  }

  @Override
  public void dispose() {
    if (isOpen.getAndSet(false)) {
      OPEN.decrementAndGet();
    }
    stored.dispose();
  }
}
