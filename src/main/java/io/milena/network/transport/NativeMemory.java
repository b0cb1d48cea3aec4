package io.milena.network.transport;

import io.milena.common.Watchdog;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.threads.Stripes;
import java.lang.foreign.Arena;
import java.lang.ref.Cleaner;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Allocates, reuses and frees the native memory of all {@link BufferPool}s of a process. It never
 * holds more than the highest amount that was in use at once, plus its allowance of free blocks.
 * This class is thread-safe.
 *
 * <p>Each block has its own shared {@link Arena}, so that an access to a freed block throws an
 * exception. Closing such an arena interrupts every thread of the JVM briefly. A released block is
 * therefore retained even beyond the allowance, until a block of another size needs its memory or
 * the next periodic trim frees it.
 */
final class NativeMemory {

  private static final int CLASS_BYTES_MIN = 1024;
  private static final int CLASSES = classOf(BufferPool.POOLED_BYTES_MAX) + 1;
  private static final long TRIM_INTERVAL_MS = 30_000;

  /** Frees the blocks that their owner has dropped without a release, such as after a failure. */
  private static final Cleaner CLEANER =
      Cleaner.create(Thread.ofPlatform().name("milena-buffer-cleaner").factory());

  static final NativeMemory OF_PROCESS = new NativeMemory(MemoryPlan.FREE_BUFFER_BYTES);

  /** A piece of native memory. Its owner must keep this object reachable while it uses it. */
  static final class Block {
    private final ByteBuffer bytes;
    private final Cleaner.Cleanable deallocation;

    /** Where the block returns, so that the thread that took it finds it again. */
    private FreeBlocks home;

    private Block(int capacity, FreeBlocks home, AtomicLong allocatedBytes) {
      Arena arena = Arena.ofShared();
      this.bytes = arena.allocate(capacity, Long.BYTES).asByteBuffer();
      this.home = home;
      allocatedBytes.addAndGet(capacity);
      this.deallocation =
          CLEANER.register(
              this,
              () -> {
                arena.close();
                allocatedBytes.addAndGet(-capacity);
              });
    }

    /** Returns a new view of the whole block, whose position and limit no earlier owner shares. */
    ByteBuffer view() {
      return bytes.duplicate();
    }
  }

  /** The free blocks of a few threads by size class, the most recently used first. */
  private static final class FreeBlocks {
    private final List<ArrayDeque<Block>> classes =
        Stream.generate(() -> new ArrayDeque<Block>()).limit(CLASSES).toList();
    private long bytes;

    synchronized void add(Block block) {
      classes.get(classOf(block.bytes.capacity())).addFirst(block);
      bytes += block.bytes.capacity();
    }

    synchronized @Nullable Block poll(int sizeClass) {
      Block block = classes.get(sizeClass).pollFirst();
      if (block != null) {
        bytes -= block.bytes.capacity();
      }
      return block;
    }

    synchronized long bytes() {
      return bytes;
    }
  }

  private final long allowanceBytes;
  private final Stripes<FreeBlocks> free = new Stripes<>(FreeBlocks::new);
  private final AtomicLong allocatedBytes = new AtomicLong();
  private final Watchdog trimmer = new Watchdog(TRIM_INTERVAL_MS, this::startTrim);

  /**
   * @param allowanceBytes the size of the free blocks that are retained indefinitely
   */
  NativeMemory(long allowanceBytes) {
    this.allowanceBytes = allowanceBytes;
  }

  /** Returns the capacity of a block for this size, which is a power of two if it is reusable. */
  static int capacityFor(int sizeBytes) {
    return sizeBytes > BufferPool.POOLED_BYTES_MAX
        ? sizeBytes
        : CLASS_BYTES_MIN << classOf(sizeBytes);
  }

  private static int classOf(int sizeBytes) {
    return Integer.SIZE
        - Integer.numberOfLeadingZeros(Math.max(0, sizeBytes - 1) / CLASS_BYTES_MIN);
  }

  /** Returns the size of all blocks, whether they are in use or free. */
  long allocatedBytes() {
    return allocatedBytes.get();
  }

  /** Returns a block with undefined contents. */
  Block take(int sizeBytes) {
    FreeBlocks home = free.ofCurrentThread();
    int capacity = capacityFor(sizeBytes);
    if (capacity <= BufferPool.POOLED_BYTES_MAX) {
      Block own = home.poll(classOf(capacity));
      Block reused = own != null ? own : pollAny(classOf(capacity));
      if (reused != null) {
        reused.home = home;
        return reused;
      }
    }
    freeExcess(capacity);
    Block block = new Block(capacity, home, allocatedBytes);
    if (allocatedBytes() > allowanceBytes) {
      trimmer.arm();
    }
    return block;
  }

  /** Takes back a block that its owner no longer uses. */
  void release(Block block) {
    if (block.bytes.capacity() > BufferPool.POOLED_BYTES_MAX) {
      block.deallocation.clean();
    } else {
      block.home.add(block);
    }
  }

  /** Frees the free blocks beyond the allowance. */
  void trim() {
    freeExcess(Long.MAX_VALUE);
  }

  private boolean startTrim() {
    if (excessBytes() > 0) {
      // A watchdog must not block, but closing an arena waits for all threads.
      Thread.ofPlatform().daemon().name("milena-buffer-trim").start(this::trim);
    }
    return allocatedBytes() > allowanceBytes;
  }

  /** Frees the largest blocks first, because that takes the fewest arenas. */
  private void freeExcess(long wantedBytes) {
    long remaining = Math.min(wantedBytes, excessBytes());
    int sizeClass = CLASSES - 1;
    while (remaining > 0 && sizeClass >= 0) {
      Block block = pollAny(sizeClass);
      if (block == null) {
        sizeClass--;
      } else {
        remaining -= block.bytes.capacity();
        block.deallocation.clean();
      }
    }
  }

  private long excessBytes() {
    return free.all().stream().mapToLong(FreeBlocks::bytes).sum() - allowanceBytes;
  }

  private @Nullable Block pollAny(int sizeClass) {
    for (FreeBlocks blocks : free.all()) {
      Block block = blocks.poll(sizeClass);
      if (block != null) {
        return block;
      }
    }
    return null;
  }
}
