package io.milena.http.produce;

import io.milena.http.HttpFailure;
import io.milena.http.KafkaApis;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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

  /** The number of partitions above which the lanes of deleted topics are evicted. */
  private static final int PARTITIONS_MAX = 10_000;

  private final KafkaApis apis;
  private final Map<PartitionKey, ArrayDeque<Lane>> free = new HashMap<>();

  ProducerLanes(KafkaApis apis) {
    this.apis = apis;
  }

  @Override
  public @Nullable String transactionalId() {
    return null;
  }

  @Override
  public CompletionStage<Lane> take(PartitionKey key) {
    synchronized (free) {
      ArrayDeque<Lane> waiting = free.get(key);
      if (waiting != null && !waiting.isEmpty()) {
        // Reuse the most recent lane, so that as few as possible are active.
        return CompletableFuture.completedFuture(waiting.removeLast());
      }
    }
    return apis.retrying(() -> begin(key));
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
    synchronized (free) {
      if (free.size() >= PARTITIONS_MAX) {
        free.keySet().removeIf(partition -> !apis.isTopic(partition.topicId()));
      }
      free.computeIfAbsent(lane.partitionKey, _ -> new ArrayDeque<>(1)).addLast(lane);
    }
  }
}
