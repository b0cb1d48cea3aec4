package io.milena.link.control;

import io.milena.link.Comparison;
import io.milena.link.Difference;
import io.milena.link.GroupCopy;
import io.milena.link.LinkedTopic;
import io.milena.link.Move;
import io.milena.link.NotReadyException;
import io.milena.link.SplitTransactions;
import io.milena.link.SplitTransactions.Copy;
import io.milena.link.client.GroupAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror.State;
import io.milena.storage.producer.ActiveProducer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;

/** Makes mirrors writable as they are, whether or not their source is available. */
final class Failover {

  /** A source that hangs must not delay the recovery for longer than this. */
  private static final long COMPARISON_SECONDS = 10;

  private Failover() {}

  static void run(LinkOperation operation) {
    operation.requireTopics();
    List<LinkedTopic> linked = operation.topics();
    Comparison comparison = new Comparison(Move.FAIL_OVER);
    List<LinkedTopic> topics =
        linked.stream().filter(topic -> comparison.state(topic.name(), topic.mirror())).toList();
    if (!topics.isEmpty()) {
      addSplitTransactions(operation.local, topics, comparison);
      try {
        operation.requireAccepted(
            Stream.concat(
                    compareWithSource(operation, linked).stream(),
                    comparison.differences().stream())
                .distinct()
                .toList());
      } catch (KafkaException unavailable) {
        comparison.add(
            "source",
            "the latest records, offsets, topics and settings of the source may be missing, because"
                + " it cannot be compared: "
                + unavailable.getMessage(),
            "accept if the source is lost");
        compareWithLastContact(operation, topics, comparison);
        addUnmirroredTopics(operation, comparison);
      }
    }
    operation.requireAccepted(comparison.differences());
    operation.local.enter(topics, State.FAILING_OVER);
    operation.retry(() -> complete(operation));
  }

  private static List<Difference> compareWithSource(
      LinkOperation operation, List<LinkedTopic> linked) {
    operation
        .local
        .node()
        .clock()
        .delayed(TimeUnit.SECONDS.toMillis(COMPARISON_SECONDS))
        .execute(operation.source()::abort);
    Inspection inspection = new Inspection(operation, Move.FAIL_OVER);
    inspection.comparison.add(
        "source",
        "the source is available, and a failover does not stop its clients",
        "use 'link promote', or accept if they have stopped");
    var _ = inspection.compare(linked, false);
    return inspection.comparison.differences();
  }

  private static void addSplitTransactions(
      LocalBrokers local, List<LinkedTopic> topics, Comparison comparison) {
    ReplicaReports reports = new ReplicaReports(local, topics, true);
    List<Copy> copies =
        LinkOperation.partitions(topics).stream()
            .map(partition ->
                reports
                    .findLeader(partition)
                    .map(leader ->
                        new Copy(leader.topic(), leader.completeAtMs(), leader.producers()))
                    .orElseGet(() -> new Copy(partition.topic(), 0, List.of())))
            .toList();
    for (String topic : SplitTransactions.topics(copies)) {
      comparison.add(
          "transactions:" + topic,
          "the last transactions that are committed in %s may be aborted or missing in other partitions"
              .formatted(topic),
          "use 'link promote' once the source is available, or accept and reconcile their records");
    }
  }

  /**
   * A topic of this cluster has kept any topic of the same name in the source from being copied.
   */
  private static void addUnmirroredTopics(LinkOperation operation, Comparison comparison) {
    MetadataImage image = operation.local.image();
    image.topicsByName().keySet().stream()
        .filter(name -> operation.covers(name) && image.topics().mirror(name) == null)
        .sorted()
        .forEach(name ->
            comparison.add(
                "topic:" + name,
                "the topic %s is not a mirror, so it lacks any records of that topic in the source"
                    .formatted(name),
                "reset the groups that wrote to it in the source, if there are any, and accept"));
  }

  private static void compareWithLastContact(
      LinkOperation operation, List<LinkedTopic> topics, Comparison comparison) {
    LocalBrokers local = operation.local;
    Set<String> stalled = operation.synchronizer().offsets.stalledTopics();
    ReplicaReports reports = new ReplicaReports(local, topics, false);
    for (LinkedTopic topic : topics) {
      long lag = reports.status(topic, local.nowMs()).lagOffsets();
      if (!topic.state().fetches() || lag > 0) {
        comparison.incomplete(
            topic.name(),
            "the copy of %s %s"
                .formatted(
                    topic.name(),
                    lag > 0
                        ? "lacks at least " + lag + " offsets"
                        : "is " + topic.state().label()));
      } else if (stalled.contains(topic.name())) {
        // Its lag is unknown or outdated, because its fetches have failed.
        comparison.incomplete(
            topic.name(),
            "the copy of %s had stalled before the last contact".formatted(topic.name()));
      }
    }
    var groups =
        new GroupAdmin(local).read(Set.copyOf(LinkedTopic.names(topics))::contains, Set.of());
    for (GroupCopy pair :
        GroupCopy.of(Map.of(), groups, OffsetCopier.written(topics, local.image()))) {
      // Without a checksum, the source had no such group.
      if (!pair.follows() && !pair.written().isEmpty()) {
        comparison.add(
            "group:" + pair.group(),
            "the group %s has offsets of %s here that the link has not written"
                .formatted(pair.group(), pair.topic()),
            "reset them if they are wrong, and accept to keep them");
      }
    }
  }

  /** Records where the copy ended, aborts the open transactions, and promotes the topics. */
  private static void complete(LinkOperation operation) {
    LocalBrokers local = operation.local;
    List<LinkedTopic> topics = LinkedTopic.in(operation.topics(), State.FAILING_OVER);
    ReplicaReports reports = new ReplicaReports(local, topics, true);
    List<LinkedTopic> unrecorded =
        topics.stream().filter(topic -> topic.mirror().switchOffsets().isEmpty()).toList();
    if (!unrecorded.isEmpty()) {
      List<Report> leaders =
          LinkOperation.partitions(unrecorded).stream().map(reports::leader).toList();
      leaders.forEach(LinkOperation::requireReplicated);
      leaders.forEach(leader -> describeLoss(leader, operation.notes));
      local.change(
          unrecorded,
          topic ->
              topic
                  .mirror()
                  .switchedAt(reports.leaders(topic).stream().map(Report::logEndOffset).toList()));
      throw new NotReadyException("the open transactions are being aborted");
    }
    LinkOperation.partitions(topics)
        .forEach(partition -> LinkOperation.requireStable(reports.leader(partition)));
    operation.promote(topics, reports);
  }

  private static void describeLoss(Report leader, Set<String> notes) {
    notes.add(
        "%s: records from offset %d on may be missing%s%s"
            .formatted(
                leader.id(),
                leader.logEndOffset(),
                leader.lagOffsets() > 0 ? ", at least " + leader.lagOffsets() : "",
                leader.completeAtMs() > 0
                    ? "; it is complete up to " + Instant.ofEpochMilli(leader.completeAtMs())
                    : ""));
    for (ActiveProducer producer : leader.producers()) {
      if (producer.openTransactionFirstOffset() >= 0) {
        notes.add(
            "%s: the transaction of producer %d from offset %d on is aborted, but may be committed in other partitions"
                .formatted(
                    leader.id(), producer.producerId(), producer.openTransactionFirstOffset()));
      }
    }
  }
}
