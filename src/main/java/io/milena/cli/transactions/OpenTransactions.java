package io.milena.cli.transactions;

import io.milena.cli.Failures;
import io.milena.common.PartitionOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.TopicPartition;

/** Finds the open transactions of partitions and determines which of them are hanging. */
final class OpenTransactions {

  /** A transaction that is open in a partition. */
  record Open(TopicPartition partition, ProducerState producer) {

    private Object identity() {
      return List.of(partition, producer.producerId(), producer.currentTransactionStartOffset());
    }
  }

  private OpenTransactions() {}

  /**
   * Returns all partitions of the given topics, or of all topics if none is given. That includes
   * internal topics, because transactional offset commits can hang too.
   */
  static List<TopicPartition> partitions(Admin admin, Collection<String> topics) {
    Collection<String> names =
        topics.isEmpty()
            ? Failures.await(
                admin.listTopics(new ListTopicsOptions().listInternal(true)).names(), "list topics")
            : topics;
    List<TopicPartition> partitions = new ArrayList<>();
    admin
        .describeTopics(names)
        .topicNameValues()
        .forEach((name, topic) ->
            Failures.await(topic, "describe topic '" + name + "'")
                .partitions()
                .forEach(each -> partitions.add(new TopicPartition(name, each.partition()))));
    return partitions;
  }

  /** Returns the open transactions of the partitions, sorted by topic and partition. */
  static List<Open> in(Admin admin, Collection<TopicPartition> partitions) {
    List<Open> open = new ArrayList<>();
    Failures.await(admin.describeProducers(partitions).all(), "describe producers")
        .forEach((partition, state) ->
            state.activeProducers().stream()
                .filter(producer -> producer.currentTransactionStartOffset().isPresent())
                .forEach(producer -> open.add(new Open(partition, producer))));
    open.sort(Comparator.comparing(Open::partition, PartitionOrder.BY_TOPIC));
    return open;
  }

  /**
   * Returns the transactions that no coordinator knows and that will therefore never complete.
   * Older producers could leave these behind (KIP-664).
   */
  static List<Open> hanging(Admin admin, List<Open> open) {
    Set<Long> producers = new HashSet<>();
    open.forEach(each -> producers.add(each.producer().producerId()));
    if (producers.isEmpty()) {
      return List.of();
    }
    Collection<TransactionListing> known =
        Failures.await(
            admin
                .listTransactions(new ListTransactionsOptions().filterProducerIds(producers))
                .all(),
            "list transactions");
    Map<Long, Set<TopicPartition>> taking = new HashMap<>();
    for (TransactionListing each : known) {
      taking.put(
          each.producerId(),
          Failures.await(
                  admin
                      .describeTransactions(List.of(each.transactionalId()))
                      .description(each.transactionalId()),
                  "describe transactional id '" + each.transactionalId() + "'")
              .topicPartitions());
    }
    List<Open> unknown =
        open.stream()
            .filter(each ->
                !taking
                    .getOrDefault(each.producer().producerId(), Set.of())
                    .contains(each.partition()))
            .toList();
    // Some transactions may have completed since the partitions were queried.
    Set<Object> stillOpen = new HashSet<>();
    in(admin, unknown.stream().map(Open::partition).distinct().toList())
        .forEach(each -> stillOpen.add(each.identity()));
    return unknown.stream().filter(each -> stillOpen.contains(each.identity())).toList();
  }
}
