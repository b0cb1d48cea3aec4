package io.milena.storage.compaction;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import java.util.Arrays;
import org.bouncycastle.crypto.macs.SipHash128;
import org.bouncycastle.crypto.params.KeyParameter;

/**
 * Maps each key to its latest offset in bounded memory, using 24 bytes per key regardless of the
 * key's length. Keys are identified by their 128-bit SipHash-2-4 with a random secret, so a
 * producer cannot find a collision. The map starts small and grows up to its limit. This class is
 * not thread-safe.
 *
 * <p>It is modeled on Kafka's SkimpyOffsetMap, which uses MD5.
 */
final class KeyOffsetMap {

  private static final int LONGS_PER_SLOT = 3;
  private static final int SLOT_BYTES = LONGS_PER_SLOT * Long.BYTES;
  private static final int INITIAL_SLOTS = 1024;
  private static final int DIGEST_BYTES = 16;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final int slotsMax;
  private final SipHash128 digest = new SipHash128();
  private final byte[] digestBytes = new byte[DIGEST_BYTES];
  private final ByteBuffer digestView = ByteBuffer.wrap(digestBytes).order(ByteOrder.BIG_ENDIAN);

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
    byte[] secret = new byte[DIGEST_BYTES];
    RANDOM.nextBytes(secret);
    digest.init(new KeyParameter(secret));
  }

  /**
   * Records the offset of a key. Offsets must be added in ascending order.
   *
   * @return false if the map is full and the key was not added
   */
  boolean put(ByteBuffer key, long offset) {
    hash(key);
    long high = digestView.getLong(0);
    long low = digestView.getLong(Long.BYTES);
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
    hash(key);
    return slots[find(digestView.getLong(0), digestView.getLong(Long.BYTES)) + 2] - 1;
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

  private void hash(ByteBuffer key) {
    digest.update(key.array(), key.arrayOffset() + key.position(), key.remaining());
    digest.doFinal(digestBytes, 0);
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
