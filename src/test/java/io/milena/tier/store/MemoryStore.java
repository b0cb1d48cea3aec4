package io.milena.tier.store;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/** An object store on the heap, with the faults of a remote one. */
public final class MemoryStore implements ObjectStore {
  /** The fault of one request. */
  public enum StoreFault {
    NONE,
    UNAVAILABLE,
    LOST_RESPONSE,
    /** A response has too few bytes. */
    TRUNCATED,
    FLIPPED_BIT
  }

  private static final int PAGE_NAMES = 50;

  private final NavigableMap<String, byte[]> objects;
  private final Supplier<StoreFault> faults;

  /** The failures of the reads of some keys, and the keys that cannot be deleted. */
  public final Map<String, IOException> unreadable = new HashMap<>();

  public final Set<String> locked = new HashSet<>();

  public MemoryStore() {
    this(new TreeMap<>(), () -> StoreFault.NONE);
  }

  private MemoryStore(NavigableMap<String, byte[]> objects, Supplier<StoreFault> faults) {
    this.objects = objects;
    this.faults = faults;
  }

  /** Returns a connection to the same objects, whose requests suffer faults. */
  public MemoryStore with(Supplier<StoreFault> newFaults) {
    return new MemoryStore(objects, newFaults);
  }

  public Set<String> keys() {
    return Set.copyOf(objects.keySet());
  }

  private StoreFault begin() throws IOException {
    StoreFault fault = faults.get();
    if (fault == StoreFault.UNAVAILABLE) {
      throw new IOException("503 SlowDown");
    }
    return fault;
  }

  private static void end(StoreFault fault) throws IOException {
    if (fault == StoreFault.LOST_RESPONSE) {
      throw new IOException("Read timed out");
    }
  }

  @Override
  public void put(String key, Content content) throws IOException {
    StoreFault fault = begin();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    content.writeTo(bytes);
    objects.put(key, bytes.toByteArray());
    end(fault);
  }

  @Override
  public void get(String key, long position, long length, OutputStream target) throws IOException {
    StoreFault fault = begin();
    if (unreadable.containsKey(key)) {
      throw unreadable.get(key);
    }
    byte[] object = objects.get(key);
    if (object == null) {
      throw new NoSuchFileException(key);
    }
    if (position >= object.length) {
      throw new EOFException(key);
    }
    byte[] bytes =
        Arrays.copyOfRange(
            object,
            (int) position,
            length == TO_END ? object.length : (int) Math.min(object.length, position + length));
    if (fault == StoreFault.FLIPPED_BIT) {
      bytes[Math.floorMod(key.hashCode(), bytes.length)] ^= 1;
    }
    target.write(bytes, 0, fault == StoreFault.TRUNCATED ? bytes.length / 2 : bytes.length);
    end(fault);
  }

  /** This store has no clock, so its objects are as old as can be. */
  @Override
  public long storedMs(String key) throws IOException {
    end(begin());
    if (!objects.containsKey(key)) {
      throw new NoSuchFileException(key);
    }
    return 0;
  }

  @Override
  public Page list(String directory, boolean isRecursive, String token) throws IOException {
    end(begin());
    SortedMap<String, Long> sizes = new TreeMap<>();
    for (var object :
        objects
            .subMap(token == null ? directory : token, directory + Character.MAX_VALUE)
            .entrySet()) {
      String key = object.getKey();
      if (isRecursive && sizes.size() == PAGE_NAMES) {
        return new Page(sizes, key);
      }
      int slash = isRecursive ? -1 : key.indexOf('/', directory.length());
      sizes.put(
          key.substring(directory.length(), slash < 0 ? key.length() : slash + 1),
          (long) object.getValue().length);
    }
    return new Page(sizes, null);
  }

  @Override
  public void delete(String key) throws IOException {
    StoreFault fault = begin();
    if (locked.contains(key)) {
      throw new IOException("the store responded with 403 AccessDenied: Object Lock");
    }
    objects.remove(key);
    end(fault);
  }
}
