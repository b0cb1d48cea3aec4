package io.milena.tier.backup;

import io.milena.common.budget.HeapAccount;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A set of the digests of objects in a fixed amount of memory: a blocked Bloom filter. It contains
 * every digest that was added, and rarely others. Those depend on the seed, so an object that one
 * sweep overlooks is found by a later one. This class is not thread-safe.
 */
final class DigestFilter implements AutoCloseable {
  private static final int BITS_PER_DIGEST = 5;
  private static final int POSITION_BITS = 12;
  private static final int BLOCK_BYTES = (1 << POSITION_BITS) / Byte.SIZE;

  private final HeapAccount heap;
  private final long seed;

  /** A block is allocated when it is first used, because most buckets have few objects. */
  private final long[] @Nullable [] blocks;

  private long allocatedBytes;
  private long setBits;

  /** Creates a filter that uses at most half of a part of the heap. */
  DigestFilter(HeapAccount heap, long seed) {
    this.heap = heap;
    this.seed = seed;
    this.blocks = new long[Math.clamp(heap.limitBytes() / 2 / BLOCK_BYTES, 1, 1 << 24)][];
  }

  void add(long digest) {
    SplittableRandom hashes = new SplittableRandom(digest ^ seed);
    int index = hashes.nextInt(blocks.length);
    long[] block = blocks[index];
    if (block == null) {
      block = new long[BLOCK_BYTES / Long.BYTES];
      blocks[index] = block;
      allocatedBytes += BLOCK_BYTES;
      heap.add(BLOCK_BYTES);
    }
    for (int i = 0; i < BITS_PER_DIGEST; i++) {
      int bit = hashes.nextInt(1 << POSITION_BITS);
      setBits += (~block[bit / Long.SIZE] >>> bit) & 1;
      block[bit / Long.SIZE] |= 1L << bit;
    }
  }

  /** Returns false only if the digest has not been added. */
  boolean mayContain(long digest) {
    SplittableRandom hashes = new SplittableRandom(digest ^ seed);
    long[] block = blocks[hashes.nextInt(blocks.length)];
    for (int i = 0; i < BITS_PER_DIGEST; i++) {
      int bit = hashes.nextInt(1 << POSITION_BITS);
      if (block == null || ((block[bit / Long.SIZE] >>> bit) & 1) == 0) {
        return false;
      }
    }
    return true;
  }

  /** Returns the share of other digests for which {@link #mayContain} returns true. */
  double errorRate() {
    return Math.pow((double) setBits / ((long) blocks.length << POSITION_BITS), BITS_PER_DIGEST);
  }

  @Override
  public void close() {
    heap.add(-allocatedBytes);
    allocatedBytes = 0;
  }
}
