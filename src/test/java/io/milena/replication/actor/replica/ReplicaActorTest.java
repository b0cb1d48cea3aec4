package io.milena.replication.actor.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorRef;
import io.milena.LogCapture;
import io.milena.common.Clock;
import io.milena.node.Await;
import io.milena.replication.DivergingEpoch;
import io.milena.replication.LeaderResponse;
import io.milena.replication.MirrorAppend;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.TestReplicas;
import io.milena.replication.actor.dispatch.NodeDispatchers;
import io.milena.storage.Checkpoint;
import io.milena.storage.LogCommand;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaActorTest {

  private static final int NODE = 1;
  private static final short ACKS_ALL = -1;
  private static final short ACKS_LEADER = 1;
  private static final int NO_EPOCH = -1;
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  /** The position of the size field in a record batch. */
  private static final int SIZE_POSITION = 8;

  private static final int MAGIC_POSITION = 16;

  @TempDir Path directory;
  private ActorTestKit testKit;
  private ReplicaHandle handle;

  /** Flushes wait here until the test runs them. */
  private final Queue<Runnable> io = new ConcurrentLinkedQueue<>();

  private final ReplicaActor.Environment environment =
      new RecordingSupervisor().environment(io::add);
  private int minInSyncReplicas;

  @BeforeEach
  void createHandle() {
    testKit = NodeDispatchers.testKit();
    handle = TestReplicas.handle(PARTITION, Uuid.randomUuid());
  }

  @AfterEach
  void shutDown() {
    testKit.shutdownTestKit();
  }

  private ReplicaCommand.Lead lead(
      int epoch, List<Integer> replicas, List<Integer> inSyncReplicas) {
    return new ReplicaCommand.Lead(epoch, replicas, inSyncReplicas, minInSyncReplicas);
  }

  private void open(Map<String, String> config, int newMinInSyncReplicas) {
    minInSyncReplicas = newMinInSyncReplicas;
    LogConfig logConfig = LogConfig.of(config);
    PartitionLog log =
        PartitionLog.open(
                directory.resolve("t-0"),
                PARTITION,
                handle.topicId(),
                logConfig,
                Clock.system(),
                OpenState.UNKNOWN)
            .log();
    TestReplicas.configure(handle, new ReplicaConfig(logConfig, minInSyncReplicas));
    start(new ReplicaCommand.Opened(log, 0, List.of()));
  }

  private void start(ReplicaCommand.OpenResult result) {
    ActorRef<ReplicaCommand> actor = testKit.spawn(ReplicaActor.create(handle, environment));
    actor.tell(result);
  }

  private static MemoryRecords batch(String... values) {
    SimpleRecord[] records = new SimpleRecord[values.length];
    for (int i = 0; i < values.length; i++) {
      records[i] = new SimpleRecord(System.currentTimeMillis(), null, values[i].getBytes());
    }
    return MemoryRecords.withRecords(Compression.NONE, records);
  }

  private CompletionStage<AppendOutcome> append(short acks, String... values) {
    return handle.append(batch(values), NO_EPOCH, AppendOrigin.CLIENT, acks, 30_000);
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(10, TimeUnit.SECONDS).join();
  }

  private static void assertRejected(AppendOutcome outcome, Errors error) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            AppendOutcome.Rejected.class,
            rejected -> assertThat(rejected.error()).isEqualTo(error));
  }

  @Test
  void commandsSentBeforeActorStartsAreProcessedInOrder() {
    handle.tell(lead(3, List.of(NODE), List.of(NODE)));
    CompletionStage<AppendOutcome> first = append(ACKS_ALL, "a", "b");
    CompletionStage<AppendOutcome> second = append(ACKS_ALL, "c");
    assertThat(first.toCompletableFuture()).isNotDone();
    open(Map.of(), 1);
    assertThat(await(first)).isEqualTo(new AppendOutcome.Appended(0, 1, -1));
    assertThat(await(second)).isEqualTo(new AppendOutcome.Appended(2, 2, -1));
    assertThat(handle.view().role()).isEqualTo(ReplicaRole.LEADER);
    assertThat(handle.view().leaderEpoch()).isEqualTo(3);
    assertThat(handle.view().highWatermark()).isEqualTo(3);
  }

  @Test
  void parkedAppendsAreBoundedAndExcessIsRejectedAsRetriable() {
    Queue<CompletionStage<AppendOutcome>> parked = new ArrayDeque<>();
    for (int i = 0; i < ReplicaMailbox.PARKED_MAX; i++) {
      parked.add(append(ACKS_LEADER, "v"));
    }
    assertRejected(await(append(ACKS_LEADER, "one more")), Errors.NOT_LEADER_OR_FOLLOWER);
    start(new ReplicaCommand.NotOpened(new Damage.Unusable()));
    for (CompletionStage<AppendOutcome> each : parked) {
      assertRejected(await(each), Errors.KAFKA_STORAGE_ERROR);
    }
    assertThat(handle.view().role()).isEqualTo(ReplicaRole.OFFLINE);
  }

  @Test
  void onlyLeaderInMatchingEpochAcceptsAppends() {
    open(Map.of(), 1);
    assertRejected(await(append(ACKS_LEADER, "v")), Errors.NOT_LEADER_OR_FOLLOWER);
    handle.tell(lead(5, List.of(NODE), List.of(NODE)));
    assertRejected(
        await(handle.append(batch("v"), 4, AppendOrigin.CLIENT, ACKS_LEADER, 1_000)),
        Errors.FENCED_LEADER_EPOCH);
    assertRejected(
        await(handle.append(batch("v"), 6, AppendOrigin.CLIENT, ACKS_LEADER, 1_000)),
        Errors.UNKNOWN_LEADER_EPOCH);
    assertThat(await(handle.append(batch("v"), 5, AppendOrigin.CLIENT, ACKS_LEADER, 1_000)))
        .isEqualTo(new AppendOutcome.Appended(0, 0, -1));
    // A stale image has no effect.
    handle.tell(new ReplicaCommand.StepDown(4));
    assertThat(await(append(ACKS_LEADER, "w"))).isEqualTo(new AppendOutcome.Appended(1, 1, -1));
    handle.tell(new ReplicaCommand.StepDown(6));
    assertRejected(await(append(ACKS_LEADER, "x")), Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void replicaThatDoesNotLeadRepliesToTheCommandsOfALeader() {
    open(Map.of(), 1);
    handle.tell(new ReplicaCommand.Follow(3, 2, -1, -1));
    assertThatThrownBy(() -> await(handle.deleteRecords(0)))
        .hasCauseInstanceOf(NotLeaderOrFollowerException.class)
        .hasMessageContaining("does not lead");
    assertThatThrownBy(() -> await(handle.appendMirrored(new MirrorAppend(3, 0, List.of(), 0))))
        .hasCauseInstanceOf(NotLeaderOrFollowerException.class);
    assertThat(await(handle.waitsFor())).isEmpty();
  }

  @Test
  void followerLogsARepeatedlyRejectedBatchOnce() {
    // Other tests use the same logger concurrently, so the partition needs a unique name.
    TopicPartition partition = new TopicPartition("rejecting", 0);
    handle = TestReplicas.handle(partition, Uuid.randomUuid());
    open(Map.of(), 1);
    handle.tell(new ReplicaCommand.Follow(3, 2, -1, -1));
    MemoryRecords corrupt = batch("a");
    corrupt.buffer().put(corrupt.sizeInBytes() - 2, (byte) 'b');
    LeaderResponse response =
        new LeaderResponse(
            3, 0, NO_EPOCH, Errors.NONE, 0, 0, 0, null, CompactionState.NONE, corrupt);
    try (LogCapture log = LogCapture.of(FollowerCommands.class)) {
      for (int fetch = 0; fetch < 3; fetch++) {
        assertThatThrownBy(() -> await(handle.onLeaderResponse(response)))
            .hasMessageContaining("is corrupt");
      }
      assertThat(log.messages())
          .filteredOn(message -> message.startsWith("Follower " + partition + " rejected"))
          .hasSize(1);
    }
  }

  @Test
  void disputeIsReportedUntilItsLossIsAccepted() {
    open(Map.of(), 1);
    handle.tell(lead(1, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a"));
    await(append(ACKS_LEADER, "b"));
    handle.tell(new ReplicaCommand.Follow(3, 2, -1, -1));
    var shorter =
        new LeaderResponse(
            3,
            2,
            1,
            Errors.NONE,
            1,
            0,
            0,
            new DivergingEpoch(1, 1),
            CompactionState.NONE,
            MemoryRecords.EMPTY);

    assertThatThrownBy(() -> await(handle.onLeaderResponse(shorter)))
        .hasMessageContaining("lacks committed records");
    assertThat(environment.failures().current())
        .singleElement()
        .asString()
        .contains("offsets 1 to 1");

    handle.tell(new ReplicaCommand.Follow(3, 2, 3, -1));
    await(handle.onLeaderResponse(shorter));
    assertThat(environment.failures().current()).isEmpty();
  }

  @Test
  void rejectsMalformedBatchAndAcceptsNextOne() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    for (int corruptByte : List.of(MAGIC_POSITION, SIZE_POSITION)) {
      MemoryRecords corrupt = batch("v");
      corrupt.buffer().put(corruptByte, (byte) 103);
      CompletionStage<AppendOutcome> outcome =
          handle.append(corrupt, NO_EPOCH, AppendOrigin.CLIENT, ACKS_ALL, 30_000);
      assertRejected(await(outcome), Errors.CORRUPT_MESSAGE);
    }
    assertThat(await(append(ACKS_ALL, "w"))).isEqualTo(new AppendOutcome.Appended(0, 0, -1));
  }

  /**
   * If they were rejected, the client would wait for its retry backoff after every leader change.
   */
  @Test
  void outOfOrderBatchesWaitBrieflyForTheirPredecessors() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    assertThat(await(inSequence(0))).isEqualTo(new AppendOutcome.Appended(0, 0, -1));

    CompletionStage<AppendOutcome> fourth = inSequence(3);
    CompletionStage<AppendOutcome> third = inSequence(2);
    CompletionStage<AppendOutcome> second = inSequence(1);

    assertThat(await(second)).isEqualTo(new AppendOutcome.Appended(1, 1, -1));
    assertThat(await(third)).isEqualTo(new AppendOutcome.Appended(2, 2, -1));
    assertThat(await(fourth)).isEqualTo(new AppendOutcome.Appended(3, 3, -1));
    assertRejected(await(inSequence(9)), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    CompletionStage<AppendOutcome> lost = inSequence(9);
    handle.tell(new ReplicaCommand.StepDown(1));
    assertRejected(await(lost), Errors.NOT_LEADER_OR_FOLLOWER);
  }

  /** The old leader may learn of the change first, and redirect clients to the new leader early. */
  @Test
  void batchesThatArriveBeforeLeadershipWaitBriefly() {
    open(Map.of(), 1);
    handle.tell(new ReplicaCommand.Follow(0, 2, -1, -1));
    List<CompletionStage<AppendOutcome>> early = new ArrayList<>();
    for (int sequence = 0; sequence < 5; sequence++) {
      early.add(inSequence(sequence));
    }
    handle.tell(lead(1, List.of(NODE), List.of(NODE)));
    for (int i = 0; i < early.size(); i++) {
      assertThat(await(early.get(i))).isEqualTo(new AppendOutcome.Appended(i, i, -1));
    }

    handle.tell(new ReplicaCommand.Follow(2, 2, -1, -1));
    assertRejected(await(inSequence(5)), Errors.NOT_LEADER_OR_FOLLOWER);
    handle.tell(new ReplicaCommand.Follow(3, 3, -1, -1));
    assertRejected(await(inSequence(5)), Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void waitingOutOfOrderBatchesCompleteWhenLogFails() throws Exception {
    // A segment holds three batches, so the fourth needs a new file.
    open(Map.of("segment.bytes", "220"), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(inSequence(0));
    await(inSequence(43, 0));
    Files.move(directory.resolve("t-0"), directory.resolve("elsewhere"));

    CompletionStage<AppendOutcome> ofAnother = inSequence(43, 2);
    CompletionStage<AppendOutcome> fourth = inSequence(3);
    CompletionStage<AppendOutcome> third = inSequence(2);
    await(inSequence(1));

    assertThat(await(third)).isInstanceOf(AppendOutcome.Rejected.class);
    assertThat(await(fourth)).isInstanceOf(AppendOutcome.Rejected.class);
    assertThat(await(ofAnother)).isInstanceOf(AppendOutcome.Rejected.class);
    assertThat(handle.view().role()).isEqualTo(ReplicaRole.OFFLINE);
  }

  private CompletionStage<AppendOutcome> inSequence(int sequence) {
    return inSequence(42, sequence);
  }

  private CompletionStage<AppendOutcome> inSequence(long producerId, int sequence) {
    SimpleRecord record = new SimpleRecord(System.currentTimeMillis(), null, new byte[1]);
    return handle.append(
        MemoryRecords.withIdempotentRecords(
            Compression.NONE, producerId, (short) 0, sequence, record),
        NO_EPOCH,
        AppendOrigin.CLIENT,
        ACKS_ALL,
        30_000);
  }

  @Test
  void acksAllNeedsTheMinimumOfInSyncReplicasAndAcksOneDoesNot() {
    open(Map.of(), 2);
    handle.tell(lead(0, List.of(NODE, 2), List.of(NODE)));
    assertRejected(await(append(ACKS_ALL, "v")), Errors.NOT_ENOUGH_REPLICAS);
    assertThat(await(append(ACKS_LEADER, "v"))).isEqualTo(new AppendOutcome.Appended(0, 0, -1));
  }

  @Test
  void laggingFollowerHoldsBackAcknowledgementAndHighWatermark() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE, 2), List.of(NODE, 2)));
    CompletionStage<AppendOutcome> waiting = append(ACKS_ALL, "v");
    assertThat(await(append(ACKS_LEADER, "w"))).isEqualTo(new AppendOutcome.Appended(1, 1, -1));
    assertThat(waiting.toCompletableFuture()).isNotDone();
    assertThat(handle.view().highWatermark()).isZero();
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    assertThat(await(waiting)).isEqualTo(new AppendOutcome.Appended(0, 0, -1));
    assertThat(handle.view().highWatermark()).isEqualTo(2);
  }

  @Test
  void releasesBytesAfterWriteWhileAcknowledgementIsPending() {
    open(Map.of(), 1);
    AtomicInteger written = new AtomicInteger();
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(
        handle.append(
            batch("a"), NO_EPOCH, AppendOrigin.CLIENT, ACKS_ALL, 30_000, written::incrementAndGet));
    assertThat(written).as("nothing had to wait").hasValue(0);
    handle.tell(lead(1, List.of(NODE, 2), List.of(NODE, 2)));
    CompletionStage<AppendOutcome> waiting =
        handle.append(
            batch("b"), NO_EPOCH, AppendOrigin.CLIENT, ACKS_ALL, 30_000, written::incrementAndGet);
    await(append(ACKS_LEADER, "c"));
    assertThat(written).hasValue(1);
    assertThat(waiting.toCompletableFuture()).isNotDone();
  }

  @Test
  void steppingDownRejectsPendingAppends() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE, 2), List.of(NODE, 2)));
    CompletionStage<AppendOutcome> waiting = append(ACKS_ALL, "v");
    handle.tell(new ReplicaCommand.StepDown(1));
    assertRejected(await(waiting), Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void appendTimesOutIfNotReplicatedInTime() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE, 2), List.of(NODE, 2)));
    assertRejected(
        await(handle.append(batch("v"), NO_EPOCH, AppendOrigin.CLIENT, ACKS_ALL, 5)),
        Errors.REQUEST_TIMED_OUT);
  }

  @ParameterizedTest
  @CsvSource({"durability, fsync", "flush.messages, 1"})
  void inFsyncModeNothingIsAcknowledgedOrSeenBeforeAFlushThatCoversIt(String name, String value) {
    open(Map.of(name, value), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    CompletionStage<AppendOutcome> first = append(ACKS_ALL, "a");
    Runnable flushOfFirst = awaitIo();
    CompletionStage<AppendOutcome> second = append(ACKS_LEADER, "b");
    CompletionStage<AppendOutcome> third = append(ACKS_ALL, "c");
    Await.until(() -> handle.view().log().logEndOffset() == 3, "all records are written");
    assertThat(Stream.of(first, second, third))
        .noneMatch(each -> each.toCompletableFuture().isDone());
    assertThat(handle.view().highWatermark()).isZero();
    // The flush also covers the two records that were written while it was queued.
    flushOfFirst.run();
    Stream.of(first, second, third).forEach(each -> await(each));

    CompletionStage<AppendOutcome> fourth = append(ACKS_ALL, "d");
    Runnable flushOfFourth = awaitIo();
    assertThat(fourth.toCompletableFuture()).isNotDone();
    assertThat(handle.view().highWatermark()).isEqualTo(3);
    flushOfFourth.run();
    await(fourth);
    assertThat(handle.view().highWatermark()).isEqualTo(4);
    assertThat(io).isEmpty();
  }

  /** The actor submits both flushes and file removals to the disk threads. */
  @Test
  void sealedSegmentIsFlushedSoRecoveryScansOnlyActiveSegment() {
    open(Map.of("segment.bytes", "1000"), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a".repeat(600)));
    assertThat(io).isEmpty();
    await(append(ACKS_LEADER, "b".repeat(600)));
    awaitIo().run();
    // The next append follows the completion of that flush in the actor's mailbox.
    await(append(ACKS_LEADER, "c"));
    assertThat(handle.offsets().recoveryPoint()).isEqualTo(1);
  }

  @Test
  void aRetriedBatchIsAcknowledgedAfterTheTopicTurnedToFsync() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(handle.append(idempotentBatch(), NO_EPOCH, AppendOrigin.CLIENT, ACKS_LEADER, 30_000));
    long shown = handle.view().highWatermark();
    handle.tell(
        new ReplicaCommand.Reconfigure(
            new ReplicaConfig(LogConfig.of(Map.of("durability", "fsync")), 1)));
    handle.tell(lead(1, List.of(NODE), List.of(NODE)));
    CompletionStage<AppendOutcome> again =
        handle.append(idempotentBatch(), NO_EPOCH, AppendOrigin.CLIENT, ACKS_LEADER, 30_000);
    awaitIo().run();
    assertThat(await(again)).isInstanceOf(AppendOutcome.Duplicate.class);
    assertThat(handle.view().highWatermark()).isEqualTo(shown);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void changingATopicToFsyncFlushesWhatItHas(boolean hasLeader) {
    open(Map.of("durability", "replicated"), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a"));
    if (!hasLeader) {
      handle.tell(new ReplicaCommand.StepDown(1));
    }
    assertThat(handle.offsets().recoveryPoint()).isZero();

    handle.tell(
        new ReplicaCommand.Reconfigure(
            new ReplicaConfig(LogConfig.of(Map.of("durability", "fsync")), 1)));
    awaitIo().run();

    Await.await("the flush").until(() -> handle.offsets().recoveryPoint() == 1);
  }

  private static MemoryRecords idempotentBatch() {
    return MemoryRecords.withIdempotentRecords(
        Compression.NONE, 7, (short) 0, 0, new SimpleRecord("v".getBytes(UTF_8)));
  }

  private Runnable awaitIo() {
    return Await.await("an I/O task").until(io::poll, task -> task != null);
  }

  @Test
  void listenersAreNotifiedOfEveryAppendUntilRemoved() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a"));
    CompletableFuture<Long> received = new CompletableFuture<>();
    Runnable listener = () -> received.complete(handle.view().highWatermark());
    handle.addListener(listener);
    await(append(ACKS_LEADER, "b"));
    assertThat(await(received)).isEqualTo(2);
    handle.removeListener(listener);
  }

  @Test
  void recordsAreDeletedUpToTheHighWatermarkOnly() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a"));
    await(append(ACKS_LEADER, "b"));
    assertThat(await(handle.deleteRecords(1))).isEqualTo(1);
    assertThatThrownBy(() -> await(handle.deleteRecords(3)))
        .isInstanceOf(CompletionException.class)
        .hasCauseInstanceOf(OffsetOutOfRangeException.class);
    assertThat(await(handle.deleteRecords(-1))).isEqualTo(2);
    assertThat(handle.view().log().logStartOffset()).isEqualTo(2);
  }

  @Test
  void inFsyncModeADeletionIsAcknowledgedOnlyAfterTheManifestIsSynced() {
    open(Map.of("durability", "fsync"), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    CompletionStage<AppendOutcome> appended = append(ACKS_ALL, "a", "b");
    awaitIo().run();
    await(appended);
    long synced = handle.offsets().manifestNumber();

    assertThat(await(handle.deleteRecords(1))).isEqualTo(1);

    assertThat(handle.offsets().manifestNumber()).isGreaterThan(synced);
  }

  @Test
  void aLogThatFailsTakesOnlyItsOwnReplicaOffline() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    CompletableFuture<Void> changed = new CompletableFuture<>();
    handle.tell(
        new ReplicaCommand.Execute<>(
            new LogCommand.Fail(
                LogFailedException.of(
                    directory, "flushing", new IOException("the disk is on fire"))),
            changed));
    assertThatThrownBy(() -> await(changed)).isInstanceOf(CompletionException.class);
    assertRejected(await(append(ACKS_LEADER, "a")), Errors.KAFKA_STORAGE_ERROR);
    assertThat(handle.view().role()).isEqualTo(ReplicaRole.OFFLINE);
    CompletableFuture<Void> closed = new CompletableFuture<>();
    handle.tell(new ReplicaCommand.Close(closed));
    assertThatThrownBy(() -> await(closed))
        .as("the next start must check it")
        .isInstanceOf(CompletionException.class);
  }

  @Test
  void failedLogRetainsOffsetsForCheckpoints() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a"));
    await(append(ACKS_LEADER, "b"));
    await(handle.deleteRecords(1));
    handle.tell(new ReplicaCommand.FlushFailed(new IllegalStateException("fsync failed")));
    assertRejected(await(append(ACKS_LEADER, "c")), Errors.KAFKA_STORAGE_ERROR);
    assertThat(handle.offsets()).isEqualTo(new Checkpoint.Entry(0, 0, 2, 0));
  }

  @Test
  void aFailedFlushAcknowledgesNothing() {
    open(Map.of("durability", "fsync"), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    CompletionStage<AppendOutcome> all = append(ACKS_ALL, "a");
    CompletionStage<AppendOutcome> one = append(ACKS_LEADER, "b");
    awaitIo();
    handle.tell(new ReplicaCommand.FlushFailed(new IllegalStateException("fsync failed")));
    assertRejected(await(all), Errors.KAFKA_STORAGE_ERROR);
    assertRejected(await(one), Errors.KAFKA_STORAGE_ERROR);
    assertThat(handle.view().role()).isEqualTo(ReplicaRole.OFFLINE);
  }

  @Test
  void inFsyncModeWritesToRemovedFileAreNotAcknowledged() throws Exception {
    open(Map.of("durability", "fsync"), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    CompletionStage<AppendOutcome> acknowledgement = append(ACKS_ALL, "a");
    Runnable flush = awaitIo();
    Files.delete(directory.resolve("t-0").resolve("00000000000000000000.log"));
    flush.run();
    assertRejected(await(acknowledgement), Errors.KAFKA_STORAGE_ERROR);
    assertThat(handle.view().role()).isEqualTo(ReplicaRole.OFFLINE);
  }

  @Test
  void removedDirectoryTakesReplicaOfflineAtNextMaintenance() throws Exception {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a"));
    Files.move(directory.resolve("t-0"), directory.resolve("elsewhere"));
    handle.tell(new ReplicaCommand.Maintain(new CompletableFuture<>()));
    assertRejected(await(append(ACKS_LEADER, "b")), Errors.KAFKA_STORAGE_ERROR);
    assertThat(handle.view().role()).isEqualTo(ReplicaRole.OFFLINE);
  }

  @Test
  void theAppendThatReachesFlushMessagesWaitsForAFlush() {
    open(Map.of("flush.messages", "3"), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a", "b"));
    assertThat(io).isEmpty();
    CompletionStage<AppendOutcome> third = append(ACKS_LEADER, "c");
    Runnable flush = awaitIo();
    assertThat(third.toCompletableFuture()).isNotDone();
    assertThat(handle.view().highWatermark()).isEqualTo(2);
    flush.run();
    await(third);
    await(append(ACKS_LEADER, "d", "e"));
    assertThat(handle.offsets().recoveryPoint()).isEqualTo(3);
    assertThat(io).isEmpty();
  }

  @Test
  void aFlushIsStartedAfterFlushMs() {
    open(Map.of("flush.ms", "5"), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    await(append(ACKS_LEADER, "a"));
    awaitIo().run();
    await(append(ACKS_LEADER, "b"));
    awaitIo().run();
  }

  @Test
  void closedOrDeletedReplicaRespondsToLateRequests() {
    open(Map.of(), 1);
    handle.tell(lead(0, List.of(NODE), List.of(NODE)));
    CompletableFuture<Optional<PartitionLog>> deleted = new CompletableFuture<>();
    handle.tell(new ReplicaCommand.Delete(deleted));
    assertRejected(await(append(ACKS_LEADER, "a")), Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(await(deleted)).isPresent();
    assertRejected(await(append(ACKS_LEADER, "b")), Errors.NOT_LEADER_OR_FOLLOWER);
  }
}
