package io.milena.broker.transaction;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One node's report on transactional producers.
 *
 * @param nowMs the node's wall-clock time, which the other times in the report must be compared
 *     with
 * @param producers the producers that the node coordinates and that have an open transaction or a
 *     known client
 * @param heldBack the partitions that the node leads and whose last stable offset is stalled
 */
public record ProducerReport(long nowMs, List<Producer> producers, List<HeldBack> heldBack) {

  private static final long NOT_OPEN = -1;

  /**
   * A transactional ID and its producer.
   *
   * @param sinceMs the start time of the transaction that is open or completing, or -1 if there is
   *     none
   * @param timeoutMs the time after which an open transaction is aborted
   * @param client the client, or null if the coordinator has not received a request from it yet
   */
  public record Producer(
      String transactionalId,
      long producerId,
      TransactionState state,
      long sinceMs,
      int timeoutMs,
      @Nullable Client client) {

    /** Creates an instance from the coordinator's stored state. */
    public static Producer of(TransactionRecord.Stored stored, @Nullable Client client) {
      TransactionMetadata it = stored.metadata();
      return new Producer(
          stored.transactionalId(),
          it.producerId(),
          it.state(),
          it.state().isIdle() ? NOT_OPEN : it.startTimestampMs(),
          it.timeoutMs(),
          client);
    }

    /** Returns whether a transaction is open or completing. */
    public boolean isOpen() {
      return sinceMs != NOT_OPEN;
    }
  }

  /**
   * The client that uses a transactional ID.
   *
   * @param id the client ID, or empty if the client sent none
   * @param host the address that the client connects from
   */
  public record Client(String id, String host) {
    @Override
    public String toString() {
      return "client '" + id + "' at " + host;
    }
  }

  /**
   * A partition in which {@code read_committed} consumers are waiting for a transaction to end.
   *
   * @param producerId the producer of the oldest open transaction in the partition
   * @param epoch the epoch of that producer
   * @param lastTimestampMs the timestamp of that producer's latest batch in the partition
   */
  public record HeldBack(
      TopicPartition partition, long producerId, short epoch, long lastTimestampMs) {}

  public ProducerReport {
    producers = List.copyOf(producers);
    heldBack = List.copyOf(heldBack);
  }
}
