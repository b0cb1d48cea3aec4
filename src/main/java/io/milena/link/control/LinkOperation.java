package io.milena.link.control;

import io.milena.link.CommittedRecords;
import io.milena.link.Difference;
import io.milena.link.LinkSettings;
import io.milena.link.LinkedTopic;
import io.milena.link.Move;
import io.milena.link.NotReadyException;
import io.milena.link.ReturnPlan;
import io.milena.link.api.LinkRequest;
import io.milena.link.client.Brokers;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.LogBound;
import io.milena.link.client.SourceClient;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.config.LinkedNames;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.producer.ActiveProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.record.internal.RecordBatch;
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

  /**
   * An incomplete operation returns after this time, so that the operator sees what it waits for.
   */
  private static final long ATTEMPTS_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int DIFFERENCES_MAX = 1_000;

  final LocalBrokers local;
  final Link link;
  final Set<String> notes;
  private final Predicate<String> selection;
  private final Predicate<String> scope;
  private final List<String> accepted;
  private final Function<Link, LinkSynchronizer> synchronizers;
  private @Nullable SourceClient source;

  LinkOperation(
      LocalBrokers local,
      Link link,
      LinkRequest request,
      Function<Link, LinkSynchronizer> synchronizers,
      Set<String> notes) {
    this.local = local;
    this.link = link;
    this.selection = LinkSettings.matcher(request.topics());
    this.scope =
        request.topics().equals(LinkRequest.ALL_TOPICS) ? LinkedNames.selection(link) : selection;
    this.accepted = request.accepted();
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
      source = new SourceClient(local.secrets().opened(link));
    }
    return source;
  }

  /** Returns the topics that the request selects, in their current states. */
  List<LinkedTopic> topics() {
    return LinkedTopic.of(local.image(), link.name()).stream()
        .filter(topic -> selection.test(topic.name()))
        .toList();
  }

  /** Returns those of the selected topics that have some names. */
  List<LinkedTopic> topics(List<String> names) {
    Set<String> wanted = new HashSet<>(names);
    return topics().stream().filter(topic -> wanted.contains(topic.name())).toList();
  }

  /**
   * Returns whether the operator expects the request to move a topic, even if the link lacks it.
   */
  boolean covers(String topic) {
    return scope.test(topic) && !LinkedNames.isBrokerTopic(topic);
  }

  void requireTopics() {
    if (topics().isEmpty()) {
      throw new ResourceNotFoundException("the link has no topic that matches --topics");
    }
  }

  /**
   * Returns the selected topics that an operation still has to change.
   *
   * @param pending the states that it starts or continues from
   * @param done the states that need no change. Any other state fails the request.
   */
  List<LinkedTopic> select(Set<State> pending, State... done) {
    requireTopics();
    List<LinkedTopic> topics = topics();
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
   * Waits for temporary differences, and fails for others, unless the operator has accepted them.
   */
  void requireAccepted(List<Difference> differences) {
    List<Difference> open =
        differences.stream()
            .filter(each -> !each.isAcceptedBy(accepted))
            .limit(DIFFERENCES_MAX)
            .toList();
    if (!open.stream().allMatch(Difference::isTemporary)) {
      throw new DifferencesException(open);
    }
    if (!open.isEmpty()) {
      Difference first = open.getFirst();
      throw new NotReadyException(
          "%s: %s (--accept '%s')".formatted(first.problem(), first.remedy(), first.item()));
    }
    differences.stream()
        .limit(DIFFERENCES_MAX)
        .forEach(each -> notes.add("accepted %s: %s".formatted(each.item(), each.problem())));
  }

  /** Compares both clusters after the last copy, and returns whether the same partitions move. */
  boolean compareAgain(Move move, List<LinkedTopic> topics) {
    Inspection inspection = new Inspection(this, move);
    List<LinkedTopic> moving = inspection.compare(topics(), true);
    if (!partitions(moving).equals(partitions(topics))) {
      return false;
    }
    requireAccepted(inspection.comparison.differences());
    return true;
  }

  /** Repeats an attempt for a few seconds while it fails with a retriable exception. */
  void retry(Runnable attempt) {
    long startNanos = local.node().clock().monotonicNanos();
    while (true) {
      try {
        attempt.run();
        return;
      } catch (RetriableException incomplete) {
        long elapsedNanos = local.node().clock().monotonicNanos() - startNanos;
        if (elapsedNanos > ATTEMPTS_NANOS) {
          throw incomplete;
        }
        local.node().clock().sleep(Duration.ofNanos(Math.max(PAUSE_NANOS_MIN, elapsedNanos / 10)));
      }
    }
  }

  /** Like {@link #retry}, but accepts writes again if the attempt fails permanently. */
  void retryOrUndo(Runnable attempt, Runnable undo) {
    try {
      retry(attempt);
    } catch (RetriableException incomplete) {
      throw incomplete;
    } catch (RuntimeException failure) {
      try {
        undo.run();
      } catch (KafkaException stuck) {
        throw new InvalidRequestException(
            "%s. Writes may still be blocked (%s): run 'link resume'"
                .formatted(failure.getMessage(), stuck.getMessage()),
            stuck);
      }
      throw failure;
    }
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
   * Returns whether one cluster has records that the other has deleted, although its retention
   * would keep them.
   */
  boolean startsDiffer(Report leader, int broker, long sourceStartOffset) {
    if (leader.logStartOffset() == sourceStartOffset) {
      return false;
    }
    boolean isInSource = sourceStartOffset < leader.logStartOffset();
    long lastOffset =
        (isInSource
                ? Math.min(
                    leader.logStartOffset(), LogBound.END.read(source(), broker, leader.id()))
                : Math.min(sourceStartOffset, leader.highWatermark()))
            - 1;
    if (lastOffset < Math.min(sourceStartOffset, leader.logStartOffset())) {
      return false;
    }
    RecordBatch batch;
    try {
      Brokers cluster = isInSource ? source() : local;
      batch =
          CommittedRecords.recordsOf(
                  cluster.fetch(
                      isInSource ? broker : leader.nodeId(),
                      leader.id(),
                      lastOffset,
                      1,
                      IsolationLevel.READ_UNCOMMITTED))
              .firstBatch();
    } catch (OffsetOutOfRangeException deletedMeanwhile) {
      return false;
    }
    LogConfig config = LogConfig.of(local.settings(leader.id().topic()));
    // The clusters have different segments, so either can apply the same retention first.
    return batch != null
        && batch.baseOffset() <= lastOffset
        && config.retentionBytes() < 0
        && (config.retentionMs() < 0
            || local.nowMs() - batch.maxTimestamp() <= config.retentionMs());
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
