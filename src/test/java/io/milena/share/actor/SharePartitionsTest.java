package io.milena.share.actor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import io.milena.LogCapture;
import io.milena.broker.coordinator.actor.FakeReplica;
import io.milena.broker.monitor.share.PauseReason;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.SharedBudget;
import io.milena.metadata.config.group.DeadLetterConfig;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.node.Await;
import io.milena.share.AcquireLimits;
import io.milena.share.DeliveryHeaders;
import io.milena.share.LockOwner;
import io.milena.share.SharePartitionKey;
import io.milena.share.state.LogHistory;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateStore;
import io.milena.share.state.ShareStateSummary;
import io.milena.share.state.ShareStateWriter;
import io.milena.share.state.StateRange;
import io.milena.storage.batch.AppendOrigin;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how share groups use the memory and the clock of a node. */
@Timeout(120)
class SharePartitionsTest {

  private static final long BUDGET_BYTES = 8 << 20;
  private static final int BATCH_RECORDS = 1_000;
  private static final ShareState EMPTY = new ShareState(1, 0, List.of());

  private static final EffectiveGroupConfig CONFIG =
      EffectiveGroupConfig.of(
          Map.of(
              "share.delay.enable",
              "true",
              "share.expiry.enable",
              "true",
              "share.partition.max.record.locks",
              "100"));

  private static final Waiter WAITER =
      new Waiter() {
        @Override
        public boolean isWaiting() {
          return true;
        }

        @Override
        public void wake(SharePartitionKey key) {}
      };

  private final ActorTestKit kit = ActorTestKit.create();

  private final SharePartitions partitions =
      new SharePartitions(
          kit.system(),
          new ShareEnvironment(
              new EmptyStore(),
              _ -> CONFIG,
              _ -> _ -> true,
              _ -> -1,
              new AcceptingSink(),
              new SharedBudget(BUDGET_BYTES, "bytes for the records of share groups"),
              new TaskFailures(Clock.system()),
              new NodeClock()));

  private volatile boolean isClockConfirmed;

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void smallQueueContinuesWhileLargeGroupsFillTheBudget() {
    FakeReplica large = topic("large", 100);
    try (LogCapture log = LogCapture.of(SharedBudget.class)) {
      assertThat(takePlainJob("fan-out-1", large)).isEqualTo(PauseReason.NONE);
      takePlainJob("fan-out-2", large);
      assertThat(takePlainJob("fan-out-3", large)).isEqualTo(PauseReason.MEMORY_LIMIT);

      assertThat(takePlainJob("small", topic("small", 2))).isEqualTo(PauseReason.NONE);

      assertThat(log.messages()).anyMatch(line -> line.contains("group fan-out-1 with"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jobExpiresOnlyByAConfirmedClock(boolean isConfirmed) {
    isClockConfirmed = isConfirmed;
    FakeReplica replica = new FakeReplica(new TopicPartition("jobs", 0));
    Header[] expired = {new RecordHeader(DeliveryHeaders.EXPIRES_AT, "1000".getBytes(UTF_8))};
    append(replica, new SimpleRecord(0, null, new byte[1], expired));
    append(replica, new SimpleRecord(0, new byte[1]));

    takePlainJob("workers", replica);

    var status =
        partitions.status(new SharePartitionKey("workers", Uuid.ONE_UUID, 0), replica).join();
    assertThat(status.totals().expired()).isEqualTo(isConfirmed ? 1 : 0);
  }

  private final class NodeClock implements Clock {
    @Override
    public long wallClockMs() {
      return Clock.system().wallClockMs();
    }

    @Override
    public long expiryTimeMs() {
      return isClockConfirmed ? wallClockMs() : NO_EXPIRY;
    }

    @Override
    public long monotonicNanos() {
      return Clock.system().monotonicNanos();
    }
  }

  /** Returns a partition with batches of delayed jobs, which one plain job follows. */
  private static FakeReplica topic(String name, int batches) {
    FakeReplica replica = new FakeReplica(new TopicPartition(name, 0));
    Header[] delay = {
      new RecordHeader(DeliveryHeaders.DELIVER_AFTER_MS, "3600000".getBytes(UTF_8))
    };
    long nowMs = Clock.system().wallClockMs();
    SimpleRecord delayed = new SimpleRecord(nowMs, null, new byte[1], delay);
    for (int i = 0; i < batches; i++) {
      append(replica, Collections.nCopies(BATCH_RECORDS, delayed).toArray(SimpleRecord[]::new));
    }
    append(replica, new SimpleRecord(nowMs, new byte[1]));
    return replica;
  }

  private static void append(FakeReplica replica, SimpleRecord... records) {
    MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, records);
    replica.append(batch, 0, AppendOrigin.CLIENT, (short) 1, 0).toCompletableFuture().join();
  }

  /** Takes until the plain job is delivered, and returns NONE, or until the group is paused. */
  private PauseReason takePlainJob(String group, FakeReplica replica) {
    SharePartitionKey key = new SharePartitionKey(group, Uuid.ONE_UUID, 0);
    LockOwner owner = new LockOwner("worker", "client");
    AcquireLimits one = AcquireLimits.of(1, 1 << 20, true);
    PauseReason[] reason = {PauseReason.NONE};
    Await.until(
        () -> {
          if (!partitions.acquire(key, replica, owner, one, WAITER).join().ranges().isEmpty()) {
            return true;
          }
          reason[0] = partitions.status(key, replica).join().pauseReason();
          return reason[0] != PauseReason.NONE;
        },
        "a delivery or a pause");
    return reason[0];
  }

  /** Opens every share-partition at offset 0, and discards its writes. */
  private static final class EmptyStore implements ShareStateStore, ShareStateWriter {
    @Override
    public ShareStateWriter writer(SharePartitionKey key, int leaderEpoch) {
      return this;
    }

    @Override
    public CompletableFuture<ShareStateSummary> summary(SharePartitionKey key) {
      return completedFuture(new ShareStateSummary(1, 0, 0, 0, SkipCounts.NONE));
    }

    @Override
    public CompletableFuture<ShareState> read(SharePartitionKey key) {
      return completedFuture(EMPTY);
    }

    @Override
    public CompletableFuture<ShareState> open(LogHistory log) {
      return completedFuture(EMPTY);
    }

    @Override
    public boolean continueIn(int leaderEpoch) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> write(long start, List<StateRange> ranges, SkipCounts skipped) {
      return completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> initialize(SharePartitionKey key, int epoch, long start) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> reset(SharePartitionKey key, int epoch, long start) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> delete(SharePartitionKey key, int epoch) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }

  private static final class AcceptingSink implements DeadLetterSink {
    @Override
    public CompletionStage<Integer> write(
        String groupId, DeadLetterConfig config, TopicPartition source, List<Letter> letters) {
      return completedFuture(letters.size());
    }

    @Override
    public String problem(DeadLetterConfig config, String sourceTopic) {
      return "";
    }
  }
}
