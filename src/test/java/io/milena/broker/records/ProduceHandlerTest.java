package io.milena.broker.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.DirectMetadata;
import io.milena.broker.LeaderLookup;
import io.milena.broker.TestConnection;
import io.milena.common.Clock;
import io.milena.common.budget.TestMemory;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.ServedLoad;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchValidator;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.segment.LogView;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests when a Produce request releases its buffer, waits for a coordinator, or is rejected. */
class ProduceHandlerTest {

  private record Pending(
      AppendOrigin origin, Runnable onWritten, CompletableFuture<AppendOutcome> outcome) {}

  private final List<Pending> appends = new ArrayList<>();
  private final TestConnection connection = TestConnection.onInsideListener();
  private final CompletableFuture<Errors> verification = new CompletableFuture<>();
  private final ProduceHandler handler = handler();
  private boolean cutOff;

  @Test
  void releasesBufferOnceAllPartitionsAreWrittenBeforeAcknowledgement() {
    CompletableFuture<ProduceResponseData> response = produce(2);
    appends.get(0).onWritten().run();
    assertThat(connection.releases()).as("the other partition's bytes are in use").isZero();
    appends.get(1).onWritten().run();
    assertThat(connection.releases()).isOne();
    assertThat(response).isNotDone();
    appends.get(0).outcome().complete(new AppendOutcome.Appended(5, 5, -1));
    appends.get(1).outcome().complete(new AppendOutcome.Appended(6, 6, -1));
    assertThat(response.join().responses().iterator().next().partitionResponses())
        .extracting(ProduceResponseData.PartitionProduceResponse::baseOffset)
        .containsExactly(5L, 6L);
    assertThat(connection.releases()).isOne();
  }

  @Test
  void partitionThatCompletesImmediatelyDoesNotRetainBuffer() {
    CompletableFuture<ProduceResponseData> response = produce(2);
    appends.get(0).outcome().complete(new AppendOutcome.Duplicate(1, 1, -1));
    assertThat(connection.releases()).isZero();
    appends.get(1).onWritten().run();
    assertThat(connection.releases()).isOne();
    appends.get(1).outcome().complete(new AppendOutcome.Appended(6, 6, -1));
    assertThat(response).isCompleted();
    assertThat(connection.releases()).isOne();
  }

  /** No other thread can take over the event loop while it validates. */
  @Test
  void validatesOnlyTheFirstMebibyteOfARequestBeforeTheReplicas() {
    List<PartitionProduceData> data = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      MemoryRecords records =
          MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[400_000]));
      data.add(new PartitionProduceData().setIndex(i).setRecords(records));
    }
    send(null, data);
    assertThat(appends)
        .extracting(append -> append.origin().prevalidation() != null)
        .containsExactly(true, true, false);
  }

  /** An error response would make the client refresh its metadata from this same node. */
  @Test
  void isolatedNodeClosesConnectionInsteadOfRejecting() {
    produce(1);
    cutOff = true;
    connection.mayBeClosed();
    appends
        .getFirst()
        .outcome()
        .complete(new AppendOutcome.Rejected(Errors.NOT_LEADER_OR_FOLLOWER, "cut off"));
    assertThat(connection.isClosed()).isTrue();
  }

  @Test
  void isolatedNodeAppendsNothing() {
    cutOff = true;
    connection.mayBeClosed();
    assertThat(send(1)).isCompleted();
    assertThat(appends).isEmpty();
    assertThat(connection.isClosed()).isTrue();
  }

  /** Otherwise each would wait for its own timeout, while the client's retries join the queue. */
  @Test
  void batchesThatWaitForAnUnavailableCoordinatorFailTogether() {
    CompletableFuture<ProduceResponseData> first = sendInTransaction(0, 0);
    appends.getFirst().outcome().complete(new AppendOutcome.Unverified(1));
    CompletableFuture<ProduceResponseData> second = sendInTransaction(0, 1);
    CompletableFuture<ProduceResponseData> ofNextEpoch = sendInTransaction(1, 0);

    verification.complete(Errors.NETWORK_EXCEPTION);

    assertThat(errorOf(first)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(errorOf(second)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(connection.releases()).isEqualTo(2);
    assertThat(ofNextEpoch).isNotDone();
    assertThat(appends).hasSize(2);
  }

  /** The first batch may be a late one of the previous transaction. */
  @Test
  void batchThatTheCoordinatorRejectsDoesNotFailTheNext() {
    CompletableFuture<ProduceResponseData> first = sendInTransaction(0, 0);
    appends.getFirst().outcome().complete(new AppendOutcome.Unverified(1));
    CompletableFuture<ProduceResponseData> second = sendInTransaction(0, 1);

    verification.complete(Errors.INVALID_TXN_STATE);

    assertThat(errorOf(first)).isEqualTo(Errors.INVALID_TXN_STATE);
    assertThat(second).isNotDone();
    assertThat(appends).hasSize(2);
  }

  private CompletableFuture<ProduceResponseData> produce(int partitions) {
    CompletableFuture<ProduceResponseData> response = send(partitions);
    assertThat(response).isNotDone();
    assertThat(appends).hasSize(partitions);
    return response;
  }

  private CompletableFuture<ProduceResponseData> send(int partitions) {
    List<PartitionProduceData> data = new ArrayList<>();
    for (int i = 0; i < partitions; i++) {
      MemoryRecords records =
          MemoryRecords.withRecords(Compression.NONE, new SimpleRecord("value".getBytes()));
      data.add(new PartitionProduceData().setIndex(i).setRecords(records));
    }
    return send(null, data);
  }

  private CompletableFuture<ProduceResponseData> sendInTransaction(int epoch, int sequence) {
    MemoryRecords records =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE, 7, (short) epoch, sequence, new SimpleRecord("value".getBytes()));
    return send("id", List.of(new PartitionProduceData().setRecords(records)));
  }

  private CompletableFuture<ProduceResponseData> send(
      @Nullable String transactionalId, List<PartitionProduceData> data) {
    TopicProduceDataCollection topics = new TopicProduceDataCollection();
    topics.add(new TopicProduceData().setName("topic").setPartitionData(data));
    var request =
        new ProduceRequestData()
            .setTransactionalId(transactionalId)
            .setAcks((short) -1)
            .setTimeoutMs(1_000)
            .setTopicData(topics);
    return connection.<ProduceResponseData>sendAsync(handler, 9, request).toCompletableFuture();
  }

  private static Errors errorOf(CompletableFuture<ProduceResponseData> response) {
    assertThat(response).isCompleted();
    return Errors.forCode(
        response.join().responses().iterator().next().partitionResponses().getFirst().errorCode());
  }

  private ProduceHandler handler() {
    Replica replica = replica();
    ReplicaDirectory directory =
        new ReplicaDirectory() {
          @Override
          public Replica find(TopicPartition partition) {
            return replica;
          }

          @Override
          public Collection<? extends Replica> all() {
            return List.of(replica);
          }
        };
    LeaderLookup lookup =
        new LeaderLookup(1, DirectMetadata.withNodes(1), directory, () -> cutOff, Clock.system());
    return new ProduceHandler(lookup, (_, _) -> verification, null, TestMemory.ofNode());
  }

  /** Returns the leader of an empty log, whose appends the test completes. */
  private Replica replica() {
    LogView log = proxy(LogView.class, (_, _, _) -> 0L);
    ServedLoad served = new ServedLoad();
    ReplicaView view = new ReplicaView(ReplicaRole.LEADER, 0, 1, log, 0, 0, 0);
    return proxy(
        Replica.class,
        (_, method, arguments) ->
            switch (method.getName()) {
              case "view" -> view;
              case "partition" -> new TopicPartition("topic", 0);
              case "served" -> served;
              case "isStuck" -> false;
              case "prevalidate" ->
                  new BatchValidator(LogConfig.DEFAULTS)
                      .prevalidate((MemoryRecords) arguments[0], 0);
              case "append" -> {
                CompletableFuture<AppendOutcome> outcome = new CompletableFuture<>();
                appends.add(
                    new Pending((AppendOrigin) arguments[2], (Runnable) arguments[5], outcome));
                yield outcome;
              }
              default -> throw new UnsupportedOperationException(method.getName());
            });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler behaviour) {
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, behaviour));
  }
}
