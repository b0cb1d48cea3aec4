package io.milena.broker.transaction.api;

import io.milena.broker.peer.PeerCalls;
import io.milena.broker.peer.RequestBatcher;
import io.milena.broker.transaction.DurabilityTag;
import io.milena.broker.transaction.TransactionRequest;
import io.milena.broker.transaction.actor.TransactionCoordinator;
import io.milena.metadata.image.ReplicaSetImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Verifies with the local or remote transaction coordinator that a transaction may begin in a
 * partition (KIP-890). Older clients must already have added the partition; for newer clients it is
 * added here. Calls that arrive while a request to a coordinator is in flight are batched. This
 * class is thread-safe.
 */
public final class CoordinatorGate implements TransactionGate {

  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(10);
  private static final short VERSION = 5;

  private final int nodeId;
  private final TransactionCoordinator coordinator;
  private final PeerCalls peers;

  /**
   * Calls to the local coordinator, batched per producer because each transactional ID has a single
   * writer.
   */
  private final RequestBatcher<Producer, Entry> here = new RequestBatcher<>(this::verifyLocally);

  /** Calls to remote coordinators, batched per node. */
  private final RequestBatcher<Integer, Entry> elsewhere = new RequestBatcher<>(this::verifyOnNode);

  public CoordinatorGate(int nodeId, TransactionCoordinator coordinator, PeerCalls peers) {
    this.nodeId = nodeId;
    this.coordinator = coordinator;
    this.peers = peers;
  }

  private record Entry(
      Producer producer, TopicPartition partition, CompletableFuture<Result> future) {}

  /**
   * The coordinator's response for one partition.
   *
   * @param isDurable whether the transaction must survive a power failure
   */
  record Result(Errors error, boolean isDurable) {
    Result(Errors error) {
      this(error, false);
    }
  }

  @Override
  public CompletionStage<Errors> enter(Producer producer, TopicPartition partition) {
    return verify(producer, partition).thenApply(Result::error);
  }

  /** Works like {@link #enter}, and also returns whether the transaction is durable. */
  CompletionStage<Result> verify(Producer producer, TopicPartition partition) {
    Entry entry = new Entry(producer, partition, new CompletableFuture<>());
    int index = coordinator.topic().partitionOf(producer.transactionalId());
    int leader = index < 0 ? ReplicaSetImage.NO_LEADER : coordinator.topic().leaderOf(index);
    if (leader == nodeId) {
      here.send(producer, entry);
    } else if (leader == ReplicaSetImage.NO_LEADER) {
      entry.future().complete(new Result(Errors.COORDINATOR_NOT_AVAILABLE));
    } else {
      elsewhere.send(leader, entry);
    }
    return entry.future();
  }

  private CompletionStage<?> verifyLocally(Producer producer, List<Entry> entries) {
    Set<TopicPartition> partitions = new LinkedHashSet<>();
    entries.forEach(entry -> partitions.add(entry.partition()));
    return coordinator
        .submit(
            new TransactionRequest.AddPartitions(
                producer.transactionalId(),
                producer.id(),
                producer.epoch(),
                partitions,
                !producer.adds(),
                (short) 2))
        .thenAccept(result -> entries.forEach(entry -> complete(entry, result)));
  }

  private CompletionStage<?> verifyOnNode(int node, List<Entry> entries) {
    Map<Producer, List<Entry>> byProducer = new LinkedHashMap<>();
    for (Entry entry : entries) {
      byProducer.computeIfAbsent(entry.producer(), _ -> new ArrayList<>()).add(entry);
    }
    AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData();
    byProducer.forEach((producer, ofProducer) -> {
      AddPartitionsToTxnTransaction transaction =
          new AddPartitionsToTxnTransaction()
              .setTransactionalId(producer.transactionalId())
              .setProducerId(producer.id())
              .setProducerEpoch(producer.epoch())
              .setVerifyOnly(!producer.adds());
      for (Entry entry : ofProducer) {
        AddPartitionsToTxnTopic topic = transaction.topics().find(entry.partition().topic());
        if (topic == null) {
          topic = new AddPartitionsToTxnTopic().setName(entry.partition().topic());
          transaction.topics().add(topic);
        }
        topic.partitions().add(entry.partition().partition());
      }
      if (!request.transactions().add(transaction)) {
        // The request already contains another producer with this transactional ID. The client
        // retries.
        ofProducer.forEach(
            entry -> entry.future().complete(new Result(Errors.CONCURRENT_TRANSACTIONS)));
      }
    });
    return peers
        .call(
            null,
            node,
            ApiKeys.ADD_PARTITIONS_TO_TXN,
            VERSION,
            "milena-transactions",
            request,
            AddPartitionsToTxnResponseData.class,
            PEER_TIMEOUT)
        .whenComplete((response, failure) -> {
          for (Entry entry : entries) {
            AddPartitionsToTxnResult result =
                failure == null
                    ? response.resultsByTransaction().find(entry.producer().transactionalId())
                    : null;
            complete(entry, result);
          }
        });
  }

  /** Completes an entry from the result for its transaction, which is null if the call failed. */
  private static void complete(Entry entry, @Nullable AddPartitionsToTxnResult result) {
    var topic = result == null ? null : result.topicResults().find(entry.partition().topic());
    var partition =
        topic == null ? null : topic.resultsByPartition().find(entry.partition().partition());
    entry
        .future()
        .complete(
            result == null || partition == null
                ? new Result(Errors.NETWORK_EXCEPTION)
                : new Result(
                    Errors.forCode(partition.partitionErrorCode()), DurabilityTag.isSet(result)));
  }
}
