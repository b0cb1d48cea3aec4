package io.milena.connect.copy.verify;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * Waits for the transactions that hide records from a comparison. That of a killed producer stays
 * open until its timeout, which is 15 minutes for a SQL query, so it is named instead.
 */
final class OpenTransactions implements AutoCloseable {

  private static final Duration SILENCE_MAX = Duration.ofSeconds(3);
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final Admin admin;

  /** The part of a transaction in one partition. It changes with each write. */
  private record Progress(TopicPartition partition, long start, long producer, int sequence) {}

  /** Takes ownership of the client. */
  OpenTransactions(Admin admin) {
    this.admin = admin;
  }

  /**
   * Returns once no transaction is open that began before the given offsets.
   *
   * @throws ConnectException if a producer neither continues nor ends such a transaction
   */
  void await(Map<TopicPartition, Long> ends) throws InterruptedException {
    Map<Progress, Long> sinceNanos = new HashMap<>();
    try {
      for (List<Progress> open = before(ends); !open.isEmpty(); open = before(ends)) {
        long nowNanos = System.nanoTime();
        sinceNanos.keySet().retainAll(open);
        for (Progress each : open) {
          if (nowNanos - sinceNanos.computeIfAbsent(each, _ -> nowNanos) > SILENCE_MAX.toNanos()) {
            throw new ConnectException(
                "%s cannot be read beyond offset %d, because %s has left a transaction open: start that query or producer if it has stopped, and verify again"
                    .formatted(each.partition, each.start, nameOf(each.producer)));
          }
        }
        Thread.sleep(PAUSE);
      }
    } catch (ExecutionException failure) {
      throw new ConnectException(failure);
    }
  }

  private List<Progress> before(Map<TopicPartition, Long> ends)
      throws ExecutionException, InterruptedException {
    return admin.describeProducers(ends.keySet()).all().get().entrySet().stream()
        .flatMap(partition ->
            partition.getValue().activeProducers().stream()
                .map(producer ->
                    new Progress(
                        partition.getKey(),
                        producer.currentTransactionStartOffset().orElse(Long.MAX_VALUE),
                        producer.producerId(),
                        producer.lastSequence())))
        .filter(each -> each.start < ends.getOrDefault(each.partition, 0L))
        .toList();
  }

  /** The listing omits the transactional IDs that the worker may not describe. */
  private String nameOf(long producer) throws ExecutionException, InterruptedException {
    return admin
        .listTransactions(new ListTransactionsOptions().filterProducerIds(List.of(producer)))
        .all()
        .get()
        .stream()
        .map(TransactionListing::transactionalId)
        .findFirst()
        .orElse("the producer " + producer);
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
  }
}
