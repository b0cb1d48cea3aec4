package io.milena.sql.flink;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.flink.api.common.typeutils.TypeSerializer;
import org.apache.flink.api.common.typeutils.base.MapSerializer;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.runtime.state.KeyedStateBackend;
import org.apache.flink.runtime.state.internal.InternalMapState;
import org.apache.flink.util.FlinkRuntimeException;
import org.jspecify.annotations.Nullable;

/**
 * A cached state with a map for each key. As in RocksDB, two names in a map are equal if their
 * serialized forms are, and an iteration has the order of the backend.
 *
 * @param <U> the names of the map's values
 */
final class CachedMap<K, N, U, V> extends CachedState<K, N, Map<U, V>, CachedMap.Entry<U, V>>
    implements InternalMapState<K, N, U, V> {
  /** A map with more values is read from the backend in each iteration. */
  static final int LISTED_MAX = 16;

  static final class Entry<U, V> {
    private final Map<ByteBuffer, Cell<V>> cells = new HashMap<>(2);
    private final List<Cell<V>> changed = new ArrayList<>();

    /** All values, if they are few and unchanged since the last iteration. */
    private @Nullable List<Map.Entry<U, V>> listing;
  }

  private static final class Cell<V> {
    private final byte[] name;

    /** Whether the map has the name, or null if that is unknown. Its value can still be null. */
    private @Nullable Boolean isPresent;

    private @Nullable V value;
    private boolean isRead;
    private boolean isChanged;

    Cell(byte[] name) {
      this.name = name;
    }
  }

  private final InternalMapState<K, N, U, V> stored;
  private final TypeSerializer<U> names;
  private final DataOutputSerializer buffer = new DataOutputSerializer(Long.BYTES);

  CachedMap(KeyedStateBackend<K> backend, InternalMapState<K, N, U, V> stored) {
    super(backend, stored);
    this.stored = stored;
    this.names = ((MapSerializer<U, V>) stored.getValueSerializer()).getKeySerializer().duplicate();
  }

  @Override
  Entry<U, V> newEntry() {
    return new Entry<>();
  }

  @Override
  boolean isChanged(Entry<U, V> entry) {
    return !entry.changed.isEmpty();
  }

  @Override
  void write(Entry<U, V> entry) throws Exception {
    for (Cell<V> cell : entry.changed) {
      U name = names.deserialize(new DataInputDeserializer(cell.name));
      if (Boolean.TRUE.equals(cell.isPresent)) {
        stored.put(name, cell.value);
      } else {
        stored.remove(name);
      }
      cell.isChanged = false;
    }
    entry.changed.clear();
  }

  private Cell<V> cell(U name) {
    buffer.clear();
    try {
      names.serialize(name, buffer);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    byte[] bytes = buffer.getCopyOfBuffer();
    return entry().cells.computeIfAbsent(ByteBuffer.wrap(bytes), _ -> new Cell<>(bytes));
  }

  @Override
  public @Nullable V get(U name) throws Exception {
    Cell<V> cell = cell(name);
    if (!cell.isRead) {
      cell.value = stored.get(name);
      cell.isRead = true;
    }
    return cell.value;
  }

  @Override
  public boolean contains(U name) throws Exception {
    Cell<V> cell = cell(name);
    if (cell.isPresent == null) {
      cell.isPresent = cell.value != null || stored.contains(name);
    }
    return cell.isPresent;
  }

  @Override
  public void put(U name, @Nullable V value) {
    change(name, value, true);
  }

  @Override
  public void putAll(@Nullable Map<U, V> values) {
    if (values != null) {
      values.forEach(this::put);
    }
  }

  @Override
  public void remove(U name) {
    change(name, null, false);
  }

  private void change(U name, @Nullable V value, boolean isPresent) {
    Cell<V> cell = cell(name);
    cell.value = value;
    cell.isPresent = isPresent;
    cell.isRead = true;
    if (!cell.isChanged) {
      cell.isChanged = true;
      entry().changed.add(cell);
    }
    entry().listing = null;
  }

  @Override
  public void clear() {
    Entry<U, V> entry = entry();
    entry.cells.clear();
    entry.changed.clear();
    entry.listing = List.of();
    stored.clear();
  }

  @Override
  public boolean isEmpty() throws Exception {
    write(entry());
    return stored.isEmpty();
  }

  @Override
  public Iterator<Map.Entry<U, V>> iterator() {
    return iterate(Pair::new);
  }

  private <T> Iterator<T> iterate(Function<Map.Entry<U, V>, T> view) {
    Entry<U, V> entry = entry();
    if (entry.listing != null) {
      return new Iteration<>(entry.listing.iterator(), Collections.emptyIterator(), view);
    }
    try {
      write(entry);
      Iterator<Map.Entry<U, V>> rest = stored.iterator();
      List<Map.Entry<U, V>> first = new ArrayList<>();
      while (first.size() < LISTED_MAX && rest.hasNext()) {
        first.add(rest.next());
      }
      entry.listing = rest.hasNext() ? null : first;
      return new Iteration<>(first.iterator(), rest, view);
    } catch (Exception failure) {
      throw new FlinkRuntimeException("The state cannot be read", failure);
    }
  }

  @Override
  public Iterable<Map.Entry<U, V>> entries() {
    return () -> iterate(Pair::new);
  }

  @Override
  public Iterable<U> keys() {
    return () -> iterate(Map.Entry::getKey);
  }

  @Override
  public Iterable<V> values() {
    return () -> iterate(Map.Entry::getValue);
  }

  /** Reads the backend, but makes its changes in the cache, which would otherwise be outdated. */
  private final class Iteration<T> implements Iterator<T> {
    private final Iterator<Map.Entry<U, V>> first;
    private final Iterator<Map.Entry<U, V>> rest;
    private final Function<Map.Entry<U, V>, T> view;
    private Map.@Nullable Entry<U, V> last;

    Iteration(
        Iterator<Map.Entry<U, V>> first,
        Iterator<Map.Entry<U, V>> rest,
        Function<Map.Entry<U, V>, T> view) {
      this.first = first;
      this.rest = rest;
      this.view = view;
    }

    @Override
    public boolean hasNext() {
      return first.hasNext() || rest.hasNext();
    }

    @Override
    public T next() {
      last = first.hasNext() ? first.next() : rest.next();
      return view.apply(last);
    }

    @Override
    public void remove() {
      CachedMap.this.remove(requireNonNull(last).getKey());
    }
  }

  /** An element of an iteration. The backend deserializes its value only if it is read. */
  private final class Pair implements Map.Entry<U, V> {
    private Map.Entry<U, V> read;

    Pair(Map.Entry<U, V> read) {
      this.read = read;
    }

    @Override
    public U getKey() {
      return read.getKey();
    }

    @Override
    public V getValue() {
      return read.getValue();
    }

    @Override
    public V setValue(V value) {
      V previous = getValue();
      read = new AbstractMap.SimpleImmutableEntry<>(getKey(), value);
      put(getKey(), value);
      return previous;
    }
  }
}
