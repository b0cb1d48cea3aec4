package io.milena.simulation;

import io.milena.broker.transaction.actor.CommitPause;
import io.milena.common.Clock;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.tier.backup.CutParticipant;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Commits one transaction after another, each of which writes its number to every partition. The
 * leader of the first partition acts as their coordinator.
 */
final class SpanningTransactions {
  /** The key of the records, which no other producer uses. */
  static final byte KEY = 99;

  private static final long PRODUCER_ID = 7;
  private static final int RETRY_MS = 100;

  private final ClusterSimulation cluster;
  private final Timeline time;
  private final boolean pausesCommits;
  private final Map<Integer, CommitPause> pauses = new HashMap<>();
  private OptionalLong decidedMs = OptionalLong.empty();
  private long number;

  /** The markers of a transaction are written once, and survive its coordinator. */
  private long markersOf;

  private CompletableFuture<Void> markers = CompletableFuture.completedFuture(null);

  SpanningTransactions(ClusterSimulation cluster, boolean pausesCommits) {
    this.cluster = cluster;
    this.time = cluster.time;
    this.pausesCommits = pausesCommits;
  }

  CommitPause newPause(int nodeId, Clock clock) {
    CommitPause pause = new CommitPause(clock);
    pauses.put(nodeId, pausesCommits ? pause : new CommitPause(clock));
    return pause;
  }

  /** Returns the state of a node's coordinator, which is loaded while the node leads. */
  CutParticipant.CoordinatorState coordinatorOf(int nodeId) {
    return new CutParticipant.CoordinatorState() {
      @Override
      public Map<Integer, Integer> loadedEpochs() {
        SimulatedBroker.Incarnation serving = cluster.node(nodeId).serving();
        Replica replica =
            serving == null ? null : serving.replica(cluster.settings.allPartitions().getFirst());
        return replica != null && replica.view().role() == ReplicaRole.LEADER
            ? Map.of(0, replica.view().leaderEpoch())
            : Map.of();
      }

      @Override
      public LongStream commitTimesMs() {
        return pausesCommits ? decidedMs.stream() : LongStream.empty();
      }
    };
  }

  void begin() {
    if (time.isCalm()) {
      time.after(RETRY_MS, this::begin);
      return;
    }
    SimpleRecord record =
        new SimpleRecord(
            0, new byte[] {KEY}, ByteBuffer.allocate(Long.BYTES).putLong(++number).array());
    var _ =
        writeToAll(() ->
                MemoryRecords.withTransactionalRecords(
                    0,
                    Compression.NONE,
                    PRODUCER_ID,
                    (short) 0,
                    0,
                    RecordBatch.NO_PARTITION_LEADER_EPOCH,
                    record))
            .thenCompose(_ -> untilDone(cluster.settings.allPartitions().getFirst(), this::commit))
            .thenRun(() -> time.after(time.random.nextInt(300), this::begin));
  }

  private CompletionStage<Boolean> commit(SimulatedBroker coordinator, Replica replica) {
    CommitPause pause = pauses.get(coordinator.id);
    return pause.admit(() -> {
      if (leaderOf(replica.partition()) != coordinator.id) {
        return CompletableFuture.completedFuture(false);
      }
      if (markersOf != number) {
        decidedMs = OptionalLong.of(SimulatedProcess.EPOCH_MS + time.nowMs());
        markersOf = number;
        markers =
            pause
                .writeMarkers(() -> writeToAll(() -> marker(PRODUCER_ID, ControlRecordType.COMMIT)))
                .thenRun(() -> decidedMs = OptionalLong.empty());
      }
      return markers.thenApply(_ -> true);
    });
  }

  /** Aborts the open transactions that began in deleted records, as their timeout would. */
  void abortPartlyDeleted() {
    for (TopicPartition partition : cluster.settings.allPartitions()) {
      History history = cluster.checker.history(partition);
      Map<Long, Long> firstOffsets = new TreeMap<>();
      for (RecordBatch batch : history.batches()) {
        if (batch.isControlBatch()) {
          firstOffsets.remove(batch.producerId());
        } else if (batch.isTransactional() && batch.producerId() != PRODUCER_ID) {
          firstOffsets.putIfAbsent(batch.producerId(), batch.baseOffset());
        }
      }
      firstOffsets.values().removeIf(offset -> offset >= history.deletedTo);
      for (long producerId : firstOffsets.keySet()) {
        var _ = write(partition, () -> marker(producerId, ControlRecordType.ABORT));
      }
    }
  }

  private static MemoryRecords marker(long producerId, ControlRecordType type) {
    return MemoryRecords.withEndTransactionMarker(
        0,
        0,
        RecordBatch.NO_PARTITION_LEADER_EPOCH,
        producerId,
        (short) 0,
        new EndTransactionMarker(type, 0));
  }

  private CompletableFuture<Void> writeToAll(Supplier<MemoryRecords> batch) {
    return CompletableFuture.allOf(
        cluster.settings.allPartitions().stream()
            .map(partition -> write(partition, batch))
            .toArray(CompletableFuture[]::new));
  }

  private CompletableFuture<Void> write(TopicPartition partition, Supplier<MemoryRecords> batch) {
    return untilDone(
        partition,
        (_, replica) -> {
          MemoryRecords records = batch.get();
          cluster.checker.history(partition).onSent(records);
          return replica
              .append(records, -1, AppendOrigin.COORDINATOR, (short) -1, 2_000)
              .thenApply(AppendOutcome.Appended.class::isInstance);
        });
  }

  /**
   * Repeats a request to the leader of a partition whenever it is rejected or the leader's process
   * ends.
   */
  private CompletableFuture<Void> untilDone(
      TopicPartition partition,
      BiFunction<SimulatedBroker, Replica, CompletionStage<Boolean>> request) {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    time.after(
        time.random.nextInt(RETRY_MS),
        () -> {
          int leader = leaderOf(partition);
          SimulatedBroker.Incarnation serving = leader < 0 ? null : cluster.node(leader).serving();
          Replica replica = serving == null ? null : serving.replica(partition);
          if (replica == null || !serving.process.isRunning()) {
            result.complete(false);
            return;
          }
          serving.process.run(
              () -> request.apply(cluster.node(leader), replica).thenAccept(result::complete));
          failOnExit(serving.process, result);
        });
    return result.thenCompose(
        isDone -> isDone ? CompletableFuture.completedFuture(null) : untilDone(partition, request));
  }

  private void failOnExit(SimulatedProcess process, CompletableFuture<Boolean> result) {
    if (!process.isAlive()) {
      result.complete(false);
    } else if (!result.isDone()) {
      time.after(RETRY_MS, () -> failOnExit(process, result));
    }
  }

  private int leaderOf(TopicPartition partition) {
    return cluster.setOf(cluster.quorum.image(), partition).leader();
  }
}
