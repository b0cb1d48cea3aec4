package io.milena.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.MetadataRecord;
import io.milena.network.ManualClock;
import io.milena.replication.session.LeaderSession;
import io.milena.replication.session.LeaderSessions;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchRequest;
import io.milena.replication.stream.ReplicaFetchRequest.Acknowledge;
import io.milena.replication.stream.ReplicaFetchRequest.Add;
import io.milena.replication.stream.ReplicaFetchRequest.Hello;
import io.milena.replication.stream.ReplicaFetchRequest.Limits;
import io.milena.replication.stream.ReplicaFetchRequest.Open;
import io.milena.replication.stream.ReplicaFetchRequest.Position;
import io.milena.replication.stream.ReplicaFetchResponse;
import io.milena.storage.batch.AppendOrigin;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how long a leader holds back a response that has offsets but no records. */
class OffsetUpdatesTest implements LeaderSession.Connection {
  private static final Uuid TOPIC = new Uuid(5, 5);

  private record Task(long dueMs, Runnable action) {}

  @TempDir Path directory;

  private final ManualClock clock = new ManualClock();
  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::dueMs));
  private final List<ReplicaFetchResponse> responses = new ArrayList<>();
  private FetchingNode leader;
  private LeaderSession session;

  /** Replicates one record to node 2, whose acknowledgement commits it. */
  private void commitRecord(Optional<String> rack) throws IOException {
    leader = new FetchingNode(1, directory);
    leader.apply(
        FetchingNode.registered(1, 1, leader.port()),
        FetchingNode.registered(2, 2, 1, rack),
        FetchingNode.led(0, List.of(1, 2), 1, 1),
        new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0)));
    session = new LeaderSessions(leader.context(clock)).open(this);
    Open open = new Open(0, 1, new Position(1, 0, 0, new LogEnd(0, -1), 0), 10_000);
    Hello hello = new Hello(FetchingNode.CLUSTER, 1, 2, new Limits(500, 10_000, 10_000));
    session.onRequest(new ReplicaFetchRequest(hello, 2, 0, List.of(new Add(0, TOPIC, 0), open)));
    append();
    assertThat(msUntilResponse()).isZero();
    Position copied = new Position(1, 0, 0, new LogEnd(1, 1), 1);
    session.onRequest(
        new ReplicaFetchRequest(null, 2, 1, List.of(new Acknowledge(0, copied, 10_000))));
  }

  private void append() {
    MemoryRecords records =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1L, new byte[1]));
    var _ = leader.replica("t", 0).append(records, -1, AppendOrigin.CLIENT, (short) 1, 60_000);
  }

  private long msUntilResponse() {
    long startMs = clock.wallClockMs();
    responses.clear();
    session.onWritable();
    while (responses.isEmpty()) {
      Task next = tasks.remove();
      clock.advanceMs(next.dueMs() - clock.wallClockMs());
      next.action().run();
    }
    return clock.wallClockMs() - startMs;
  }

  @AfterEach
  void stop() throws IOException {
    session.close();
    leader.close();
  }

  @Test
  void aHighWatermarkWaitsForRecordsAndLongerWhileTheLeaderIsStarved() throws IOException {
    commitRecord(Optional.empty());
    clock.setSlowdown(2);
    assertThat(msUntilResponse()).isEqualTo(2 * 25);
    assertThat(responses.getFirst().entries().getFirst().highWatermark()).isOne();
  }

  @Test
  void aFollowerThatMayServeConsumersLearnsTheHighWatermarkSooner() throws IOException {
    commitRecord(Optional.of("zone-a"));
    assertThat(msUntilResponse()).isEqualTo(5);
  }

  @Test
  void aDeletionIsSentSooner() throws IOException {
    commitRecord(Optional.empty());
    leader.replica("t", 0).advanceLogStartOffset(1);
    assertThat(msUntilResponse()).isEqualTo(5);
    assertThat(responses.getFirst().entries().getFirst().logStartOffset()).isOne();
  }

  @Override
  public void execute(Runnable task) {
    schedule(0, task);
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    tasks.add(new Task(clock.wallClockMs() + delayMs, task));
  }

  @Override
  public void send(ReplicaFetchResponse response) {
    responses.add(response);
  }

  @Override
  public void close(String reason) {
    throw new AssertionError(reason);
  }

  @Override
  public void read(Runnable task) {
    task.run();
  }

  @Override
  public boolean isDiskSlow() {
    return false;
  }
}
