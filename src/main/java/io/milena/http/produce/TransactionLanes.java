package io.milena.http.produce;

import io.milena.http.produce.TransactionalProducers.Producer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The lanes of one transaction, one per partition. Every transaction has its own epoch (KIP-890),
 * so they start at sequence number 0. After a batch with an unknown outcome, the next batch reuses
 * its sequence numbers, but the transaction is aborted in that case.
 */
final class TransactionLanes implements Lanes {

  private final Producer producer;
  private final Map<PartitionKey, Lane> lanes = new ConcurrentHashMap<>();

  TransactionLanes(Producer producer) {
    this.producer = producer;
  }

  @Override
  public String transactionalId() {
    return producer.transactionalId();
  }

  @Override
  public CompletionStage<Lane> take(PartitionKey key) {
    return CompletableFuture.completedFuture(
        lanes.computeIfAbsent(key, _ -> new Lane(key, producer.id(), producer.epoch())));
  }

  @Override
  public void release(Lane lane) {
    // The lane remains in the map for the next batch.
  }
}
