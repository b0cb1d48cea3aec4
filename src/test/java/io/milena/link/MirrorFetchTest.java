package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.replication.IsrListener;
import io.milena.replication.LeaderResponse;
import io.milena.replication.MirrorAppend;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaCore;
import io.milena.replication.Roles;
import io.milena.replication.stream.FollowerStream;
import io.milena.replication.stream.LeaderStream;
import io.milena.storage.LogFixtures;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applies constructed responses of a source to real logs. */
class MirrorFetchTest {

  private static final TopicPartition PARTITION = new TopicPartition("t", 0);
  private static final int EPOCH = 10;

  @TempDir Path directory;
  private final List<PartitionLog> logs = new ArrayList<>();
  private ReplicaCore leader;

  @BeforeEach
  void lead() {
    leader = replica(1);
    leader.lead(EPOCH, List.of(1), List.of(1), 1, 0).run();
  }

  @AfterEach
  void everyLogIsValidAfterACrash() {
    for (PartitionLog log : logs) {
      log.abandon();
      PartitionLog.Opened opened = open(log.directory());
      assertThat(opened.report().firstMissingOffset()).isEmpty();
      assertThat(opened.log().logEndOffset()).isEqualTo(log.logEndOffset());
      assertThat(LogFixtures.verify(opened.log())).isEmpty();
      opened.log().close();
    }
  }

  private static PartitionLog.Opened open(Path path) {
    return PartitionLog.open(
        path, PARTITION, Uuid.ONE_UUID, LogConfig.DEFAULTS, Clock.system(), OpenState.UNKNOWN);
  }

  private ReplicaCore replica(int id) {
    logs.add(open(directory.resolve(id + "/t-0")).log());
    return new ReplicaCore(
        id,
        PARTITION,
        logs.getLast(),
        new ReplicaConfig(LogConfig.DEFAULTS, 1, false, Mirror.starting("l", Uuid.ZERO_UUID, 0, 0)),
        0,
        IsrListener.NONE);
  }

  /** Returns a batch of two records. */
  static MemoryRecords batch(long offset, int epoch) {
    return MemoryRecords.withRecords(
        offset,
        Compression.NONE,
        epoch,
        new SimpleRecord(1, new byte[] {1}),
        new SimpleRecord(2, new byte[] {2}));
  }

  static PartitionData response(MemoryRecords... batches) {
    ByteBuffer bytes = ByteBuffer.allocate(10_000);
    Stream.of(batches).forEach(batch -> bytes.put(batch.buffer()));
    return new PartitionData()
        .setHighWatermark(1L << 40)
        .setRecords(MemoryRecords.readableRecords(bytes.flip()));
  }

  private MirrorFetch fetch() {
    return MirrorFetch.next(leader.view(), 0);
  }

  private static MirrorAppend copy(ReplicaCore core, PartitionData response) {
    var append =
        (MirrorFetch.Append)
            MirrorFetch.next(core.view(), response.logStartOffset()).onResponse(response, false);
    assertThat(Roles.leading(core).appendMirrored(append.append(), 0).run().orElse(null)).isNull();
    return append.append();
  }

  @Test
  void aMirrorStartsWithinABatchAtAHugeOffsetAndSpansAHugeGap() throws IOException {
    long start = 10_000_000_001L;
    assertThat(fetch().onOutOfRange(start, start)).isEmpty();
    copy(leader, response(batch(start - 1, 3), batch(2 * start, 4)).setLogStartOffset(start));
    copy(leader, response().setLogStartOffset(start));
    LogView log = leader.view().log();
    assertThat(log.logStartOffset()).isEqualTo(start);
    assertThat(RegionReader.read(log.read(2 * start, 1, Long.MAX_VALUE, true)))
        .isEqualTo(batch(2 * start, 4));
    assertThat(log.offsetForTimestamp(2, Long.MAX_VALUE).orElseThrow().offset()).isEqualTo(start);
    assertThat(fetch().lastFetchedEpoch()).isEqualTo(4);
  }

  @Test
  void batchesThatWereCommittedDuringTheFetchExceedItsHighWatermark() {
    copy(leader, response(batch(4, 1)).setLogStartOffset(4).setHighWatermark(4));
    copy(leader, response(batch(6, 1), batch(8, 1)).setHighWatermark(6));

    assertThat(leader.highWatermark()).isEqualTo(10);
  }

  @Test
  void aPartialLastBatchIsIgnored() {
    copy(
        leader,
        response(batch(0, 1), MemoryRecords.readableRecords(batch(2, 1).buffer().limit(30))));
    assertThat(leader.highWatermark()).isEqualTo(2);
  }

  @Test
  void theEpochOfTheReplicaSetMustReachThatOfABatch() {
    assertThat(fetch().onResponse(response(batch(0, EPOCH + 1)), false))
        .isEqualTo(new MirrorFetch.RaiseEpoch(EPOCH + 1));
    assertThat(fetch().onResponse(response(batch(0, EPOCH)), false))
        .isInstanceOf(MirrorFetch.Append.class);
  }

  @Test
  void aResponseIsAppliedOnlyOnce() {
    MirrorAppend append = copy(leader, response(batch(0, 1)));
    assertThat(Roles.leading(leader).appendMirrored(append, 0).run().orElse(null).error())
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void theMirrorStopsIfItCannotStayIdentical() {
    copy(leader, response(batch(0, 1)));
    PartitionData diverging = response();
    diverging.divergingEpoch().setEpoch(1).setEndOffset(0);
    assertThat(fetch().onResponse(diverging, false)).asString().contains("truncated");
    assertThat(fetch().onOutOfRange(0, 2)).isEmpty();
    assertThat(fetch().onOutOfRange(0, 1)).asString().contains("truncated");
    assertThat(fetch().onOutOfRange(5, 9)).asString().contains("deleted offsets 2 to 4");
    assertThat(fetch().onResponse(response(batch(1, 1)), false))
        .asString()
        .contains("does not continue");
    assertThat(fetch().onResponse(response(batch(1L << 50, 1)), false))
        .asString()
        .contains("does not continue");
    assertThat(fetch().onResponse(response(batch(3, 1)), true)).asString().contains("tombstones");
    assertThat(fetch().onResponse(response(batch(2, 1)), true))
        .isInstanceOf(MirrorFetch.Append.class);
  }

  @Test
  void theHighWatermarkIsCurrentWhileNewBatchesAreReplicated() {
    leader.lead(EPOCH, List.of(1, 2), List.of(1, 2), 1, 0).run();
    copy(leader, response(batch(0, 1)));
    assertThat(leader.view().isHighWatermarkCurrent()).isTrue();
    leader.lead(EPOCH + 1, List.of(1, 2), List.of(1, 2), 1, 0).run();
    assertThat(leader.view().isHighWatermarkCurrent()).isFalse();
  }

  @Test
  void aFollowerThatIsAheadKeepsItsBatchesUntilAFailover() {
    ReplicaCore follower = replica(2);
    follower.lead(EPOCH - 1, List.of(1, 2), List.of(1, 2), 1, 0).run();
    copy(follower, response(batch(0, 1), batch(2, 1), batch(4, 2)));
    follower.follow(EPOCH, 1).run();
    LeaderStream stream = new LeaderStream(new FollowerStream(0, 0, follower.view(), 1_000).open());
    for (long offset : List.of(0L, 2L)) {
      copy(leader, response(batch(offset, 1)));
      assertThat(stream.due(leader.view())).isEqualTo(LeaderStream.Due.OFFSETS);
      assertThat(stream.takeAcknowledged(leader.view()).durableEndOffset()).isEqualTo(offset + 2);
    }
    leader.reconfigure(
        new ReplicaConfig(
            LogConfig.DEFAULTS,
            1,
            false,
            Mirror.starting("l", Uuid.ZERO_UUID, 0, 0).in(State.FAILING_OVER)));
    assertThat(stream.due(leader.view())).isEqualTo(LeaderStream.Due.REJECTION);
  }

  @Test
  void aFormerLeaderContinuesWithinAGapThatTheSourceHasCompactedSince() throws IOException {
    ReplicaCore former = replica(2);
    former.lead(EPOCH - 1, List.of(1, 2), List.of(1, 2), 1, 0).run();
    copy(former, response(batch(0, 1), batch(2, 1)));
    copy(leader, response(batch(0, 1), batch(8, 1)));
    former.follow(EPOCH, 1).run();
    MemoryRecords sent =
        RegionReader.read(leader.view().log().readForFollower(4, 1_000, true).region());
    former
        .onLeaderResponse(
            new LeaderResponse(
                EPOCH, 4, 1, Errors.NONE, 10, 0, 0, null, CompactionState.NONE, sent),
            0)
        .run();
    assertThat(former.highWatermark()).isEqualTo(10);
  }
}
