package io.milena.broker.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.DirectMetadata;
import io.milena.broker.LeaderLookup;
import io.milena.broker.TestConnection;
import io.milena.broker.coordinator.actor.FakeReplica;
import io.milena.common.budget.HeapPart;
import io.milena.common.budget.TestMemory;
import io.milena.network.ManualClock;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.storage.Batches;
import io.milena.storage.batch.AppendOrigin;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks that a fetch session examines only the partitions that have changed, and misses none. */
class IncrementalFetchTest {
  private static final int PARTITIONS = 20;

  private final List<FakeReplica> replicas =
      IntStream.range(0, PARTITIONS)
          .mapToObj(i -> new FakeReplica(new TopicPartition("t", i)))
          .toList();
  private final Set<Integer> examined = new HashSet<>();
  private final TestConnection connection = TestConnection.onInsideListener();
  private final ManualClock clock = new ManualClock();
  private final FetchSessions sessions =
      new FetchSessions(
          10, TestMemory.ofNode().budget(HeapPart.FETCH_SESSIONS), clock, new Random(1));
  private final ReplicaDirectory directory =
      new ReplicaDirectory() {
        @Override
        public Replica find(TopicPartition partition) {
          examined.add(partition.partition());
          return replicas.get(partition.partition());
        }

        @Override
        public Collection<? extends Replica> all() {
          return replicas;
        }
      };
  private final FetchHandler handler =
      new FetchHandler(
          new LeaderLookup(1, DirectMetadata.withNodes(1), directory),
          sessions,
          1_000_000,
          new ClosestReplica(null));
  private int sessionId;
  private int epoch;

  @BeforeEach
  void openSession() {
    List<FetchPartition> all =
        IntStream.range(0, PARTITIONS)
            .mapToObj(i -> new FetchPartition().setPartition(i).setPartitionMaxBytes(1_000))
            .toList();
    sessionId =
        fetch(
                new FetchRequestData()
                    .setTopics(List.of(new FetchTopic().setTopic("t").setPartitions(all))))
            .join()
            .sessionId();
    assertThat(poll()).isEmpty();
    examined.clear();
  }

  private CompletableFuture<FetchResponseData> fetch(FetchRequestData request) {
    request.setSessionId(sessionId).setSessionEpoch(epoch++).setMinBytes(1);
    return connection.<FetchResponseData>sendAsync(handler, 12, request).toCompletableFuture();
  }

  private List<Integer> poll() {
    return partitionsOf(fetch(new FetchRequestData()));
  }

  private static List<Integer> partitionsOf(CompletableFuture<FetchResponseData> response) {
    return response.resultNow().responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(FetchResponseData.PartitionData::partitionIndex)
        .toList();
  }

  private void append(int partition) {
    MemoryRecords records = MemoryRecords.readableRecords(Batches.batch().ofCount(1).buffer());
    var _ = replicas.get(partition).append(records, 0, AppendOrigin.COORDINATOR, (short) -1, 1_000);
  }

  @Test
  void changeBetweenRequestsIsReportedUntilTheClientAdvances() {
    append(7);
    assertThat(poll()).containsExactly(7);
    assertThat(poll()).containsExactly(7);
    assertThat(examined).containsExactly(7);
  }

  @Test
  void waitingRequestOutlastsChangesThatAddNoReadableRecord() {
    replicas.get(3).setLagging(true);
    var response = fetch(new FetchRequestData().setMaxWaitMs(500));
    append(3);
    assertThat(response).isNotDone();
    replicas.get(3).setLagging(false);
    assertThat(partitionsOf(response)).containsExactly(3);
    assertThat(examined).containsExactly(3);
  }

  @Test
  void errorIsRepeatedUntilItsPartitionIsForgotten() {
    replicas.get(5).become(ReplicaRole.IDLE, 1);
    assertThat(poll()).containsExactly(5);
    assertThat(poll()).containsExactly(5);
    var forgotten = List.of(new ForgottenTopic().setTopic("t").setPartitions(List.of(5)));
    assertThat(partitionsOf(fetch(new FetchRequestData().setForgottenTopicsData(forgotten))))
        .isEmpty();
    assertThat(replicas.get(5).hasListeners()).isFalse();
  }

  @Test
  void allPartitionsAreExaminedOncePerSecond() {
    clock.advanceMs(1_000);
    assertThat(poll()).isEmpty();
    assertThat(examined).hasSize(PARTITIONS);
  }

  @Test
  void abandonedOrClosedSessionLeavesNoListener() {
    append(0);
    assertThat(replicas).filteredOn(FakeReplica::hasListeners).hasSize(PARTITIONS - 1);
    sessions.remove(sessionId);
    assertThat(replicas).noneMatch(FakeReplica::hasListeners);
  }
}
