package io.milena.tier.store;

import io.milena.metadata.image.tier.OffsetSet;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.random.RandomGenerator;

/** The ways in which something other than Milena changes an object. */
public enum ObjectDamage {
  DELETED,
  TRUNCATED,
  FLIPPED_BIT,
  /** The object gets the bytes of its neighbor in the listing, which is usually an older upload. */
  STALE;

  /** Returns the keys of all objects in ascending order. */
  public static List<String> keys(ObjectStore store) throws IOException {
    List<String> keys = new ArrayList<>();
    String token = null;
    do {
      ObjectStore.Page page = store.list("", true, token);
      keys.addAll(page.sizes().keySet());
      token = page.next();
    } while (token != null);
    return keys;
  }

  /** Returns the series in a key, or 0 if it has none. */
  public static long seriesOf(String key) {
    return key.contains("/objects/") ? HexFormat.fromHexDigitsToLong(key.split("/")[2]) : 0;
  }

  /** Returns the offsets of the records that an object holds. */
  public static OffsetSet offsetsOf(String key) {
    String[] parts = key.substring(key.lastIndexOf('/') + 1).split("-");
    return seriesOf(key) == 0
        ? OffsetSet.EMPTY
        : OffsetSet.of(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
  }

  public static byte[] read(ObjectStore store, String key) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    store.get(key, 0, ObjectStore.TO_END, bytes);
    return bytes.toByteArray();
  }

  public void apply(ObjectStore store, String key, RandomGenerator random) throws IOException {
    byte[] bytes = read(store, key);
    int position = random.nextInt(bytes.length);
    switch (this) {
      case DELETED -> store.delete(key);
      case TRUNCATED -> store.put(key, Content.of(Arrays.copyOf(bytes, Math.max(1, position))));
      case FLIPPED_BIT -> {
        bytes[position] ^= 1;
        store.put(key, Content.of(bytes));
      }
      case STALE -> {
        List<String> keys = keys(store);
        store.put(
            key,
            Content.of(read(store, keys.get(Math.floorMod(keys.indexOf(key) - 1, keys.size())))));
      }
    }
  }
}
