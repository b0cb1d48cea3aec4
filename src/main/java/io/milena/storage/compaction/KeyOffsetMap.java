package io.milena.storage.compaction;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.spec.IvParameterSpec;

/**
 * Maps each key to its latest offset in bounded memory, using 24 bytes per key regardless of the
 * key's length. Keys are identified by their 128-bit AES CBC-MAC with a random secret, so a
 * producer cannot find a collision. The input begins with its length, which makes that MAC secure
 * for keys of different lengths (Petrank and Rackoff, 2000). The map starts small and grows up to
 * its limit. This class is not thread-safe.
 *
 * <p>It is modeled on Kafka's SkimpyOffsetMap, which uses MD5.
 */
final class KeyOffsetMap {

  private static final int LONGS_PER_SLOT = 3;
  private static final int SLOT_BYTES = LONGS_PER_SLOT * Long.BYTES;
  private static final int INITIAL_SLOTS = 1024;
  private static final int BLOCK_BYTES = 16;

  private final int slotsMax;
  private final Cipher cipher;
  private ByteBuffer plain = ByteBuffer.allocate(0);
  private ByteBuffer encrypted = ByteBuffer.allocate(0);

  /**
   * Each slot has three longs: two for the hash, and the offset plus one, so that 0 means empty.
   */
  private long[] slots;

  private int slotCount;
  private int size;

  /**
   * Creates an empty map.
   *
   * @param memoryBytes the memory limit ({@code log.cleaner.dedupe.buffer.size}); while it grows,
   *     the map briefly uses 1.5 times as much
   */
  KeyOffsetMap(long memoryBytes) {
    long wanted = memoryBytes / SLOT_BYTES;
    if (wanted < 2) {
      throw new IllegalArgumentException(memoryBytes + " bytes are too few for an offset map");
    }
    this.slotsMax = (int) Math.min(wanted, Integer.MAX_VALUE / LONGS_PER_SLOT - 8);
    this.slotCount = Math.min(slotsMax, INITIAL_SLOTS);
    this.slots = new long[slotCount * LONGS_PER_SLOT];
    try {
      cipher = Cipher.getInstance("AES/CBC/NoPadding");
      cipher.init(
          Cipher.ENCRYPT_MODE,
          KeyGenerator.getInstance("AES").generateKey(),
          new IvParameterSpec(new byte[BLOCK_BYTES]));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES is not available", e);
    }
  }

  /**
   * Records the offset of a key. Offsets must be added in ascending order.
   *
   * @return false if the map is full and the key was not added
   */
  boolean put(ByteBuffer key, long offset) {
    ByteBuffer hash = hash(key);
    long high = hash.getLong();
    long low = hash.getLong();
    int at = find(high, low);
    if (slots[at + 2] == 0) {
      if (isFull(slotCount)) {
        if (slotCount == slotsMax) {
          return false;
        }
        grow();
        at = find(high, low);
      }
      slots[at] = high;
      slots[at + 1] = low;
      size++;
    }
    slots[at + 2] = offset + 1;
    return true;
  }

  /** Returns the latest offset of a key, or -1 if the key is absent. */
  long get(ByteBuffer key) {
    ByteBuffer hash = hash(key);
    return slots[find(hash.getLong(), hash.getLong()) + 2] - 1;
  }

  /** Returns the latest offsets of all keys in ascending order. */
  long[] sortedOffsets() {
    long[] offsets = new long[size];
    for (int at = 0, count = 0; count < size; at += LONGS_PER_SLOT) {
      if (slots[at + 2] != 0) {
        offsets[count++] = slots[at + 2] - 1;
      }
    }
    Arrays.sort(offsets);
    return offsets;
  }

  /** Returns the number of keys. */
  int size() {
    return size;
  }

  private boolean isFull(int count) {
    // The load factor is 0.9, as in Kafka. One slot always stays empty so that probing terminates.
    return size + 1 > Math.min(count - 1, (int) (count * 0.9));
  }

  /** Returns the hash of a key, in a buffer that the next call reuses. */
  private ByteBuffer hash(ByteBuffer key) {
    int length = key.remaining();
    int padded = Math.ceilDiv(Integer.BYTES + length, BLOCK_BYTES) * BLOCK_BYTES;
    if (padded > plain.capacity()) {
      plain = ByteBuffer.allocate(padded);
      encrypted = ByteBuffer.allocate(padded);
    }
    plain.putInt(0, length).put(Integer.BYTES, key, key.position(), length);
    Arrays.fill(plain.array(), Integer.BYTES + length, padded, (byte) 0);
    try {
      cipher.doFinal(plain.array(), 0, padded, encrypted.array());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("A key cannot be hashed", e);
    }
    return encrypted.position(padded - BLOCK_BYTES);
  }

  private int find(long high, long low) {
    int slot = (int) Math.unsignedMultiplyHigh(high, slotCount);
    while (true) {
      int at = slot * LONGS_PER_SLOT;
      if (slots[at + 2] == 0 || (slots[at] == high && slots[at + 1] == low)) {
        return at;
      }
      slot = slot + 1 == slotCount ? 0 : slot + 1;
    }
  }

  private void grow() {
    long[] old = slots;
    slotCount = (int) Math.min(slotsMax, slotCount * 2L);
    slots = new long[slotCount * LONGS_PER_SLOT];
    for (int from = 0; from < old.length; from += LONGS_PER_SLOT) {
      if (old[from + 2] != 0) {
        System.arraycopy(old, from, slots, find(old[from], old[from + 1]), LONGS_PER_SLOT);
      }
    }
  }
}
