package io.milena.tier.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.milena.common.Clock;
import io.milena.replication.Replica;
import io.milena.storage.segment.RemoteReadException;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DownloadCacheTest {
  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final Deque<Runnable> timers = new ArrayDeque<>();
  private final List<String> downloads = new ArrayList<>();
  private long nowMs;

  private final Replica replica =
      (Replica)
          Proxy.newProxyInstance(
              getClass().getClassLoader(), new Class<?>[] {Replica.class}, (_, _, _) -> 0);

  private final DownloadCache<String, String> cache =
      new DownloadCache<>(
          100,
          new DownloadCache.Eviction<>() {
            @Override
            public long protectedMs(String value) {
              return 1_000;
            }

            @Override
            public long weight(String value, long reserved) {
              return value.equals("large") ? 90 : reserved;
            }
          },
          tasks::add,
          new Clock() {
            @Override
            public long wallClockMs() {
              return nowMs;
            }

            @Override
            public long monotonicNanos() {
              return nowMs * 1_000_000;
            }

            @Override
            public Executor delayed(long delayMs, Executor executor) {
              return timers::add;
            }
          },
          _ -> {});

  private String get(String key) throws RemoteReadException {
    return cache.get(
        key,
        60,
        () -> {
          downloads.add(key);
          if (key.equals("broken")) {
            throw new IOException("503");
          }
          return key;
        },
        replica);
  }

  private RemoteReadException miss(String key) {
    return catchThrowableOfType(RemoteReadException.class, () -> get(key));
  }

  private static void runAll(Deque<Runnable> queue) {
    while (!queue.isEmpty()) {
      queue.remove().run();
    }
  }

  @ParameterizedTest
  @CsvSource({"false,1,1", "false,4,4", "true,1,2", "true,8,8"})
  void readAheadGrowsOnlyIfTheReaderWaits(boolean waits, int before, int after) throws IOException {
    cache.prefetch("a", 60, () -> "a", before);
    if (waits) {
      miss("a");
    }
    runAll(tasks);

    assertThat(get("a")).isEqualTo("a");
    assertThat(cache.readAhead("a")).isEqualTo(after);
  }

  /** KAFKA-15776: a download that outlasted its Fetch was cancelled and started again. */
  @Test
  void slowDownloadContinuesWhileReadersComeAndGo() throws IOException {
    RemoteReadException first = miss("a");
    nowMs += 60_000;
    assertThat(miss("a").isPending()).isTrue();
    runAll(tasks);
    assertThat(first.retry()).isCompleted();
    assertThat(get("a")).isEqualTo("a");
    assertThat(downloads).containsExactly("a");
  }

  @Test
  void spaceIsReservedBeforeADownloadAndNotTakenFromAnotherReader() throws IOException {
    miss("a");
    miss("b");
    runAll(tasks);
    miss("b");
    runAll(tasks);
    assertThat(downloads).containsExactly("a");
    nowMs += 1_000;
    miss("b");
    runAll(tasks);
    assertThat(get("b")).isEqualTo("b");
    assertThat(cache.used()).isEqualTo(60);
  }

  @Test
  void valueCountsWithItsRealWeightOnceItIsDownloaded() {
    miss("large");
    runAll(tasks);
    assertThat(cache.used()).isEqualTo(90);
    cache.evictIdle(0);
    assertThat(cache.used()).isZero();
  }

  @Test
  void failureIsReportedAndRetriedOnlyAfterAPause() {
    miss("broken");
    runAll(tasks);
    RemoteReadException failed = miss("broken");
    assertThat(failed).hasMessage("503").matches(each -> !each.isPending());
    assertThat(tasks).isEmpty();
    runAll(timers);
    assertThat(failed.retry()).isCompleted();
    assertThat(miss("broken").isPending()).isTrue();
  }
}
