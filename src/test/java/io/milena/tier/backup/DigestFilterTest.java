package io.milena.tier.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.budget.HeapAccount;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DigestFilterTest {
  private final HeapAccount heap = HeapAccount.of(64 * 1024);
  private final long[] added = new Random(1).longs(40_000).toArray();
  private final long[] others = new Random(2).longs(20_000).toArray();

  private DigestFilter filled(long seed) {
    DigestFilter filter = new DigestFilter(heap, seed);
    LongStream.of(added).forEach(filter::add);
    return filter;
  }

  @Test
  void containsEveryAddedDigestInBoundedMemory() {
    try (DigestFilter filter = filled(1)) {
      assertThat(LongStream.of(added).allMatch(filter::mayContain)).isTrue();
      assertThat(heap.heldBytes()).isEqualTo(heap.limitBytes() / 2);
    }
    assertThat(heap.heldBytes()).isZero();
  }

  @Test
  void anotherSeedFindsMostOfWhatAFullFilterOverlooks() {
    try (DigestFilter first = filled(1);
        DigestFilter second = filled(2)) {
      long[] overlooked = LongStream.of(others).filter(first::mayContain).toArray();
      assertThat((double) overlooked.length / others.length)
          .isBetween(0.8 * first.errorRate(), 1.2 * first.errorRate());
      assertThat(LongStream.of(overlooked).filter(second::mayContain).count())
          .isLessThan(overlooked.length / 10);
    }
  }
}
