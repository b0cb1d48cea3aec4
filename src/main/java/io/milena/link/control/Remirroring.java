package io.milena.link.control;

import static java.util.Objects.requireNonNull;

import io.milena.link.Comparison;
import io.milena.link.GroupCopy;
import io.milena.link.GroupPositions;
import io.milena.link.LinkAcls;
import io.milena.link.LinkedTopic;
import io.milena.link.MirrorFetch;
import io.milena.link.Move;
import io.milena.link.NotReadyException;
import io.milena.link.api.LinkStatus;
import io.milena.link.client.GroupAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.LogBound;
import io.milena.link.client.SourceLayout;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.LinkRecord;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.TopicImage;
import io.milena.storage.batch.LogConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;

/**
 * Turns topics that this cluster has written into mirrors: a former source after a failover, or
 * returned topics for a second attempt. Each log is truncated to what it shares with the source.
 */
final class Remirroring {

  /**
   * A topic that becomes a mirror.
   *
   * @param present its state now, if it has one
   * @param next its next state, with the offsets at which the logs diverged and the time of that
   */
  private record Candidate(Optional<Mirror> present, LinkedTopic next) {}

  /**
   * The truncation of some topics.
   *
   * @param offsets the offsets by topic name, except for the topics that must be deleted instead
   * @param shortened the partitions that lose records
   */
  private record Plan(
      Map<String, List<Long>> offsets, Set<TopicPartition> shortened, List<String> notes) {}

  private final LinkOperation operation;
  private final LocalBrokers local;

  Remirroring(LinkOperation operation) {
    this.operation = operation;
    local = operation.local;
  }

  /** Mirrors the topics that have returned to the source again. */
  void resumeReturned() {
    List<Candidate> candidates = new ArrayList<>();
    Comparison comparison = new Comparison(Move.FAIL_BACK);
    SourceLayout layout = operation.source().layout(null);
    for (LinkedTopic topic : LinkedTopic.in(operation.topics(), State.RETURNED)) {
      if (comparison.partitions(
          topic.name(),
          new Comparison.Both<>(
              layout.has(topic) ? layout.partitions(topic.name()).size() : 0,
              topic.partitions().size()))) {
        candidates.add(new Candidate(Optional.of(topic.mirror()), topic));
      }
    }
    truncate(candidates, comparison);
    startMirroring();
  }

  /**
   * Mirrors the topics that another cluster has promoted, and waits until each copy has started.
   *
   * @param promoted the link of that cluster, with the selected topics
   */
  void failBack(LinkStatus promoted) {
    List<Candidate> candidates = candidates(promoted);
    Map<String, LinkedTopic> linked = new TreeMap<>();
    operation.topics().stream()
        .filter(topic -> !topic.state().acceptsWrites())
        .forEach(topic -> linked.put(topic.name(), topic));
    candidates.forEach(each -> linked.put(each.next().name(), each.next()));
    Inspection inspection = new Inspection(operation, Move.FAIL_BACK);
    List<String> names = LinkedTopic.names(inspection.compare(List.copyOf(linked.values()), false));
    candidates.removeIf(each -> !names.contains(each.next().name()));
    var _ = plan(candidates, inspection.comparison);
    if (!operation.link.equals(
        local.image().topics().links().byName().get(operation.link.name()))) {
      local.submit(new MetadataCommand.PutLink(operation.link));
    }
    // Once writes are rejected, the plan is made again from logs that no longer change.
    truncate(enterTruncating(candidates, Map.of()), new Comparison(Move.FAIL_BACK));
    startMirroring();
    operation.synchronizer().copyTopics(operation.source(), operation.notes);
    List<LinkedTopic> mirrors = operation.topics(names);
    ReplicaReports reports = new ReplicaReports(local, mirrors, false);
    for (TopicPartition partition : LinkOperation.partitions(mirrors)) {
      if (reports.leader(partition).lagOffsets() < 0) {
        throw LinkOperation.lagging(reports.leader(partition));
      }
    }
    operation.synchronizer().offsets.copyFromSource(operation.source(), operation.notes);
  }

  /** Rejects a reversal that would truncate the wrong records. */
  private List<Candidate> candidates(LinkStatus promoted) {
    MetadataImage image = local.image();
    if (promoted.topics().isEmpty()
        || !promoted.sourceClusterId().equals(image.clusterId().orElseThrow().toString())) {
      throw new InvalidRequestException(
          "the link in the other cluster has copied no such topics from this cluster");
    }
    List<Candidate> candidates = new ArrayList<>();
    for (LinkStatus.TopicStatus theirs : promoted.topics()) {
      TopicImage topic = image.topic(theirs.name());
      Mirror own = image.topics().mirror(theirs.name());
      require(
          theirs.mirror().state() == State.PROMOTED,
          theirs,
          "is not promoted in the other cluster");
      if (topic == null
          || topic.internal()
          || !topic.id().equals(theirs.mirror().sourceTopicId())) {
        continue; // The link copies a missing topic, and the comparison reports an unrelated one.
      }
      Mirror next =
          Mirror.starting(
                  operation.link.name(),
                  theirs.id(),
                  theirs.mirror().sinceMs(),
                  theirs.mirror().generation() + 1)
              .switchedAt(theirs.mirror().switchOffsets());
      if (own != null
          && own.sourceTopicId().equals(theirs.id())
          && own.generation() >= next.generation()) {
        require(
            !own.state().acceptsWrites(),
            theirs,
            "was promoted here more recently than in the other cluster");
        if (own.state() == State.STOPPED && MirrorFetch.hasMissedRecords(own.reason())) {
          next = own;
        } else if (own.state() != State.TRUNCATING || !own.switchOffsets().isEmpty()) {
          continue;
        }
      } else if (own != null) {
        require(own.state() == State.PROMOTED, theirs, "is " + own.state().label() + " here");
      }
      candidates.add(
          new Candidate(
              Optional.ofNullable(own), new LinkedTopic(topic, next.in(State.TRUNCATING))));
    }
    return candidates;
  }

  private static void require(boolean condition, LinkStatus.TopicStatus topic, String fault) {
    if (!condition) {
      throw new InvalidRequestException(
          "the topic %s %s, so it cannot become a mirror: exclude it with --topics"
              .formatted(topic.name(), fault));
    }
  }

  /** Without offsets, this only rejects the writes to a topic that still accepts them. */
  private List<Candidate> enterTruncating(
      List<Candidate> candidates, Map<String, List<Long>> offsets) {
    List<MetadataCommand.MirrorChange> changes = new ArrayList<>();
    List<Candidate> changed = new ArrayList<>();
    for (Candidate each : candidates) {
      LinkedTopic topic = each.next();
      Mirror mirror = each.present().orElse(null);
      if (mirror == null || mirror.state().acceptsWrites() || offsets.containsKey(topic.name())) {
        mirror =
            Mirror.starting(
                    operation.link.name(),
                    topic.mirror().sourceTopicId(),
                    local.nowMs(),
                    topic.mirror().generation())
                .switchedAt(offsets.getOrDefault(topic.name(), List.of()))
                .in(State.TRUNCATING);
        changes.add(new MetadataCommand.MirrorChange(topic.topic().id(), each.present(), mirror));
      }
      changed.add(new Candidate(Optional.of(mirror), topic));
    }
    try {
      local.submit(new MetadataCommand.ChangeMirrors(changes, -1));
    } catch (InvalidRequestException concurrent) {
      throw new NotReadyException("the state of a topic is changing", concurrent);
    }
    return changed;
  }

  private void truncate(List<Candidate> candidates, Comparison comparison) {
    Plan plan = plan(candidates, comparison);
    if (candidates.isEmpty()) {
      return;
    }
    Map<Boolean, List<LinkedTopic>> byKept =
        candidates.stream()
            .map(Candidate::next)
            .collect(Collectors.partitioningBy(topic -> plan.offsets().containsKey(topic.name())));
    rewindGroups(byKept.getOrDefault(true, List.of()), plan);
    var _ = enterTruncating(candidates, plan.offsets());
    operation.notes.addAll(plan.notes());
    for (LinkedTopic topic : byKept.getOrDefault(false, List.of())) {
      unblock(List.of(topic));
      var reference =
          new MetadataCommand.TopicReference(Optional.empty(), Optional.of(topic.topic().id()));
      local
          .await(
              local.node().metadata().submit(new MetadataCommand.DeleteTopics(List.of(reference))))
          .topics()
          .forEach(result -> result.error().maybeThrow());
    }
  }

  /** Plans the truncation, and requires that the operator has accepted its consequences. */
  private Plan plan(List<Candidate> candidates, Comparison comparison) {
    List<LinkedTopic> topics = candidates.stream().map(Candidate::next).toList();
    Plan plan = new Plan(new HashMap<>(), new HashSet<>(), new ArrayList<>());
    SourceLayout layout = operation.source().layout(LinkedTopic.names(topics));
    Map<TopicPartition, Long> starts =
        LogBound.START.read(operation.source(), layout.byLeader(LinkOperation.partitions(topics)));
    ReplicaReports reports = new ReplicaReports(local, topics, false);
    for (LinkedTopic topic : topics) {
      List<Long> offsets = new ArrayList<>();
      for (TopicPartition partition : topic.partitions()) {
        long end =
            reports.replicas(partition).stream()
                .mapToLong(Report::logEndOffset)
                .max()
                .orElseThrow();
        long shared = Math.min(end, topic.mirror().switchOffset(partition.partition()));
        boolean isWrittenBack =
            topic.state() == State.RETURNED && topic.mirror().reason().isEmpty();
        if (end > shared && !isWrittenBack) {
          if (shared >= starts.getOrDefault(partition, 0L)) {
            shared = firstAbortedOffset(layout, partition, shared);
          }
          comparison.add(
              "records:" + topic.name(),
              "%s: offsets %d to %d are missing or aborted in the other cluster"
                  .formatted(partition, shared, end - 1),
              "accept to move them to a quarantined log, which 'bin/milena cluster' lists");
        }
        Optional<String> reason =
            whyCopiedAgain(
                topic,
                reports.leader(partition),
                shared,
                layout,
                starts.getOrDefault(partition, 0L));
        reason.ifPresent(text ->
            plan.notes()
                .add(
                    "%s %s, so all of it is quarantined and copied again"
                        .formatted(partition, text)));
        offsets.add(reason.isPresent() ? 0 : shared);
        if (offsets.getLast() < end) {
          plan.shortened().add(partition);
        }
      }
      if (Boolean.parseBoolean(
              local.settings(topic.name()).get(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG))
          && topic.partitions().stream().anyMatch(plan.shortened()::contains)) {
        comparison.add(
            "tiered:" + topic.name(),
            "the topic %s uses tiered storage, so it can be neither truncated nor quarantined"
                .formatted(topic.name()),
            "save the records that only this cluster has, accept to delete the topic here and copy"
                + " it again, and then enable its tiered storage again");
      } else {
        plan.offsets().put(topic.name(), offsets);
      }
    }
    operation.requireAccepted(comparison.differences());
    requireNoMembers(topics);
    return plan;
  }

  /**
   * Returns where the transactions that a failover has aborted begin, or else its offset. They may
   * have been committed here, so their records must be quarantined too.
   */
  private long firstAbortedOffset(
      SourceLayout layout, TopicPartition partition, long switchOffset) {
    var aborted =
        operation
            .source()
            .fetch(
                layout.leader(partition).broker().id(),
                partition,
                switchOffset,
                1,
                IsolationLevel.READ_COMMITTED)
            .abortedTransactions();
    return aborted == null
        ? switchOffset
        : aborted.stream()
            .mapToLong(AbortedTransaction::firstOffset)
            .reduce(switchOffset, Math::min);
  }

  private Optional<String> whyCopiedAgain(
      LinkedTopic topic, Report own, long shared, SourceLayout layout, long sourceStart) {
    LogConfig config = LogConfig.of(local.settings(topic.name()));
    if (shared == 0) {
      return Optional.empty();
    }
    if (sourceStart > shared) {
      return Optional.of(
          "has only offsets in common with the other cluster that were deleted there");
    }
    // The truncated records may have superseded earlier ones, which compaction has removed.
    if (config.compact()
        && (own.logEndOffset() > shared
            || local.nowMs() - topic.mirror().sinceMs() > config.deleteRetentionMs() / 2)) {
      return Optional.of("is compacted");
    }
    return sourceStart < own.logStartOffset()
            && (own.logStartOffset() > shared
                || operation.startsDiffer(own, layout.leader(own.id()).broker().id(), sourceStart))
        ? Optional.of("lacks the first records of the other cluster")
        : Optional.empty();
  }

  private void requireNoMembers(List<LinkedTopic> topics) {
    for (GroupPositions group :
        new GroupAdmin(local)
            .inspect(Set.copyOf(LinkedTopic.names(topics))::contains, Set.of(), true)
            .values()) {
      if (group.mayCommit()
          || (group.status() == GroupPositions.Status.UNSUBSCRIBED && !group.offsets().isEmpty())) {
        throw new NotReadyException(
            "the group %s still has members in this cluster: stop them, or delete its offsets of %s if it no longer reads them"
                .formatted(group.id(), group.describePartitions()));
      }
    }
  }

  /**
   * Makes the offsets here copies of the source's. If any record is truncated, it may be the output
   * of any group, so the copies start at 0 and advance with the mirrors. A group that only this
   * cluster has keeps its offsets, unless it would skip the records that replace truncated ones.
   */
  private void rewindGroups(List<LinkedTopic> topics, Plan plan) {
    MetadataImage image = local.image();
    Map<String, Mirror> mirrors =
        topics.stream().collect(Collectors.toMap(LinkedTopic::name, LinkedTopic::mirror));
    GroupAdmin groups = new GroupAdmin(local);
    Map<String, GroupPositions> own = groups.read(mirrors::containsKey, Set.of());
    List<LinkRecord.OffsetsCopied> copies = new ArrayList<>();
    for (GroupCopy pair :
        GroupCopy.of(
            new GroupAdmin(operation.source()).read(mirrors::containsKey, Set.of()),
            own,
            OffsetCopier.written(topics, image))) {
      boolean isCopy = !pair.original().isEmpty() || pair.follows();
      Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>(pair.copy());
      next.replaceAll((partition, position) -> {
        long limit =
            isCopy && !plan.shortened().isEmpty()
                ? 0
                : requireNonNull(mirrors.get(pair.topic())).switchOffset(partition.partition());
        return position.offset() > limit ? new OffsetAndMetadata(limit) : position;
      });
      if (!next.equals(pair.copy())) {
        groups.replace(pair.group(), List.of(), next);
      }
      copies.add(
          OffsetCopier.recordOf(
              image, pair, isCopy ? GroupCopy.checksums(List.of(next)) : List.of()));
    }
    OffsetCopier.store(local, copies);
  }

  private void startMirroring() {
    List<LinkedTopic> topics =
        LinkedTopic.in(operation.topics(), State.TRUNCATING).stream()
            .filter(topic -> !topic.mirror().switchOffsets().isEmpty())
            .toList();
    if (!topics.isEmpty()) {
      // A replica truncates before it reports the new leader epoch.
      LinkOperation.partitions(topics).forEach(new ReplicaReports(local, topics, false)::replicas);
      unblock(topics);
      local.change(topics, topic -> topic.mirror().switchedAt(List.of()).in(State.MIRRORING));
    }
  }

  /** Removes the ACLs of the other cluster's promotion, which would outlast the next one here. */
  private void unblock(List<LinkedTopic> topics) {
    List<MetadataCommand.AclFilter> blocks =
        LinkAcls.blocks(local.image().security().acls(), LinkedTopic.names(topics)).stream()
            .map(MetadataCommand.AclFilter::matching)
            .toList();
    local
        .await(local.node().metadata().submit(new MetadataCommand.DeleteAcls(blocks)))
        .filters()
        .forEach(result -> result.error().maybeThrow());
  }
}
