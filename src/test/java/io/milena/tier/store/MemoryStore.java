package io.milena.tier.store;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/** An object store on the heap, with the faults of a remote one. */
public final class MemoryStore implements ObjectStore {
  /** The fault of one request. */
  public enum StoreFault {
    NONE,
    UNAVAILABLE,
    LOST_RESPONSE,
    /** A response has too few bytes, or an upload is acknowledged but not stored. */
    TRUNCATED,
    FLIPPED_BIT
  }

  private final NavigableMap<String, byte[]> objects;
  private final Supplier<StoreFault> faults;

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
    if (fault != StoreFault.TRUNCATED) {
      objects.put(key, bytes.toByteArray());
    }
    end(fault);
  }

  @Override
  public void get(String key, long position, long length, OutputStream target) throws IOException {
    StoreFault fault = begin();
    byte[] object = objects.get(key);
    if (object == null) {
      throw new NoSuchFileException(key);
    }
    byte[] bytes =
        Arrays.copyOfRange(
            object, (int) position, length == TO_END ? object.length : (int) (position + length));
    if (fault == StoreFault.FLIPPED_BIT) {
      bytes[Math.floorMod(key.hashCode(), bytes.length)] ^= 1;
    }
    target.write(bytes, 0, fault == StoreFault.TRUNCATED ? bytes.length / 2 : bytes.length);
    end(fault);
  }

  @Override
  public List<String> list(String directory) throws IOException {
    end(begin());
    return objects.subMap(directory, directory + Character.MAX_VALUE).keySet().stream()
        .map(key -> {
          int slash = key.indexOf('/', directory.length());
          return key.substring(directory.length(), slash < 0 ? key.length() : slash + 1);
        })
        .distinct()
        .toList();
  }

  @Override
  public void delete(String key) throws IOException {
    StoreFault fault = begin();
    objects.remove(key);
    end(fault);
  }
}
