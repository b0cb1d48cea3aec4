package io.milena.common.budget;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class MemoryPlanTest {

  /** G1 reports the whole of -Xmx, and the serial collector omits one survivor space. */
  static Stream<MemoryPlan> plans() {
    return LongStream.of(32, 40, 64, 96, 256, 512, 1024, 2048, 8192, 65_536)
        .flatMap(mebibytes -> LongStream.of(mebibytes << 20, (mebibytes << 20) / 30 * 29))
        .mapToObj(MemoryPlan::ofHeap);
  }

  @ParameterizedTest
  @MethodSource("plans")
  void poolHoldsTheAdmittedStateAndLeavesRoomForRequests(MemoryPlan plan) {
    assertThat(plan.admittedStateBytes()).isPositive();
    assertThat(plan.poolBytes() - plan.admittedStateBytes()).isGreaterThan(plan.heapBytes() / 25);
    assertThat(Arrays.stream(HeapPart.values()).mapToLong(plan::guaranteedBytes))
        .allMatch(bytes -> bytes > 0);
  }

  @ParameterizedTest
  @MethodSource("plans")
  void admittedStateWithItsReservesCanBeLoadedIntoTheOldGeneration(MemoryPlan plan) {
    assertThat(plan.admittedStateBytes() + plan.stateReservesBytes())
        .isLessThanOrEqualTo(plan.loadableStateBytes());
    assertThat(MemoryPlan.NODE_BYTES + plan.loadableStateBytes())
        .isLessThanOrEqualTo(plan.heapBytes() * 2 / 3);
  }

  @Test
  void residentMemoryIncludesTheReserveOfTheRequestBuffers() {
    MemoryPlan plan = MemoryPlan.ofHeap(512 << 20);
    assertThat(plan.withRequestBuffers(300 << 20).residentBytes() - plan.residentBytes())
        .isEqualTo(150 << 20);
  }
}
