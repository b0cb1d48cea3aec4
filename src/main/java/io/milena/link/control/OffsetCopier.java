package io.milena.link.control;

import static java.util.Objects.requireNonNull;

import io.milena.link.AgeTracker;
import io.milena.link.AgeTracker.Gap;
import io.milena.link.Difference;
import io.milena.link.GroupCopy;
import io.milena.link.GroupPositions;
import io.milena.link.LinkedTopic;
import io.milena.link.Move;
import io.milena.link.OffsetBarrier;
import io.milena.link.client.Brokers;
import io.milena.link.client.ClusterAdmin;
import io.milena.link.client.ClusterAdmin.Transactions;
import io.milena.link.client.GroupAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.LogBound;
import io.milena.link.client.SourceClient;
import io.milena.link.client.SourceLayout;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.config.LinkedNames;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.LinkRecord;
import io.milena.metadata.image.LinksImage;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Copies committed offsets in either direction. Before it changes the destination, it stores the
 * checksums of the offsets in the metadata, so that any node can later distinguish a copy from the
 * commits of a client. A copy follows its original up, down and into deletion. Nothing else is
 * changed.
 *
 * <p>Copies run one at a time, so that a periodic one cannot overwrite the last one of a move.
 */
final class OffsetCopier {

  private static final int RECORDS_PER_COMMAND = 200;
  private static final String GROUP_ITEM = "group:";

  private record Change(GroupCopy pair, Map<TopicPartition, OffsetAndMetadata> target) {}

  private final LocalBrokers local;
  private final Link link;
  private final OffsetBarrier barrier = new OffsetBarrier();
  private volatile Set<String> stalledTopics = Set.of();

  OffsetCopier(LocalBrokers local, Link link) {
    this.local = local;
    this.link = link;
  }

  /** Returns the checksums that any of some images has, by group and topic. */
  static Map<String, Map<String, List<Long>>> written(
      List<LinkedTopic> topics, MetadataImage... images) {
    Map<String, Map<String, List<Long>>> written = new HashMap<>();
    for (MetadataImage image : images) {
      for (LinkedTopic topic : topics) {
        image
            .topics()
            .links()
            .copiedOffsets(topic.topic().id())
            .forEach((group, checksums) ->
                written
                    .computeIfAbsent(group, _ -> new HashMap<>())
                    .computeIfAbsent(topic.name(), _ -> new ArrayList<>())
                    .addAll(checksums));
      }
    }
    return written;
  }

  /**
   * Copies the offsets of the mirroring topics, as far as the {@link OffsetBarrier} allows.
   *
   * @return the groups whose latest offsets are not copied
   */
  synchronized List<Gap> copyFromSource(SourceClient source, Collection<String> notes) {
    long startMs = local.nowMs();
    List<LinkedTopic> linked = LinkedTopic.of(local.image(), link.name());
    SourceLayout before = source.layout(null);
    List<LinkedTopic> topics =
        LinkedTopic.in(linked, State.MIRRORING).stream().filter(before::has).toList();
    // A group also depends on the topics whose offsets are not copied.
    Set<String> inputs = new HashSet<>(LinkedTopic.names(topics));
    outputs(before).forEach(partition -> inputs.add(partition.topic()));
    Map<String, GroupPositions> originals =
        new GroupAdmin(source).read(inputs::contains, written(topics, local.image()).keySet());
    SourceLayout layout = source.layout(null);
    // This follows the groups and precedes the ends, so that no marker can escape both.
    Set<String> idle = barrier.idleTopics();
    Transactions transactions =
        idle.isEmpty() ? Transactions.UNKNOWN : new ClusterAdmin(source).transactions(layout);
    List<TopicPartition> outputs = outputs(layout);
    Map<TopicPartition, Long> ends = LogBound.END.readAvailable(source, layout, outputs);
    List<LinkedTopic> mirrors = linked.stream().filter(layout::has).toList();
    ReplicaReports reports = new ReplicaReports(local, mirrors, false);
    Set<String> transactional =
        transactional(mirrors.stream().filter(topic -> idle.contains(topic.name())).toList());
    Set<String> paused = Set.copyOf(LinkedTopic.names(LinkedTopic.in(linked, State.PAUSED)));
    Map<TopicPartition, Long> stable = reports.offsets(Report::lastStableOffset);
    Map<TopicPartition, Long> copied = reports.offsets(Report::highWatermark);
    Map<TopicPartition, OffsetBarrier.Progress> progress = new LinkedHashMap<>();
    for (TopicPartition each : outputs) {
      progress.put(
          each,
          new OffsetBarrier.Progress(
              ends.getOrDefault(each, OffsetBarrier.UNKNOWN_END),
              stable.getOrDefault(each, 0L),
              copied.getOrDefault(each, 0L),
              transactions.isComplete() && !transactions.committing().contains(each.topic()),
              transactional.contains(each.topic()) || transactions.topics().contains(each.topic()),
              paused.contains(each.topic())));
    }
    barrier
        .advance(startMs, originals, progress)
        .ifPresent(partition ->
            notes.add(
                "group offsets do not advance until the copy of %s has caught up and its transactions have ended, because it may contain the groups' output"
                    .formatted(partition)));
    stalledTopics = barrier.stalledTopics();
    return copyReleased(
        originals,
        topics.stream().filter(layout::has).toList(),
        reports.offsets(Report::logStartOffset),
        notes);
  }

  /** Returns {@link OffsetBarrier#stalledTopics}, without waiting for a copy that is running. */
  Set<String> stalledTopics() {
    return stalledTopics;
  }

  private List<Gap> copyReleased(
      Map<String, GroupPositions> originals,
      List<LinkedTopic> topics,
      Map<TopicPartition, Long> starts,
      Collection<String> notes) {
    List<Gap> gaps = new ArrayList<>();
    Set<String> names = Set.copyOf(LinkedTopic.names(topics));
    for (GroupPositions group : originals.values()) {
      group.offsets().keySet().stream()
          .map(TopicPartition::topic)
          .filter(topic -> !names.contains(topic))
          .findFirst()
          .ifPresent(topic -> gaps.add(heldBack(group.id(), AgeTracker.AS_BEFORE, topic)));
    }
    copyNoting(
        originals,
        local,
        topics,
        pair -> {
          // A group without a released offset begins at the start, because auto.offset.reset may
          // skip. A partition without a mirror waits, as in copyLast.
          var target =
              pair.limitedTo(each ->
                  starts.containsKey(each) || pair.copy().containsKey(each)
                      ? Math.max(barrier.limit(pair, each), starts.getOrDefault(each, -1L))
                      : -1);
          if (!target.equals(pair.original())) {
            gaps.add(
                heldBack(
                    pair.group(),
                    barrier.releasedMs(pair.group()),
                    barrier.holder(pair.group()).orElse(pair.topic())));
          }
          return target;
        },
        gaps,
        notes);
    return gaps;
  }

  private static Gap heldBack(String group, long timeMs, String topic) {
    return new Gap(
        group,
        timeMs,
        "the group %s waits for the copy of %s, which may contain its input or output"
            .formatted(group, topic),
        "Resume that topic, or resolve the problem that `bin/milena link status` shows. If it has"
            + " none, end its open transaction in the source, or grant the link's user DESCRIBE on"
            + " all transactional IDs.");
  }

  /** Returns those of some mirrors that have the records of a transactional producer. */
  private Set<String> transactional(List<LinkedTopic> topics) {
    if (topics.isEmpty()) {
      return Set.of();
    }
    ReplicaReports reports = new ReplicaReports(local, topics, true);
    return LinkOperation.partitions(topics).stream()
        .flatMap(partition -> reports.findLeader(partition).stream())
        .filter(report ->
            report.producers().stream()
                .anyMatch(
                    each -> each.coordinatorEpoch() >= 0 || each.openTransactionFirstOffset() >= 0))
        .map(Report::topic)
        .collect(Collectors.toSet());
  }

  /** Returns the partitions of the source that have a mirror, or are about to get one. */
  private List<TopicPartition> outputs(SourceLayout layout) {
    MetadataImage image = local.image();
    Predicate<String> selection = LinkedNames.selection(link);
    return layout.topics().stream()
        .filter(name -> {
          Mirror mirror = image.topics().mirror(name);
          return mirror == null
              ? image.topic(name) == null && selection.test(name)
              : mirror.link().equals(link.name())
                  && (mirror.state().followsSource() || mirror.state() == State.TRUNCATING);
        })
        .flatMap(name -> layout.partitions(name).stream())
        .toList();
  }

  /**
   * Copies the offsets of the returning topics, up to the records that the source has.
   *
   * @return the groups that cannot be copied
   */
  synchronized List<Gap> copyToSource(SourceClient source, Collection<String> notes) {
    List<LinkedTopic> returning =
        LinkedTopic.in(LinkedTopic.of(local.image(), link.name()), State.RETURNING);
    SourceLayout layout = source.layout(LinkedTopic.names(returning));
    List<LinkedTopic> topics = returning.stream().filter(layout::has).toList();
    Map<TopicPartition, Long> ends =
        LogBound.LAST_STABLE.readAvailable(source, layout, layout.partitions(topics));
    // Without its end, the offset of a partition would be deleted in the source.
    Map<Boolean, List<LinkedTopic>> byAvailable =
        topics.stream()
            .collect(
                Collectors.partitioningBy(
                    topic -> ends.keySet().containsAll(layout.partitions(topic.name()))));
    List<Gap> gaps = new ArrayList<>();
    for (LinkedTopic topic : requireNonNull(byAvailable.get(false))) {
      gaps.add(
          new Gap(
              "topic " + topic.name(),
              AgeTracker.AS_BEFORE,
              "a partition of %s is unavailable in the source".formatted(topic.name()),
              "Bring it online in the source."));
    }
    copyNoting(
        read(local, topics),
        source,
        requireNonNull(byAvailable.get(true)),
        pair -> pair.limitedTo(each -> ends.getOrDefault(each, -1L)),
        gaps,
        notes);
    return gaps;
  }

  /** Runs a periodic copy, and adds the groups that it cannot copy to the gaps and the notes. */
  private void copyNoting(
      Map<String, GroupPositions> originals,
      Brokers to,
      List<LinkedTopic> topics,
      Function<GroupCopy, Map<TopicPartition, OffsetAndMetadata>> targets,
      List<Gap> gaps,
      Collection<String> notes) {
    List<Gap> skipped = new ArrayList<>();
    for (Difference failure : copy(originals, to, topics, targets, skipped)) {
      skipped.add(
          skip(
              failure.item().substring(GROUP_ITEM.length()),
              failure.problem(),
              "Check that the group's coordinator is available, and that the link's user has READ"
                  + " and DELETE on the group."));
    }
    skipped.forEach(gap -> notes.add(gap.cause()));
    gaps.addAll(skipped);
  }

  private static Gap skip(String group, String cause, String remedy) {
    return new Gap(group, AgeTracker.AS_BEFORE, cause, remedy);
  }

  /** Copies the offsets of topics whose records are complete, and returns the failures. */
  synchronized List<Difference> copyLast(SourceClient source, Move move, List<LinkedTopic> topics) {
    Map<String, GroupPositions> originals = read(move.isToSource() ? local : source, topics);
    SourceLayout layout = source.layout(LinkedTopic.names(topics));
    // A commit with a partition that the destination lacks would succeed only in part, and the
    // result would look like the commit of a client. The comparison then finds that partition.
    Set<TopicPartition> existing =
        Set.copyOf(
            move.isToSource() ? layout.partitions(topics) : LinkOperation.partitions(topics));
    return copy(
        originals,
        move.isToSource() ? source : local,
        topics.stream().filter(layout::has).toList(),
        pair -> pair.limitedTo(each -> existing.contains(each) ? Long.MAX_VALUE : -1),
        new ArrayList<>());
  }

  private Map<String, GroupPositions> read(Brokers cluster, List<LinkedTopic> topics) {
    return new GroupAdmin(cluster)
        .read(
            Set.copyOf(LinkedTopic.names(topics))::contains,
            written(topics, local.image()).keySet());
  }

  /**
   * Makes the copies follow their originals, and returns the failures.
   *
   * @param topics topics that the source still had after the originals were read. The offsets of a
   *     deleted or hidden topic disappear too, but its copy must keep them.
   * @param skipped receives the groups that the link may not read or change
   */
  private List<Difference> copy(
      Map<String, GroupPositions> originals,
      Brokers to,
      List<LinkedTopic> topics,
      Function<GroupCopy, Map<TopicPartition, OffsetAndMetadata>> targets,
      List<Gap> skipped) {
    originals.values().stream()
        .filter(group -> group.status() == GroupPositions.Status.DENIED)
        .forEach(group ->
            skipped.add(
                skip(
                    group.id(),
                    "the link may not read the offsets of the group " + group.id(),
                    "Grant the link's user DESCRIBE on the group, and remove any ACL that denies"
                        + " it.")));
    Map<String, GroupPositions> copies = read(to, topics);
    MetadataImage image = local.image();
    Set<String> current =
        topics.stream()
            .filter(topic -> topic.mirror().equals(image.topics().mirror(topic.name())))
            .map(LinkedTopic::name)
            .collect(Collectors.toSet());
    List<Change> changes = new ArrayList<>();
    List<LinkRecord.OffsetsCopied> intents = new ArrayList<>();
    for (GroupCopy pair : GroupCopy.of(originals, copies, written(topics, image))) {
      if (!current.contains(pair.topic())) {
        continue;
      }
      Map<TopicPartition, OffsetAndMetadata> target = targets.apply(pair);
      if (!pair.follows()) {
        if (!pair.original().isEmpty()) {
          skipped.add(
              skip(
                  pair.group(),
                  "the offsets of the group %s for %s are not copied, because a client has committed others in the destination"
                      .formatted(pair.group(), pair.topic()),
                  "Delete the group in the cluster in which its consumers no longer run."));
        }
        // If the operator keeps them, they replace the original when the direction changes.
        intents.add(recordOf(image, pair, GroupCopy.checksums(List.of(pair.original()))));
      } else if (target.equals(pair.copy())) {
        intents.add(recordOf(image, pair, GroupCopy.checksums(List.of(target))));
      } else if (pair.isWritable()) {
        intents.add(recordOf(image, pair, pair.checksumsOnTheWayTo(target)));
        changes.add(new Change(pair, target));
      } else {
        skipped.add(
            skip(
                pair.group(),
                "the offsets of the group %s cannot be copied while it has members in the destination"
                    .formatted(pair.group()),
                "Stop those consumers, or give them another group ID."));
      }
    }
    store(local, intents);
    return write(new GroupAdmin(to), image, changes);
  }

  private List<Difference> write(GroupAdmin to, MetadataImage image, List<Change> changes) {
    List<Difference> failures = new ArrayList<>();
    List<LinkRecord.OffsetsCopied> done = new ArrayList<>();
    changes.stream()
        .collect(Collectors.groupingBy(change -> change.pair().group()))
        .forEach((group, ofGroup) -> {
          Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
          ofGroup.forEach(change -> offsets.putAll(change.target()));
          try {
            to.replace(
                group,
                ofGroup.stream().flatMap(change -> change.pair().copy().keySet().stream()).toList(),
                offsets);
            ofGroup.forEach(change ->
                done.add(
                    recordOf(image, change.pair(), GroupCopy.checksums(List.of(change.target())))));
          } catch (KafkaException failure) {
            failures.add(
                new Difference(
                    GROUP_ITEM + group,
                    String.valueOf(failure.getMessage()),
                    "check that the link's user has READ and DELETE on the group, or accept that"
                        + " its offsets are not copied",
                    failure instanceof RetriableException));
          }
        });
    store(local, done);
    return failures;
  }

  static LinkRecord.OffsetsCopied recordOf(
      MetadataImage image, GroupCopy pair, List<Long> checksums) {
    return new LinkRecord.OffsetsCopied(
        requireNonNull(image.topic(pair.topic())).id(), pair.group(), checksums);
  }

  /** Commits the records that change the metadata. */
  static void store(LocalBrokers local, List<LinkRecord.OffsetsCopied> records) {
    LinksImage links = local.image().topics().links();
    records.stream()
        .filter(each ->
            !each.checksums()
                .equals(links.copiedOffsets(each.topicId()).getOrDefault(each.group(), List.of())))
        .gather(Gatherers.windowFixed(RECORDS_PER_COMMAND))
        .forEach(some -> local.submit(new MetadataCommand.RecordCopiedOffsets(some)));
  }
}
