package io.milena.broker.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.budget.HeapPart;
import io.milena.common.budget.SharedBudget;
import io.milena.common.budget.TestMemory;
import io.milena.network.ManualClock;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FetchSessionsTest {

  private final ManualClock clock = new ManualClock();
  private final FetchSessions sessions =
      new FetchSessions(4, new SharedBudget(1 << 20, "bytes"), clock, new Random(1));

  private boolean creates(String tenant) {
    return sessions.create(tenant, true, new LinkedHashMap<>()) != null;
  }

  @Test
  void fullCacheAdmitsAnotherTenantAndEvictsIdleSessions() {
    for (int i = 0; i < 4; i++) {
      assertThat(creates("eve")).isTrue();
    }
    assertThat(creates("eve")).isFalse();
    assertThat(creates("ana")).isTrue();

    clock.advanceMs(121_000);
    assertThat(creates("eve")).isTrue();
    assertThat(sessions.size()).isEqualTo(4);
  }

  private static @Nullable FetchSession create(FetchSessions cache, String tenant, int count) {
    var partitions = new LinkedHashMap<FetchPartitionState.Key, FetchPartitionState>();
    for (int i = 0; i < count; i++) {
      var key = new FetchPartitionState.Key(Uuid.ONE_UUID, "", i);
      partitions.put(key, new FetchPartitionState(key, "topic"));
    }
    return cache.create(tenant, true, partitions);
  }

  @Test
  void defaultHeapHoldsFourSessionsOfManyPartitionsAndThoseOfAnotherTenant() {
    FetchSessions cache =
        new FetchSessions(
            1_000, TestMemory.ofNode().budget(HeapPart.FETCH_SESSIONS), clock, new Random(1));
    for (int i = 0; i < 4; i++) {
      assertThat(create(cache, "eve", 50_000)).isNotNull();
    }
    assertThat(create(cache, "eve", 50_000)).isNull();
    assertThat(create(cache, "ana", 50_000)).isNotNull();
    assertThat(cache.size()).isEqualTo(5);

    clock.advanceMs(121_000);
    assertThat(create(cache, "eve", 50_000)).isNotNull();
    assertThat(cache.evictions()).isEqualTo(2);
  }

  @Test
  void sessionThatOutgrowsTheBudgetIsRemoved() {
    FetchSessions cache =
        new FetchSessions(10, new SharedBudget(40_000, "bytes"), clock, new Random(1));
    FetchSession session = Objects.requireNonNull(create(cache, "eve", 100));
    assertThat(cache.resize(session, 40_001)).isFalse();
    assertThat(cache.find(session.id)).isNull();
    assertThat(create(cache, "eve", 100)).as("its bytes are released").isNotNull();
  }

  @Test
  void forgottenPartitionsStillOccupyTheHashTable() {
    FetchSession session = Objects.requireNonNull(create(sessions, "eve", 1_000));
    session.partitions.clear();
    assertThat(session.measureBytes()).isGreaterThan(4_000);
  }
}
