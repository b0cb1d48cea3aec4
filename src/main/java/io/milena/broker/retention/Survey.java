package io.milena.broker.retention;

import io.milena.broker.monitor.Reader;
import io.milena.broker.retention.RetentionApi.Covered;
import io.milena.broker.retention.RetentionApi.Offset;
import io.milena.broker.retention.RetentionApi.Report;
import io.milena.broker.retention.RetentionApi.Request;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * The responses of all running nodes to one request.
 *
 * @param reports the reports by node ID
 * @param failures why each other node has not responded
 */
record Survey(Map<Integer, Report> reports, Map<Integer, String> failures) {

  /** Queries the nodes in parallel, and waits for their responses. */
  static Survey take(RetentionNode node, Request request) {
    Map<Integer, CompletableFuture<Report>> calls = new HashMap<>();
    for (NodeImage each : node.image().nodes().values()) {
      if (!each.fenced()) {
        calls.put(each.id(), node.call(each.id(), request).toCompletableFuture());
      }
    }
    Survey survey = new Survey(new HashMap<>(), new HashMap<>());
    calls.forEach((id, call) -> {
      try {
        survey.reports().put(id, call.join());
      } catch (CompletionException failure) {
        survey
            .failures()
            .put(id, String.valueOf(Errors.maybeUnwrapException(failure).getMessage()));
      }
    });
    return survey;
  }

  /**
   * Returns why a reader may be missing. None is if the requesting node has responded, and so has
   * the current leader of each partition that stores readers.
   */
  Optional<String> whyIncomplete(RetentionNode node, Predicate<String> storesReaders) {
    MetadataImage image = node.image();
    if (node.lacksQuorum()) {
      return Optional.of("this node has no contact with the metadata quorum");
    }
    if (!reports.containsKey(node.id())) {
      return Optional.of("this node: " + failures.getOrDefault(node.id(), "it is fenced"));
    }
    Set<Covered> covered = new HashSet<>();
    reports.values().forEach(report -> covered.addAll(report.covered()));
    for (TopicImage topic : image.topicsByName().values()) {
      if (!storesReaders.test(topic.name())) {
        continue;
      }
      for (PartitionImage each : topic.partitions()) {
        TopicPartition partition = new TopicPartition(topic.name(), each.partition());
        ReplicaSetImage set = image.replicaSetOf(each);
        if (!covered.contains(new Covered(partition, set.leaderEpoch()))) {
          return Optional.of(
              set.leader() == ReplicaSetImage.NO_LEADER
                  ? partition + " has no leader"
                  : "node %d, the leader of %s: %s"
                      .formatted(
                          set.leader(),
                          partition,
                          failures.getOrDefault(set.leader(), "it is not ready")));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the reader that is furthest behind in each partition. */
  Map<TopicPartition, Reader> readers() {
    return RetentionReporter.lowest(
        reports.values().stream().flatMap(report -> report.readers().stream()).toList());
  }

  /** Returns the highest offset that any node has reported for each partition. */
  Map<TopicPartition, Long> highest(Function<Report, List<Offset>> offsets) {
    return reports.values().stream()
        .flatMap(report -> offsets.apply(report).stream())
        .collect(Collectors.toMap(Offset::partition, Offset::offset, Math::max));
  }
}
