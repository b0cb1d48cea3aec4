package io.milena.network.transport;

import io.milena.common.Watchdog;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.threads.Stripes;
import io.milena.common.threads.Threads;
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
 * holds more than the highest amount that was in use at once, plus its allowance. This class is
 * thread-safe.
 *
 * <p>The blocks within the allowance are permanent, and suffice for ordinary traffic. Each further
 * block has its own shared {@link Arena}, so that an access after it has been freed throws an
 * exception. That check slows down every access, and closing such an arena interrupts every thread
 * of the JVM briefly. Permanent blocks are therefore preferred, and the others are reused until a
 * block of another size needs their memory or the next periodic trim frees them.
 */
final class NativeMemory {

  private static final int CLASS_BYTES_MIN = 1024;
  private static final int CLASSES = classOf(BufferPool.POOLED_BYTES_MAX) + 1;
  private static final long TRIM_INTERVAL_MS = 30_000;

  /** Frees the blocks that their owner has dropped without a release, such as after a failure. */
  private static final Cleaner CLEANER =
      Cleaner.create(Threads.platform("buffer-cleaner").factory());

  static final NativeMemory OF_PROCESS = new NativeMemory(MemoryPlan.FREE_BUFFER_BYTES);

  /** A piece of native memory. Its owner must keep this object reachable while it uses it. */
  static final class Block {
    private final ByteBuffer bytes;
    private final boolean isPermanent;
    private final Cleaner.Cleanable deallocation;

    /** Where the block returns, so that the thread that took it finds it again. */
    private FreeBlocks home;

    private Block(ByteBuffer bytes, boolean isPermanent, FreeBlocks home, Runnable deallocation) {
      this.bytes = bytes;
      this.isPermanent = isPermanent;
      this.home = home;
      this.deallocation = CLEANER.register(this, deallocation);
    }

    /** Returns a new view of the whole block, whose position and limit no earlier owner shares. */
    ByteBuffer view() {
      return bytes.duplicate();
    }
  }

  /** The free blocks of a few threads by size class, the permanent ones first. */
  private static final class FreeBlocks {
    private final List<ArrayDeque<Block>> classes =
        Stream.generate(() -> new ArrayDeque<Block>()).limit(CLASSES).toList();

    synchronized void add(Block block) {
      ArrayDeque<Block> blocks = classes.get(classOf(block.bytes.capacity()));
      if (block.isPermanent) {
        blocks.addFirst(block);
      } else {
        blocks.addLast(block);
      }
    }

    synchronized @Nullable Block poll(int sizeClass) {
      return classes.get(sizeClass).pollFirst();
    }

    synchronized @Nullable Block pollTemporary(int sizeClass) {
      Block last = classes.get(sizeClass).peekLast();
      return last == null || last.isPermanent ? null : classes.get(sizeClass).pollLast();
    }
  }

  private final long allowanceBytes;
  private final Stripes<FreeBlocks> free = new Stripes<>(FreeBlocks::new);
  private final AtomicLong permanentBytes = new AtomicLong();
  private final AtomicLong temporaryBytes = new AtomicLong();
  private final Watchdog trimmer = new Watchdog(TRIM_INTERVAL_MS, this::startTrim);

  /**
   * @param allowanceBytes the maximum size of the blocks that are never freed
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
    return permanentBytes.get() + temporaryBytes.get();
  }

  /** Returns a block with undefined contents. */
  Block take(int sizeBytes) {
    FreeBlocks home = free.ofCurrentThread();
    int capacity = capacityFor(sizeBytes);
    if (capacity > BufferPool.POOLED_BYTES_MAX) {
      return allocateTemporary(capacity, home);
    }
    Block own = home.poll(classOf(capacity));
    Block reused = own != null ? own : pollAny(classOf(capacity));
    if (reused != null) {
      reused.home = home;
      return reused;
    }
    for (long bytes = permanentBytes.get();
        bytes + capacity <= allowanceBytes;
        bytes = permanentBytes.get()) {
      if (permanentBytes.compareAndSet(bytes, bytes + capacity)) {
        return new Block(
            ByteBuffer.allocateDirect(capacity),
            true,
            home,
            () -> permanentBytes.addAndGet(-capacity));
      }
    }
    trimmer.arm();
    return allocateTemporary(capacity, home);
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

  @SuppressWarnings("MustBeClosedChecker") // The block closes its arena when it is freed.
  private Block allocateTemporary(int capacity, FreeBlocks home) {
    freeTemporary(capacity);
    Arena arena = Arena.ofShared();
    ByteBuffer bytes = arena.allocate(capacity, Long.BYTES).asByteBuffer();
    temporaryBytes.addAndGet(capacity);
    return new Block(
        bytes,
        false,
        home,
        () -> {
          arena.close();
          temporaryBytes.addAndGet(-capacity);
        });
  }

  /** Takes back a block that its owner no longer uses. */
  void release(Block block) {
    if (block.bytes.capacity() > BufferPool.POOLED_BYTES_MAX) {
      block.deallocation.clean();
    } else {
      block.home.add(block);
    }
  }

  /** Frees the unused blocks beyond the allowance. */
  void trim() {
    freeTemporary(temporaryBytes.get());
  }

  private boolean startTrim() {
    if (temporaryBytes.get() == 0) {
      return false;
    }
    // A watchdog must not block, but closing an arena waits for all threads.
    Threads.platform("buffer-trim").start(this::trim);
    return true;
  }

  /** Frees the largest blocks first, because that takes the fewest arenas. */
  private void freeTemporary(long wantedBytes) {
    long remaining = wantedBytes;
    for (int sizeClass = CLASSES - 1; sizeClass >= 0; sizeClass--) {
      for (FreeBlocks blocks : free.all()) {
        Block block;
        while (remaining > 0 && (block = blocks.pollTemporary(sizeClass)) != null) {
          remaining -= block.bytes.capacity();
          block.deallocation.clean();
        }
      }
    }
  }
}
