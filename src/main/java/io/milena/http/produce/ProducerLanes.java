package io.milena.http.produce;

import io.milena.http.HttpFailure;
import io.milena.http.KafkaApis;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * This node's pool of idempotent producer IDs. They let a batch with an unknown outcome, for
 * example after a leader crash, be retried without creating a duplicate. A partition has as many
 * lanes as its peak number of batches in flight.
 */
final class ProducerLanes implements Lanes {

  private static final byte NO_TRANSACTION_TIMEOUT = 0;

  /** The number of partitions below which the lanes of deleted topics are not evicted. */
  private static final int EVICTION_PARTITIONS_MIN = 10_000;

  private final KafkaApis apis;
  private final Map<PartitionKey, Deque<Lane>> free = new ConcurrentHashMap<>();

  /** Twice the partitions that the last eviction retained, so that evictions stay rare. */
  private volatile int evictionPartitions = EVICTION_PARTITIONS_MIN;

  ProducerLanes(KafkaApis apis) {
    this.apis = apis;
  }

  @Override
  public @Nullable String transactionalId() {
    return null;
  }

  @Override
  public CompletionStage<Lane> take(PartitionKey key) {
    Deque<Lane> waiting = free.get(key);
    // Reuse the most recent lane, so that as few as possible are active.
    Lane lane = waiting == null ? null : waiting.pollLast();
    return lane != null ? CompletableFuture.completedFuture(lane) : apis.retrying(() -> begin(key));
  }

  private CompletionStage<Lane> begin(PartitionKey key) {
    InitProducerIdRequestData request =
        new InitProducerIdRequestData()
            .setTransactionalId(null)
            .setTransactionTimeoutMs(NO_TRANSACTION_TIMEOUT);
    return apis.call(ApiKeys.INIT_PRODUCER_ID, request, InitProducerIdResponseData.class)
        .thenApply(response -> {
          Errors error = Errors.forCode(response.errorCode());
          if (error != Errors.NONE) {
            throw HttpFailure.of(error, "failed to obtain a producer ID: " + error.message());
          }
          return new Lane(key, response.producerId(), response.producerEpoch());
        });
  }

  @Override
  public void release(Lane lane) {
    if (free.size() >= evictionPartitions) {
      free.keySet().removeIf(partition -> !apis.isTopic(partition.topicId()));
      evictionPartitions = Math.max(EVICTION_PARTITIONS_MIN, 2 * free.size());
    }
    free.computeIfAbsent(lane.partitionKey, _ -> new ConcurrentLinkedDeque<>()).addLast(lane);
  }
}
