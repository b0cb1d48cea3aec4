package io.milena.link.control;

import static java.util.Objects.requireNonNull;

import io.milena.link.LinkAcls;
import io.milena.link.LinkedTopic;
import io.milena.link.NotReadyException;
import io.milena.link.api.LinkStatus;
import io.milena.link.client.GroupPositions;
import io.milena.link.client.LocalBrokers;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.TopicImage;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.producer.ActiveProducer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidRequestException;

/** Makes mirrors writable without their source, and later turns that source into a mirror. */
final class DisasterRecovery {

  private DisasterRecovery() {}

  /**
   * Ends the copy, records where it ended, aborts the open transactions, and promotes the topics.
   */
  static void failOver(LinkOperation operation) {
    LocalBrokers local = operation.local;
    List<LinkedTopic> topics =
        local.enter(
            operation.select(
                Set.of(
                    State.MIRRORING,
                    State.PAUSED,
                    State.STOPPED,
                    State.PROMOTING,
                    State.FAILING_OVER),
                State.PROMOTED,
                State.RETURNING),
            State.FAILING_OVER);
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

  /**
   * Rejects a reversal that would truncate the wrong records.
   *
   * @param promoted the link of the other cluster, with the selected topics
   */
  static void validateReversal(MetadataImage image, LinkStatus promoted) {
    if (promoted.topics().isEmpty()
        || !promoted.sourceClusterId().equals(image.clusterId().orElseThrow().toString())) {
      throw new InvalidRequestException(
          "the link in the other cluster has copied no such topics from this cluster");
    }
    for (LinkStatus.TopicStatus theirs : promoted.topics()) {
      TopicImage topic = image.topic(theirs.name());
      Mirror own = image.topics().mirror(theirs.name());
      String fault = null;
      if (theirs.mirror().state() != State.PROMOTED) {
        fault = "is not promoted in the other cluster";
      } else if (topic == null
          || topic.internal()
          || !topic.id().equals(theirs.mirror().sourceTopicId())) {
        fault = "is not the one that the other cluster has copied";
      } else if (topic.partitions().size() > theirs.partitions()) {
        fault = "has more partitions here than in the other cluster";
      } else if (own != null && isReversed(own, theirs) && own.state().acceptsWrites()) {
        fault = "was promoted here more recently than in the other cluster";
      } else if (own != null && !isReversed(own, theirs) && own.state() != State.PROMOTED) {
        fault = "is " + own.state().label() + " here";
      }
      if (fault != null) {
        throw new InvalidRequestException(
            "the topic %s %s, so it cannot become a mirror".formatted(theirs.name(), fault));
      }
    }
  }

  private static boolean isReversed(Mirror own, LinkStatus.TopicStatus theirs) {
    return own.sourceTopicId().equals(theirs.id())
        && own.generation() > theirs.mirror().generation();
  }

  /** Rejects writes, truncates every replica to the other cluster's switch offsets, and mirrors. */
  static void becomeMirror(LinkOperation operation, LinkStatus promoted) {
    LocalBrokers local = operation.local;
    MetadataImage image = local.image();
    validateReversal(image, promoted);
    Map<String, Mirror> theirs = new HashMap<>();
    List<MetadataCommand.MirrorChange> changes = new ArrayList<>();
    for (LinkStatus.TopicStatus topic : promoted.topics()) {
      theirs.put(topic.name(), topic.mirror());
      Mirror own = image.topics().mirror(topic.name());
      if (own == null || !isReversed(own, topic)) {
        changes.add(
            new MetadataCommand.MirrorChange(
                topic.mirror().sourceTopicId(),
                Optional.ofNullable(own),
                Mirror.starting(
                        operation.link.name(),
                        topic.id(),
                        local.nowMs(),
                        topic.mirror().generation() + 1)
                    .in(State.TRUNCATING)));
      }
    }
    local.submit(new MetadataCommand.ChangeMirrors(changes, -1));
    List<LinkedTopic> fenced =
        LinkedTopic.in(operation.topics(), State.TRUNCATING).stream()
            .filter(topic -> theirs.containsKey(topic.name()))
            .toList();
    ReplicaReports before = new ReplicaReports(local, fenced, false);
    List<LinkedTopic> topics =
        local.change(
            fenced,
            topic ->
                topic.mirror().switchOffsets().isEmpty()
                    ? topic
                        .mirror()
                        .switchedAt(
                            truncationOffsets(
                                operation, topic, requireNonNull(theirs.get(topic.name())), before))
                    : topic.mirror());
    // A replica truncates before it reports the new leader epoch.
    ReplicaReports after = new ReplicaReports(local, topics, false);
    LinkOperation.partitions(topics).forEach(after::replicas);
    rewindGroups(local, operation.synchronizer().offsets, topics);
    unblock(local, topics);
    local.change(topics, topic -> topic.mirror().switchedAt(List.of()).in(State.MIRRORING));
  }

  private static List<Long> truncationOffsets(
      LinkOperation operation, LinkedTopic topic, Mirror theirs, ReplicaReports reports) {
    Map<String, String> settings = operation.local.settings(topic.name());
    LogConfig config = LogConfig.of(settings);
    boolean mayMissTombstones =
        operation.local.nowMs() - theirs.sinceMs() > config.deleteRetentionMs() / 2;
    List<Long> offsets = new ArrayList<>();
    for (TopicPartition partition : topic.partitions()) {
      long end =
          reports.replicas(partition).stream().mapToLong(Report::logEndOffset).max().orElseThrow();
      long offset = theirs.switchOffset(partition.partition());
      if (end > offset
          && Boolean.parseBoolean(settings.get(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG))) {
        throw new InvalidRequestException(
            "%s uses tiered storage, so it cannot be truncated: save its records from offset %d on, delete the topic to copy it again, and exclude it with --topics"
                .formatted(partition, offset));
      }
      if (end > offset) {
        operation.notes.add(
            "%s: offsets %d to %d are not in the other cluster; they are saved in a quarantined log, which 'bin/milena cluster' lists"
                .formatted(partition, offset, end - 1));
      }
      // The truncated records may have superseded earlier ones, which compaction has removed.
      boolean isCopiedAgain = config.compact() && (end > offset || mayMissTombstones);
      if (isCopiedAgain) {
        operation.notes.add(
            partition + " is compacted, so all of it is quarantined and copied again");
      }
      offsets.add(isCopiedAgain ? 0 : offset);
    }
    return offsets;
  }

  /** Removes the ACLs of the other cluster's promotion, which would outlast the next one here. */
  private static void unblock(LocalBrokers local, List<LinkedTopic> topics) {
    List<MetadataCommand.AclFilter> blocks =
        LinkAcls.blocks(local.image().security().acls(), LinkedTopic.names(topics)).stream()
            .map(acl ->
                new MetadataCommand.AclFilter(
                    acl.type(),
                    acl.name(),
                    acl.pattern(),
                    acl.principal(),
                    acl.host(),
                    acl.operation(),
                    acl.permission()))
            .toList();
    LocalBrokers.await(local.node().metadata().submit(new MetadataCommand.DeleteAcls(blocks)))
        .filters()
        .forEach(result -> result.error().maybeThrow());
  }

  /** A group that has read truncated records would skip those that replace them. */
  private static void rewindGroups(
      LocalBrokers local, OffsetCopier copier, List<LinkedTopic> topics) {
    Map<String, Mirror> mirrors =
        topics.stream().collect(Collectors.toMap(LinkedTopic::name, LinkedTopic::mirror));
    for (GroupPositions group : GroupPositions.read(local, mirrors::containsKey, true).values()) {
      Map<TopicPartition, OffsetAndMetadata> changes = new HashMap<>();
      group
          .offsets()
          .forEach((partition, position) -> {
            long end =
                requireNonNull(mirrors.get(partition.topic())).switchOffset(partition.partition());
            if (position.offset() > end) {
              changes.put(partition, new OffsetAndMetadata(end));
            }
          });
      if (group.mayCommit()) {
        throw new NotReadyException(
            "the group %s still has members in this cluster: stop them".formatted(group.id()));
      }
      if (!changes.isEmpty()) {
        GroupPositions.commit(local, group.id(), changes);
      }
      copier.markCopied(group.id(), group.offsets());
      copier.markCopied(group.id(), changes);
    }
  }
}
