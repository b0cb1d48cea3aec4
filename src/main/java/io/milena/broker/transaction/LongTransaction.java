package io.milena.broker.transaction;

import io.milena.broker.transaction.ProducerReport.Client;
import io.milena.broker.transaction.ProducerReport.HeldBack;
import io.milena.broker.transaction.ProducerReport.Producer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A transaction that has blocked {@code read_committed} consumers for a long time.
 *
 * @param producer the producer as known to its coordinator, or null if no coordinator knows it
 * @param producerId the producer ID that the transaction writes with
 * @param epoch the producer epoch that the transaction writes with
 * @param sinceMs the start time of the transaction or, for a hanging transaction (KIP-664), the
 *     timestamp of its last batch
 * @param partitions the partitions whose last stable offset it holds back, sorted by topic and
 *     index
 */
public record LongTransaction(
    @Nullable Producer producer,
    long producerId,
    short epoch,
    long sinceMs,
    List<TopicPartition> partitions) {

  /**
   * The minimum age of a reported transaction. Kafka Streams commits every 100 ms, and most
   * producers within seconds. The default transaction timeout of 60 s would be too late for an
   * operator who is investigating blocked consumers.
   */
  public static final long OPEN_MS_MIN = 10_000;

  /**
   * The maximum number of transactions, and of partitions per transaction, that are shown by name.
   */
  public static final int SHOWN_MAX = 10;

  public LongTransaction {
    partitions = List.copyOf(partitions);
  }

  /**
   * Finds the long transactions in the reports of all nodes.
   *
   * @return the transactions, oldest first
   */
  public static List<LongTransaction> find(Collection<ProducerReport> reports) {
    Map<Long, Producer> producers = new HashMap<>();
    Map<Long, Long> openMs = new HashMap<>();
    for (ProducerReport report : reports) {
      for (Producer producer : report.producers()) {
        producers.put(producer.producerId(), producer);
        if (producer.isOpen()) {
          openMs.put(producer.producerId(), report.nowMs() - producer.sinceMs());
        }
      }
    }
    Map<Long, List<HeldBack>> byProducer = new HashMap<>();
    for (ProducerReport report : reports) {
      for (HeldBack each : report.heldBack()) {
        long idleMs = report.nowMs() - each.lastTimestampMs();
        if (openMs.getOrDefault(each.producerId(), idleMs) >= OPEN_MS_MIN) {
          byProducer.computeIfAbsent(each.producerId(), _ -> new ArrayList<>()).add(each);
        }
      }
    }
    return byProducer.entrySet().stream()
        .map(entry -> of(producers.get(entry.getKey()), entry.getValue()))
        .sorted(Comparator.comparingLong(LongTransaction::sinceMs))
        .toList();
  }

  private static LongTransaction of(@Nullable Producer producer, List<HeldBack> held) {
    HeldBack first = held.getFirst();
    return new LongTransaction(
        producer,
        first.producerId(),
        first.epoch(),
        producer != null && producer.isOpen()
            ? producer.sinceMs()
            : held.stream().mapToLong(HeldBack::lastTimestampMs).max().orElseThrow(),
        held.stream()
            .map(HeldBack::partition)
            .sorted(
                Comparator.comparing(TopicPartition::topic)
                    .thenComparingInt(TopicPartition::partition))
            .toList());
  }

  /**
   * Returns whether no reachable coordinator knows of the transaction, in which case nothing will
   * end it.
   */
  public boolean isHanging() {
    return producer == null || !producer.isOpen();
  }

  /** Returns the transactional ID, or null if no coordinator knows the producer. */
  public @Nullable String transactionalId() {
    return producer == null ? null : producer.transactionalId();
  }

  /** Returns the client that uses the transactional ID, or null if it is unknown. */
  public @Nullable Client client() {
    return producer == null ? null : producer.client();
  }

  /** Returns the names of the first {@value #SHOWN_MAX} partitions. */
  public List<String> firstPartitions() {
    return partitions.stream().limit(SHOWN_MAX).map(TopicPartition::toString).toList();
  }

  /**
   * Returns a human-readable description of what the transaction blocks, which producer owns it,
   * and when or how it will end.
   */
  public String reason() {
    int more = partitions.size() - SHOWN_MAX;
    return "consumers with isolation.level=read_committed wait in %s%s for producer %d in epoch %d%s%s, %s"
        .formatted(
            String.join(", ", firstPartitions()),
            more > 0 ? " and " + more + " more" : "",
            producerId,
            epoch,
            producer == null ? "" : ", transactional id '" + producer.transactionalId() + "'",
            client() == null ? "" : ", " + client(),
            end());
  }

  private String end() {
    Instant since = Instant.ofEpochMilli(sinceMs);
    if (producer == null || !producer.isOpen()) {
      return "which last wrote at %s; no reachable coordinator knows of its transaction: abort it with 'bin/milena transactions abort %s %d --producer %d'"
          .formatted(
              since, partitions.getFirst().topic(), partitions.getFirst().partition(), producerId);
    }
    return "whose transaction began at "
        + since
        + (producer.state().isPrepared()
            ? " and is decided, but its markers have not been written to all partitions yet"
            : " and will be aborted at " + since.plusMillis(producer.timeoutMs()));
  }
}
