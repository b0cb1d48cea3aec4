package io.milena.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.common.Clock;
import io.milena.storage.CleanableLog;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogFixtures;
import io.milena.storage.LogMove;
import io.milena.storage.OldFiles;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.SegmentReader;
import io.milena.storage.segment.SegmentRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicates real logs that the real cleaner compacts, one step at a time on one thread. */
class CompactedCopyTest {

  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final Uuid TOPIC_ID = new Uuid(1, 1);
  private static final List<Integer> REPLICAS = List.of(1, 2, 3);
  private static final long STALL_MAX_NANOS = 1_000;
  private static final int ONE_BATCH = 1;
  private static final LogConfig CONFIG =
      LogConfig.of(
          Map.of(
              "cleanup.policy", "compact",
              "min.cleanable.dirty.ratio", "0",
              "delete.retention.ms", "1"));

  @TempDir Path root;

  private final List<Node> nodes = new ArrayList<>();
  private @Nullable Node leader;
  private int epoch;
  private long nowMs = 1;
  private long nowNanos;
  private long nextValue;
  private int rebuilds;

  private final class Node {
    final int id = nodes.size() % REPLICAS.size() + 1;
    PartitionLog log;
    ReplicaCore core;

    Node() throws IOException {
      open(Files.createTempDirectory(root, "node").resolve(PARTITION.toString()), 0);
      nodes.add(this);
    }

    private void open(Path directory, long highWatermark) {
      log =
          PartitionLog.open(
                  directory, PARTITION, TOPIC_ID, CONFIG, Clock.system(), OpenState.UNKNOWN)
              .log();
      core =
          new ReplicaCore(
              id, PARTITION, log, new ReplicaConfig(CONFIG, 1), highWatermark, IsrListener.NONE);
    }

    /** Restarts the node as after {@code kill -9}. */
    void restart() {
      log.discard();
      open(log.directory(), core.highWatermark());
      if (this == leader) {
        lead();
      } else {
        follow();
      }
    }

    /** Elects this node, whatever it has, with an ISR that consists of itself. */
    void lead() {
      leader = this;
      core.lead(++epoch, REPLICAS, List.of(id), 1, nowNanos).run();
      nodes.stream().filter(node -> node != this).forEach(Node::follow);
    }

    /** Every election in this test may be unclean. */
    private void follow() {
      core.onLossAccepted(epoch);
      core.follow(epoch, leader.id).run();
    }

    void append(MemoryRecords batch) {
      log.appendAsFollower(batch, nowMs).run();
      core.onLogEnd();
    }

    void put(int key) {
      append(key, nextValue());
    }

    void delete(int key) {
      append(key, null);
    }

    private void append(int key, byte @Nullable [] value) {
      SimpleRecord record = new SimpleRecord(0, new byte[] {(byte) key}, value);
      append(MemoryRecords.withRecords(log.logEndOffset(), Compression.NONE, epoch, record));
    }

    CleanableLog survey() {
      nowMs += 10;
      log.roll(nowMs).run();
      log.limitPurges(core.purgeLimit(nowNanos, STALL_MAX_NANOS));
      return CleanableLog.snapshot(log, core.view().lastStableOffset(), core.highWatermark(), nowMs)
          .run();
    }

    boolean compact(CleanableLog cleanable) throws Exception {
      log.limitPurges(core.purgeLimit(nowNanos, STALL_MAX_NANOS));
      return cleanable.isDue()
          && cleanable.compact(1 << 16, _ -> true, nowMs, true, LogFixtures.owner(log)).completed();
    }

    /** Compacts twice as the leader, which purges every tombstone that may be purged. */
    void purge() throws Exception {
      for (int run = 0; run < 2; run++) {
        put(99);
        compact(survey());
      }
    }

    /** Exchanges one request and response with the leader. */
    void fetch(int maxBytes) throws IOException {
      ReplicaView own = core.view();
      LogView source = leader.log.view();
      long end = log.logEndOffset();
      int lastEpoch = own.log().latestLeaderEpoch();
      Divergence divergence = Divergence.of(source, end, lastEpoch);
      boolean agrees = divergence == Divergence.None.NONE;
      if (agrees) {
        leader.core.onFollowerPosition(
            new FollowerPosition(id, 1, epoch, 0, 0, end, own.durableEndOffset(), nowNanos));
      }
      LeaderResponse response =
          new LeaderResponse(
              epoch,
              end,
              lastEpoch,
              Errors.NONE,
              leader.core.highWatermark(),
              0,
              0,
              divergence instanceof Divergence.Diverging(DivergingEpoch at) ? at : null,
              CompactedCopy.reported(source.compaction(), source),
              agrees ? read(source, end, maxBytes) : MemoryRecords.EMPTY);
      if (core.onLeaderResponse(response, nowMs).run() instanceof FollowerAppendResult.Rebuilding) {
        rebuilds++;
      }
    }

    /** Fetches until the leader would add this node to the ISR, and then compares their states. */
    void catchUp() throws IOException {
      for (int fetches = 0; !isCaughtUp(); fetches++) {
        assertThat(fetches).as("fetches").isLessThan(1_000);
        fetch(1 << 20);
      }
      assertThat(state()).isEqualTo(leader.state());
      fetch(1 << 20);
      assertThat(core.view().lastStableOffset()).isEqualTo(leader.core.view().lastStableOffset());
    }

    private boolean isCaughtUp() {
      return core.view().durableEndOffset() == leader.log.logEndOffset()
          && Divergence.of(leader.log.view(), log.logEndOffset(), log.view().latestLeaderEpoch())
              == Divergence.None.NONE;
    }

    ConsumerState state() throws IOException {
      List<RecordBatch> batches = new ArrayList<>();
      for (long next = 0; next < log.logEndOffset(); next = batches.getLast().nextOffset()) {
        MemoryRecords records = read(log.view(), next, 1 << 20);
        if (records.sizeInBytes() == 0) {
          break;
        }
        records.batches().forEach(batches::add);
      }
      return ConsumerState.of(batches, 0, log.logEndOffset());
    }
  }

  private static MemoryRecords read(LogView log, long offset, int maxBytes) throws IOException {
    FileRegion region = log.read(offset, maxBytes, Long.MAX_VALUE, true);
    return region instanceof SegmentRegion(var channel, long position, int size, long _) && size > 0
        ? MemoryRecords.readableRecords(SegmentReader.readFully(channel, position, size))
        : MemoryRecords.EMPTY;
  }

  private byte[] nextValue() {
    return ByteBuffer.allocate(Long.BYTES).putLong(nextValue++).array();
  }

  /** Ends the leader's wait for followers that have stopped fetching. */
  private void stall() {
    nowNanos += STALL_MAX_NANOS + 1;
  }

  @AfterEach
  void closeLogs() {
    nodes.forEach(node -> node.log.discard());
    nodes.clear();
  }

  private final class Cluster {
    final Node a = new Node();
    final Node b = new Node();
    final Node c = new Node();

    /** Starts three nodes that all have key 1 and key 2, with {@code a} as the leader. */
    Cluster() throws IOException {
      a.lead();
      a.put(1);
      a.put(2);
      b.catchUp();
      c.catchUp();
      stall();
    }
  }

  @Test
  void purgeIsReportedByARestartedReplicaThatOnlyCopiedItsResult() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.delete(1);
    nodes.a.purge();
    nodes.b.catchUp();
    nodes.b.restart();
    nodes.b.lead();

    nodes.c.catchUp();

    assertThat(nodes.c.state().table()).containsOnlyKeys((byte) 2, (byte) 99);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void uncommittedRecordsDoNotSurviveInTheGapBeforeTheFirstBatchOfACopy(int uncommitted)
      throws Exception {
    Node deposed = new Node();
    Node original = new Node();
    Node copy = new Node();
    deposed.core.lead(++epoch, REPLICAS, REPLICAS, 1, nowNanos).run();
    for (int key = 0; key < uncommitted; key++) {
      deposed.put(key);
    }
    original.lead();
    for (int update = 0; update < 3; update++) {
      original.put(9);
    }
    original.compact(original.survey());
    copy.catchUp();
    copy.lead();

    deposed.catchUp();

    assertThat(deposed.state().table()).containsOnlyKeys((byte) 9);
  }

  @Test
  void replicaThatMissedOnlyUpdatesIsNotRebuilt() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.put(1);
    nodes.a.purge();

    nodes.c.catchUp();

    assertThat(rebuilds).isZero();
  }

  @Test
  void slowRebuildSurvivesRestartsAndDelaysPurgesUntilItStalls() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.put(3);
    nodes.a.delete(1);
    nodes.a.purge();
    nodes.c.fetch(ONE_BATCH);
    nodes.c.fetch(ONE_BATCH);
    assertThat(nodes.c.state().table()).containsOnlyKeys((byte) 2);

    nodes.a.delete(2);
    nodes.a.purge();
    nodes.c.restart();
    nodes.c.catchUp();
    assertThat(rebuilds).isOne();
    assertThat(nodes.a.log.view().compaction().purgeCount()).isOne();

    stall();
    nodes.a.purge();
    assertThat(nodes.a.log.view().compaction().purgeCount()).isEqualTo(2);
  }

  @Test
  void followerThatFetchedWhileShuttingDownDoesNotDelayPurges() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.put(3);
    nodes.c.catchUp();
    nodes.a.delete(1);

    nodes.a.purge();

    assertThat(nodes.a.log.view().compaction().purgeCount()).isOne();
  }

  @Test
  void compactionThatStartedBeforeACatchUpDoesNotPurge() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.delete(1);
    nodes.a.compact(nodes.a.survey());
    nodes.a.put(3);
    CleanableLog running = nodes.a.survey();
    nodes.c.restart();
    nodes.a.lead();
    nodes.c.fetch(ONE_BATCH);

    assertThat(nodes.a.compact(running)).isFalse();
    assertThat(nodes.a.log.view().compaction().purgedOffset()).isZero();
  }

  @Test
  void uncleanElectionRestoresRecordsThatLostRecordsHadSuperseded() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.put(1);
    nodes.a.compact(nodes.a.survey());
    nodes.c.lead();

    nodes.a.catchUp();

    assertThat(nodes.a.state().table()).containsEntry((byte) 1, 0L);
  }

  @Test
  void uncleanElectionRestoresRecordsWhoseAbortMarkerWasLost() throws Exception {
    Cluster nodes = new Cluster();
    SimpleRecord record = new SimpleRecord(0, new byte[] {3}, nextValue());
    nodes.a.append(
        MemoryRecords.withTransactionalRecords(
            2, Compression.NONE, 7, (short) 0, 0, epoch, record));
    nodes.c.catchUp();
    nodes.a.log.roll(nowMs).run();
    nodes.a.append(marker(3, ControlRecordType.ABORT));
    nodes.a.compact(CleanableLog.snapshot(nodes.a.log, 4, 4, nowMs).run());
    nodes.c.lead();
    nodes.c.append(marker(3, ControlRecordType.COMMIT));

    nodes.a.catchUp();

    assertThat(nodes.a.state().table()).containsKey((byte) 3);
  }

  private MemoryRecords marker(long offset, ControlRecordType type) {
    return MemoryRecords.withEndTransactionMarker(
        offset, 0, epoch, 7, (short) 0, new EndTransactionMarker(type, 0));
  }

  @Test
  void rebuiltLogIsCompactedFromItsStart() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.delete(1);
    nodes.c.catchUp();
    nodes.a.put(3);
    nodes.a.compact(nodes.a.survey());
    nodes.c.lead();
    nodes.c.put(4);
    nodes.a.catchUp();
    nodes.a.restart();
    nodes.a.lead();

    nodes.a.purge();

    assertThat(nodes.a.log.view().compaction().purgedOffset()).isEqualTo(3);
    assertThat(nodes.a.state().table()).doesNotContainKey((byte) 1);
  }

  @Test
  void uncleanElectionOfAPartialCopyRebuildsTheOtherReplicas() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.delete(1);
    nodes.a.purge();
    nodes.c.fetch(ONE_BATCH);
    nodes.c.fetch(ONE_BATCH);
    assertThat(nodes.c.log.logEndOffset()).isEqualTo(nodes.b.log.logEndOffset());
    nodes.c.lead();

    nodes.b.catchUp();
    nodes.a.catchUp();
  }

  @Test
  void returningLeaderTruncatesToAnEpochWhoseRecordsWereCompactedAway() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.put(3);
    nodes.b.lead();
    nodes.b.put(4);
    nodes.b.put(4);
    nodes.b.compact(nodes.b.survey());
    nodes.c.catchUp();
    nodes.c.lead();

    nodes.a.catchUp();

    assertThat(nodes.a.state().table()).doesNotContainKey((byte) 3);
  }

  @Test
  void emptiedBatchDoesNotHideTheRecordWithTheLargestTimestamp() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.lead();
    SimpleRecord newest = new SimpleRecord(5, new byte[] {3}, nextValue());
    nodes.a.append(MemoryRecords.withRecords(2, Compression.NONE, epoch, newest));
    nodes.a.put(3);
    nodes.a.compact(nodes.a.survey());

    assertThat(nodes.a.log.view().maxTimestamp(Long.MAX_VALUE))
        .map(LogView.TimestampedOffset::offset)
        .contains(0L);
  }

  @Test
  void moveSuspendsCompactionAndKeepsTheCompactionState() throws Exception {
    Cluster nodes = new Cluster();
    nodes.a.delete(1);
    nodes.a.purge();
    nodes.a.delete(2);
    CleanableLog running = nodes.a.survey();
    try (LogDirectory target = LogDirectory.open(root.resolve("target"))) {
      LogMove move = new LogMove(nodes.a.log, TOPIC_ID, target, Clock.system());
      move.copy(_ -> true);
      assertThat(nodes.a.compact(running)).isFalse();
      assertThat(nodes.a.survey().isDue()).isFalse();
      move.finish(nodes.a.log, nodes.a.core.highWatermark()).ifPresent(OldFiles::delete);
      assertThat(nodes.a.survey().isDue()).isTrue();
      nodes.a.restart();

      nodes.c.catchUp();

      assertThat(rebuilds).isOne();
    }
  }

  @Test
  @Tag("too-slow-to-mutate")
  @Tag("slow")
  @Seeded
  void replicasConvergeAfterRandomCompactionsRestartsAndUncleanElections() throws Exception {
    for (long seed : Seeds.range(12)) {
      try {
        runRandomSteps(new Random(seed));
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("Replay with -Dmilena.seed=" + seed, failure);
      }
      closeLogs();
    }
    assertThat(rebuilds > 0 || Seeds.isReplay()).as("a replica was rebuilt").isTrue();
  }

  private void runRandomSteps(Random random) throws Exception {
    new Cluster();
    for (int step = 0; step < 150; step++) {
      Node node = nodes.get(random.nextInt(nodes.size()));
      int action = random.nextInt(100);
      if (action < 45) {
        leader.append(
            KeyedWorkload.nextBatch(
                random, leader.log.logEndOffset(), epoch, nextValue(), nextValue()));
      } else if (action < 65) {
        ConsumerState before = node.state();
        stall();
        node.compact(node.survey());
        assertThat(node.state()).isEqualTo(before);
      } else if (action < 69) {
        node.restart();
      } else if (action < 74) {
        node.lead();
      } else if (node != leader && action < 95) {
        node.fetch(ONE_BATCH + random.nextInt(200));
      } else if (node != leader) {
        node.catchUp();
      }
    }
    for (Node node : nodes) {
      if (node != leader) {
        node.catchUp();
      }
    }
  }
}
