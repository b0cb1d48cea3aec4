package io.milena.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.replication.stream.FollowerStream;
import io.milena.replication.stream.LeaderStream;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchRequest;
import io.milena.replication.stream.ReplicaFetchResponse;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks which log start offsets a follower accepts, with real logs and streams. */
class LogStartEvidenceTest {

  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final long DAY_MS = 86_400_000;
  private static final Map<String, String> ONE_WEEK = Map.of("retention.ms", "604800000");

  private final MemoryDisk disk = new MemoryDisk();

  private final List<Node> nodes = new ArrayList<>();
  private final Map<String, String> threeBatches =
      Map.of(
          "retention.bytes",
          Integer.toString(3 * batch(0).sizeInBytes()),
          "index.interval.bytes",
          "1");

  /** The record at an offset is written on the day with that number. */
  private static MemoryRecords batch(long offset) {
    return MemoryRecords.withRecords(
        offset, Compression.NONE, 0, new SimpleRecord(offset * DAY_MS, new byte[8]));
  }

  private final class Node {
    final int id = nodes.size() + 1;
    final LogConfig config;
    PartitionLog log;
    ReplicaCore core;

    /** The first node leads, and has a segment for each record. The others have one segment. */
    Node(Map<String, String> settings, int records, long highWatermark) {
      config = LogConfig.of(settings);
      nodes.add(this);
      open(0);
      for (int offset = 0; offset < records; offset++) {
        log.appendAsFollower(batch(offset), 1).run();
        if (id == 1) {
          log.roll(1).run();
        }
      }
      restart(highWatermark);
    }

    void restart(long highWatermark) {
      log.close();
      open(highWatermark);
      if (id == 1) {
        core.lead(1, List.of(1, 2), List.of(1, 2), 1, 0).run();
      } else {
        core.follow(1, 1).run();
      }
    }

    private void open(long highWatermark) {
      log =
          PartitionLog.open(
                  disk.root().resolve(id + "/" + PARTITION),
                  PARTITION,
                  new Uuid(1, 1),
                  config,
                  Clock.system(),
                  OpenState.UNKNOWN)
              .log();
      core =
          new ReplicaCore(
              id, PARTITION, log, new ReplicaConfig(config, 1), highWatermark, IsrListener.NONE);
    }

    Node expireOnDay(int day) {
      log.enforceRetention(day * DAY_MS + 1, day * DAY_MS + 1, core.highWatermark()).run();
      return this;
    }

    /** Applies one response of the first node, and returns the stream that has carried it. */
    FollowerStream fetchOnDay(int day) throws IOException {
      FollowerStream stream = new FollowerStream(0, 0, core.view(), 1 << 20);
      LeaderStream serving = new LeaderStream(stream.open());
      ReplicaView leader = nodes.getFirst().core.view();
      ReplicaFetchResponse.Entry entry;
      if (serving.due(leader) == LeaderStream.Due.RECORDS) {
        LogView.WholeBatches read = leader.log().readForFollower(serving.nextOffset(), 1, false);
        entry =
            serving.respond(
                leader,
                RegionReader.read(read.region()),
                new LogEnd(read.nextOffset(), 0),
                leader.log().compaction());
      } else {
        entry = serving.respond(leader);
      }
      core.onLeaderResponse(stream.onReceived(entry), day * DAY_MS).run();
      stream.onApplied(entry, core.view());
      return stream;
    }

    /** Reports this log's position to the first node, as node 2. */
    void acknowledge() {
      var position = new FollowerStream(0, 0, core.view(), 1).open().position();
      ReplicaCore leader = nodes.getFirst().core;
      leader.onFollowerPosition(
          new FollowerPosition(
              2,
              0,
              1,
              position.checkedStartOffset(),
              position.justifiedStartOffset(),
              position.end().offset(),
              position.durableEndOffset(),
              0));
      Roles.leading(leader).recordAgreedExpiry().run();
    }

    void assertLog(long startOffset, int copies) {
      assertThat(log.logStartOffset()).isEqualTo(startOffset);
      assertThat(disk.list())
          .filteredOn(path -> path.toString().matches("/" + id + "/.*-stray"))
          .hasSize(copies);
    }
  }

  @AfterEach
  void close() {
    nodes.forEach(node -> node.log.discard());
  }

  @Test
  void followerKeepsRecordsUntilTheyHaveExpiredByItsOwnClock() throws IOException {
    new Node(ONE_WEEK, 5, 5).expireOnDay(9).assertLog(3, 0);
    Node follower = new Node(ONE_WEEK, 5, 5);
    assertThat(follower.fetchOnDay(8).isEnded()).isFalse();
    Roles.following(follower.core).reviewLeaderStart(8 * DAY_MS).run();
    follower.assertLog(0, 0);

    Roles.following(follower.core).reviewLeaderStart(9 * DAY_MS).run();
    follower.assertLog(3, 0);
    assertThat(follower.log.view().deletedOffset()).isZero();
  }

  @Test
  void followerOfAnEmptiedLeaderKeepsItsRecordsAndCanJoinTheIsr() throws IOException {
    new Node(ONE_WEEK, 5, 5).expireOnDay(20).restart(5);
    Node follower = new Node(ONE_WEEK, 6, 5);
    follower.fetchOnDay(5);
    var report =
        (ReplicaFetchRequest.Acknowledge)
            follower.fetchOnDay(5).report(follower.core.view(), FollowerStream.Throttling.NONE);
    follower.assertLog(0, 0);
    assertThat(report.position().checkedStartOffset()).isEqualTo(5);
    assertThat(report.position().end().offset()).isEqualTo(5);
  }

  @Test
  void logThatCannotBeContinuedIsQuarantinedUnlessItHasExpired() throws IOException {
    new Node(ONE_WEEK, 5, 5).expireOnDay(9);
    for (int records : List.of(2, 3)) {
      Node early = new Node(ONE_WEEK, records, 2);
      early.fetchOnDay(5);
      early.assertLog(3, 1);
      Node late = new Node(ONE_WEEK, records, 2);
      late.fetchOnDay(9);
      late.assertLog(3, 0);
    }
  }

  @Test
  void emptyLogBeyondTheLeadersEndIsCopiedAgainWithoutADispute() throws IOException {
    new Node(ONE_WEEK, 2, 2);
    Node follower = new Node(ONE_WEEK, 5, 5);
    follower.log.advanceLogStartOffset(5).run();
    follower.fetchOnDay(5);
    follower.assertLog(0, 0);
    assertThat(follower.log.view().deletedOffset()).isZero();
  }

  @Test
  void sizeLimitAppliesRegardlessOfSegmentBoundaries() throws IOException {
    Node leader = new Node(threeBatches, 7, 7).expireOnDay(0);
    for (int records : List.of(2, 4, 7)) {
      Node follower = new Node(threeBatches, records, 2);
      follower.fetchOnDay(0);
      follower.assertLog(4, 0);
    }
    leader.log.expireBelow(6).run();
    nodes.getLast().fetchOnDay(0);
    nodes.getLast().assertLog(4, 0);
  }

  @Test
  void deleteRecordsSurvivesARestartAndAppliesBelowTheLeadersLogStart() throws IOException {
    Node leader = new Node(ONE_WEEK, 5, 5).expireOnDay(9);
    Roles.leading(leader.core).deleteRecords(2, new CompletableFuture<>()).run();
    leader.restart(5);
    Node inSync = new Node(ONE_WEEK, 5, 5);
    inSync.fetchOnDay(5);
    inSync.assertLog(2, 0);
    Node behind = new Node(ONE_WEEK, 1, 1);
    behind.fetchOnDay(5);
    behind.assertLog(3, 0);
    assertThat(nodes).map(node -> node.log.view().deletedOffset()).containsOnly(2L);
  }

  @Test
  void followerAppliesADeletionAlthoughItCannotAppend() {
    Roles.leading(new Node(ONE_WEEK, 5, 5).core).deleteRecords(3, new CompletableFuture<>()).run();
    Node follower = new Node(ONE_WEEK, 4, 1);
    disk.fillWhen(() -> true);

    assertThatThrownBy(() -> follower.fetchOnDay(5)).isInstanceOf(LogFailedException.class);

    assertThat(follower.core.highWatermark()).isEqualTo(4);
    follower.assertLog(3, 0);
  }

  @Test
  void expiryOnTwoReplicasBindsOneThatReturnsWithALongerRetention() throws IOException {
    Node leader = new Node(ONE_WEEK, 5, 5).expireOnDay(9);
    Node running = new Node(ONE_WEEK, 5, 5);
    running.fetchOnDay(9);
    running.acknowledge();
    leader.restart(5);
    for (int records : List.of(2, 5)) {
      Node returning = new Node(Map.of("retention.ms", "-1"), records, records);
      returning.fetchOnDay(9);
      returning.assertLog(3, 0);
    }
  }

  @Test
  void followerThatKeepsTheRecordsOrNeverHadThemConfirmsNoExpiry() throws IOException {
    Node leader = new Node(ONE_WEEK, 5, 5).expireOnDay(9);
    for (int records : List.of(0, 2, 5)) {
      Node follower = new Node(ONE_WEEK, records, records);
      follower.fetchOnDay(5);
      follower.fetchOnDay(5);
      follower.acknowledge();
      follower.restart(follower.core.highWatermark());
      follower.acknowledge();
    }
    assertThat(leader.log.view().deletedOffset()).isZero();
  }

  @Test
  void leaderThatNeverHadTheRecordsConfirmsNoExpiry() {
    Node leader = new Node(ONE_WEEK, 0, 0);
    leader.log.truncateFullyAndStartAt(5).run();
    leader.restart(5);
    new Node(ONE_WEEK, 5, 5).expireOnDay(20).acknowledge();
    assertThat(leader.log.view().deletedOffset()).isZero();
  }

  @Test
  void deleteRecordsWaitsForAFollowerThatKeepsAllItsRecords() throws IOException {
    Node leader = new Node(ONE_WEEK, 5, 5).expireOnDay(20);
    Node follower = new Node(ONE_WEEK, 5, 5);
    follower.fetchOnDay(5);
    CompletableFuture<Long> response = new CompletableFuture<>();
    Roles.leading(leader.core).deleteRecords(5, response).run();
    follower.acknowledge();
    assertThat(response).isNotDone();
    follower.fetchOnDay(5);
    follower.acknowledge();
    assertThat(response).isCompletedWithValue(5L);
  }
}
