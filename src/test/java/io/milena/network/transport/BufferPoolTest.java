package io.milena.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BufferPoolTest {

  private static final int MIB = 1 << 20;
  private static final int ALLOWANCE_BYTES = 2 * MIB;

  private final NativeMemory memory = new NativeMemory(ALLOWANCE_BYTES);

  private static List<PooledBuffer> burst(BufferPool pool, int totalBytes, int sizeBytes) {
    List<PooledBuffer> buffers =
        Stream.generate(() -> pool.acquire(sizeBytes)).limit(totalBytes / sizeBytes).toList();
    buffers.forEach(PooledBuffer::release);
    return buffers;
  }

  @Test
  void burstsOfDifferentSizesShareTheirMemory() {
    BufferPool pool = new BufferPool(Long.MAX_VALUE, memory);
    for (int size : List.of(MIB, MIB / 4, 2 * MIB, MIB / 2, 4 * MIB, MIB)) {
      var _ = burst(pool, 8 * MIB, size);
      assertThat(memory.allocatedBytes()).isLessThanOrEqualTo(8 * MIB + ALLOWANCE_BYTES);
    }
  }

  @Test
  void repeatedBurstReusesItsBuffersUntilTheyAreTrimmed() {
    BufferPool pool = new BufferPool(Long.MAX_VALUE, memory);
    List<PooledBuffer> first = burst(pool, 8 * MIB, MIB);
    assertThat(burst(pool, 8 * MIB, MIB))
        .extracting(buffer -> buffer.block)
        .containsExactlyInAnyOrderElementsOf(first.stream().map(buffer -> buffer.block).toList());

    memory.trim();

    assertThat(memory.allocatedBytes()).isEqualTo(ALLOWANCE_BYTES);
  }

  /** A buffer of an arena is slower to read. */
  @Test
  void ordinaryTrafficAfterBurstGetsTheBuffersThatAreNeverFreed() {
    BufferPool pool = new BufferPool(Long.MAX_VALUE, memory);
    var _ = burst(pool, 8 * MIB, MIB);

    List<PooledBuffer> ordinary = burst(pool, ALLOWANCE_BYTES, MIB);
    memory.trim();

    assertThat(ordinary).allMatch(each -> MemorySegment.ofBuffer(each.bytes).scope().isAlive());
  }

  @Test
  void accessToFreedMemoryFails() {
    NativeMemory withoutAllowance = new NativeMemory(0);
    PooledBuffer buffer = new BufferPool(MIB, withoutAllowance).acquire(100);
    ByteBuffer slice = buffer.bytes.slice();
    buffer.release();
    withoutAllowance.trim();

    assertThatThrownBy(slice::get).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void failedRetainDoesNotReviveReleasedBuffer() {
    PooledBuffer buffer = new BufferPool(MIB, memory).acquire(100);
    buffer.release();

    assertThatThrownBy(buffer::retain).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(buffer::retain).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void concurrentUsersNeverShareBufferOrMissWakeUp() throws Exception {
    BufferPool pool = new BufferPool(4_096, memory);
    List<Future<?>> users = new ArrayList<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
      for (int user = 0; user < 4; user++) {
        int mark = user;
        users.add(threads.submit(() -> useRepeatedly(pool, mark)));
      }
    }
    for (Future<?> user : users) {
      user.get();
    }
    assertThat(pool.usedBytes()).isZero();
    assertThat(pool.outstanding()).isZero();
  }

  private static void useRepeatedly(BufferPool pool, int mark) {
    for (int round = 0; round < 5_000; round++) {
      PooledBuffer buffer = pool.tryAcquire(4_096, "ana");
      if (buffer == null) {
        CompletableFuture<Boolean> space = new CompletableFuture<>();
        pool.awaitSpace("ana", 4_096, () -> space.complete(true));
        space.orTimeout(60, TimeUnit.SECONDS).join();
      } else {
        buffer.bytes.putInt(0, mark);
        assertThat(buffer.bytes.getInt(0)).isEqualTo(mark);
        buffer.release();
      }
    }
  }

  @Test
  void grantsBuffersWithinBudgetAndThenWaits() {
    BufferPool pool = new BufferPool(3_000);
    AtomicInteger woken = new AtomicInteger();
    PooledBuffer small = pool.tryAcquire(1_000, "ana");
    PooledBuffer large = pool.tryAcquire(10_000_000, "ana");
    assertThat(small.bytes.capacity()).isEqualTo(1_024);
    assertThat(large.bytes.capacity()).isEqualTo(10_000_000);
    assertThat(pool.tryAcquire(1, "ana")).isNull();
    pool.awaitSpace("ana", 1, woken::incrementAndGet);
    small.release();
    assertThat(woken).hasValue(0);
    large.release();
    assertThat(woken).hasValue(1);
    pool.awaitSpace("ana", 1, woken::incrementAndGet);
    assertThat(woken).hasValue(2);
    assertThat(pool.usedBytes()).isZero();
    assertThat(pool.outstanding()).isZero();
  }

  @Test
  void reusesBufferAfterLastRelease() {
    BufferPool pool = new BufferPool(1_000_000, memory);
    PooledBuffer buffer = pool.acquire(5_000);
    buffer.retain();
    buffer.release();
    assertThat(pool.usedBytes()).isEqualTo(8_192);
    buffer.bytes.position(17).limit(18);
    buffer.release();
    PooledBuffer again = pool.acquire(8_000);
    assertThat(memory.allocatedBytes()).isEqualTo(8_192);
    assertThatThrownBy(() -> buffer.bytes.get(0)).isInstanceOf(IndexOutOfBoundsException.class);
    buffer.bytes.limit(5);
    assertThat(again.bytes.remaining()).isEqualTo(8_192);
    again.release();
    assertThatThrownBy(again::release).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(again::retain).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void loopBufferCountsTowardBudgetOnceHandedToRequests() {
    BufferPool pool = new BufferPool(1_000_000);
    PooledBuffer own = pool.acquireUncharged(2_048);
    own.retain();
    assertThat(pool.usedBytes()).isZero();
    pool.charge(own);
    own.release();
    assertThat(pool.usedBytes()).isEqualTo(2_048);
    own.release();
    assertThat(pool.usedBytes()).isZero();
  }

  @Test
  void tenantResumesWhenItIsBelowItsShareAlthoughTheBudgetStaysFull() {
    BufferPool pool = new BufferPool(8_192);
    AtomicInteger woken = new AtomicInteger();
    PooledBuffer stalled = pool.tryAcquire(1 << 20, "eve");
    PooledBuffer first = pool.tryAcquire(2_048, "ana");
    assertThat(pool.tryAcquire(2_048, "ana")).isNull();
    pool.awaitSpace("ana", 2_048, woken::incrementAndGet);
    pool.awaitSpace("eve", 1, () -> woken.addAndGet(10));

    first.release();
    assertThat(woken).hasValue(1);
    stalled.release();
    assertThat(woken).hasValue(11);
  }
}
