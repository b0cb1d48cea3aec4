package io.milena.link.control;

import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.link.CommittedRecords;
import io.milena.link.LinkSettings;
import io.milena.link.LinkedTopic;
import io.milena.link.NotReadyException;
import io.milena.link.ReturnPlan;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.SourceClient;
import io.milena.link.client.SourceLayout;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.producer.ActiveProducer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The context of one request for a link. An operation is a series of checks and metadata changes. A
 * check that fails throws a {@link NotReadyException}, and the next attempt starts from the
 * beginning.
 */
final class LinkOperation implements AutoCloseable {

  /** Limits the size of a topic's metadata. The lowest IDs are the most likely to be shared. */
  private static final int FOREIGN_PRODUCERS_MAX = 10_000;

  private static final long NEARLY_COMPLETE_MS = 5_000;

  final LocalBrokers local;
  final Link link;
  final Set<String> notes;
  private final Predicate<String> selection;
  private final Function<Link, LinkSynchronizer> synchronizers;
  private @Nullable SourceClient source;

  LinkOperation(
      LocalBrokers local,
      Link link,
      String topics,
      Function<Link, LinkSynchronizer> synchronizers,
      Set<String> notes) {
    this.local = local;
    this.link = link;
    this.selection = LinkSettings.matcher(topics);
    this.synchronizers = synchronizers;
    this.notes = notes;
  }

  static List<TopicPartition> partitions(List<LinkedTopic> topics) {
    return topics.stream().flatMap(topic -> topic.partitions().stream()).toList();
  }

  LinkSynchronizer synchronizer() {
    return synchronizers.apply(link);
  }

  SourceClient source() {
    if (source == null) {
      source = new SourceClient(link);
    }
    return source;
  }

  /** Returns the topics that the request selects, in their current states. */
  List<LinkedTopic> topics() {
    return LinkedTopic.of(local.image(), link.name()).stream()
        .filter(topic -> selection.test(topic.name()))
        .toList();
  }

  /**
   * Returns the selected topics that an operation still has to change.
   *
   * @param pending the states that it starts or continues from
   * @param done the states that need no change. Any other state fails the request.
   */
  List<LinkedTopic> select(Set<State> pending, State... done) {
    List<LinkedTopic> topics = topics();
    if (topics.isEmpty()) {
      throw new ResourceNotFoundException("the link has no topic that matches --topics");
    }
    for (LinkedTopic topic : topics) {
      if (!pending.contains(topic.state()) && !List.of(done).contains(topic.state())) {
        String reason = topic.mirror().reason();
        throw new InvalidRequestException(
            "the topic %s is %s%s, but must be %s: exclude it with --topics"
                .formatted(
                    topic.name(),
                    topic.state().label(),
                    reason.isEmpty() ? "" : " (" + reason + ")",
                    Collections.min(pending).label()));
      }
    }
    return topics.stream().filter(topic -> pending.contains(topic.state())).toList();
  }

  /**
   * Reads the source's metadata, and verifies that it has the same topics and can list all groups.
   */
  SourceLayout layout(List<LinkedTopic> topics) {
    SourceLayout layout =
        source()
            .layout(
                Stream.concat(
                        LinkedTopic.names(topics).stream(), Stream.of(GroupCoordinator.topicName()))
                    .toList());
    for (LinkedTopic topic : topics) {
      if (topic.isRecreated(layout.topic(topic.name()).topicId())) {
        throw new InvalidRequestException(
            "the topic %s was deleted and created again in the source".formatted(topic.name()));
      }
    }
    layout.requireLeaders();
    return layout;
  }

  /** Makes topics writable. The reports must include the producers. */
  void promote(List<LinkedTopic> topics, ReplicaReports reports) {
    List<MetadataCommand.MirrorChange> changes = new ArrayList<>();
    long highest = -1;
    for (LinkedTopic topic : topics) {
      List<Report> leaders = reports.leaders(topic);
      List<Long> ids =
          leaders.stream()
              .flatMap(leader -> leader.producers().stream())
              .map(ActiveProducer::producerId)
              .filter(id -> id < ReturnPlan.RECORD_PRODUCER_ID)
              .distinct()
              .sorted()
              .toList();
      highest = Math.max(highest, ids.isEmpty() ? -1 : ids.getLast());
      Mirror mirror =
          topic.mirror().switchOffsets().isEmpty()
              ? topic.mirror().switchedAt(leaders.stream().map(Report::logEndOffset).toList())
              : topic.mirror();
      // In the cluster that the topic originally came from, the low IDs are its own producers'.
      long sharedEnd = mirror.generation() % 2 == 0 ? link.sharedProducerIdEnd() : 0;
      changes.add(
          topic.changeTo(
              mirror.promoted(
                  local.nowMs(),
                  ids.stream()
                      .filter(id -> id < sharedEnd)
                      .limit(FOREIGN_PRODUCERS_MAX)
                      .toList())));
    }
    local.submit(new MetadataCommand.ChangeMirrors(changes, highest));
  }

  /** Requires that all records of a leader are replicated, and that no transaction is open. */
  static void requireStable(Report leader) {
    requireReplicated(leader);
    if (leader.lastStableOffset() < leader.logEndOffset()) {
      throw new NotReadyException(
          "a transaction is open in %s from offset %d on"
              .formatted(leader.id(), leader.lastStableOffset()));
    }
  }

  static void requireReplicated(Report leader) {
    if (leader.highWatermark() < leader.logEndOffset()) {
      throw new NotReadyException(
          "the in-sync replicas of %s do not have all records yet".formatted(leader.id()));
    }
  }

  /**
   * Describes the records that a mirror has deleted, although the source has them and its retention
   * would keep them. A shorter retention that was briefly set in this cluster has that effect.
   */
  Optional<String> lostRecords(Report leader, int broker, long sourceStartOffset) {
    if (leader.logStartOffset() <= sourceStartOffset) {
      return Optional.empty();
    }
    LogConfig config = LogConfig.of(local.settings(leader.id().topic()));
    long lastOffset = leader.logStartOffset() - 1;
    var batch =
        CommittedRecords.recordsOf(
                source().fetch(broker, leader.id(), lastOffset, 1, IsolationLevel.READ_UNCOMMITTED))
            .firstBatch();
    // The clusters have different segments, so either can apply the same retention first.
    boolean mayHaveExpired =
        batch == null
            || batch.baseOffset() > lastOffset
            || config.retentionBytes() >= 0
            || (config.retentionMs() >= 0
                && local.nowMs() - batch.maxTimestamp() > config.retentionMs());
    return mayHaveExpired
        ? Optional.empty()
        : Optional.of(
            "%s lacks the offsets %d to %d of the source: delete the mirror and run 'link resume' to copy it again, or keep it with 'link failover'"
                .formatted(leader.id(), sourceStartOffset, lastOffset));
  }

  /** Returns the exception for a partition whose copy is incomplete. */
  static NotReadyException lagging(Report leader) {
    return new NotReadyException(
        "the copy of %s has not caught up%s"
            .formatted(leader.id(), leader.problem().isEmpty() ? "" : ": " + leader.problem()));
  }

  /** Requires that a copy is so recent that blocking the writes causes only a short pause. */
  void requireNearlyComplete(List<LinkedTopic> topics) {
    ReplicaReports reports = new ReplicaReports(local, topics, false);
    for (TopicPartition partition : partitions(topics)) {
      Report leader = reports.leader(partition);
      if (leader.lagOffsets() < 0 || local.nowMs() - leader.completeAtMs() > NEARLY_COMPLETE_MS) {
        throw lagging(leader);
      }
    }
  }

  @Override
  public void close() {
    Utils.closeQuietly(source, "the connections of a link");
  }
}
