package io.milena.link.control;

import io.milena.link.Comparison;
import io.milena.link.LinkAcls;
import io.milena.link.LinkedTopic;
import io.milena.link.Move;
import io.milena.link.NotReadyException;
import io.milena.link.client.ClusterAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.LogBound;
import io.milena.link.client.SourceClient;
import io.milena.link.client.SourceLayout;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.image.Mirror.State;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Makes mirrors writable without losing a record or an offset commit of the source. */
final class Promotion {

  private final LinkOperation operation;
  private final LocalBrokers local;
  private final SourceClient source;
  private final SourceBlock block;
  private final boolean blocksWrites;

  /** The result of the first comparison, or null if that must be made or repeated. */
  private @Nullable Plan plan;

  private long blockedAtMs;
  private boolean isPromoted;

  /**
   * The topics to promote.
   *
   * @param closed those of them whose writes are blocked in the source
   * @param initialEnds the end offsets of the source. Earlier transactions must end before the
   *     block.
   */
  private record Plan(
      List<String> topics, List<String> closed, Map<TopicPartition, Long> initialEnds) {}

  Promotion(LinkOperation operation, boolean blocksWrites) {
    this.operation = operation;
    this.local = operation.local;
    this.source = operation.source();
    this.block = new SourceBlock(operation);
    this.blocksWrites = blocksWrites;
  }

  void run() {
    operation.retryOrUndo(this::attempt, () -> cancel(operation.topics()));
  }

  /** A topic can also stop while it is promoting. */
  private void cancel(List<LinkedTopic> topics) {
    // The state changes first, so that a promotion cannot complete after the source is unblocked.
    local.enter(LinkedTopic.in(topics, State.PROMOTING), State.MIRRORING);
    block.open(LinkedTopic.names(LinkedTopic.in(topics, State.PROMOTING, State.STOPPED)));
  }

  private void attempt() {
    Plan current = plan == null ? compare() : plan;
    plan = current;
    if (!isPromoted && !current.topics().isEmpty()) {
      List<LinkedTopic> topics = operation.topics(current.topics());
      SourceLayout layout = source.layout(current.topics());
      if (topics.size() < current.topics().size()
          || !topics.stream()
              .allMatch(topic ->
                  layout.has(topic)
                      && (blockedAtMs == 0
                          ? topic.state().fetches()
                          : topic.state() == State.PROMOTING))) {
        throw startOver("a topic has changed during the promotion");
      }
      if (blockedAtMs == 0) {
        requireReady(topics, layout, current);
        topics = local.enter(topics, State.PROMOTING);
        long startMs = local.nowMs();
        block.close(current.closed());
        blockedAtMs = startMs;
      }
      block.requireClosed(current.closed());
      complete(topics, layout);
    }
    SourceWatch.check(local, source, operation.topics(current.topics()), Long.MAX_VALUE);
    block.warnIfIneffective(current.closed());
    Comparison afterwards = new Comparison(Move.PROMOTE);
    operation
        .topics(current.topics())
        .forEach(topic -> afterwards.state(topic.name(), topic.mirror()));
    operation.requireAccepted(afterwards.differences());
  }

  private NotReadyException startOver(String reason) {
    plan = null;
    blockedAtMs = 0;
    return new NotReadyException(reason);
  }

  private Plan compare() {
    if (LinkedTopic.of(local.image(), operation.link.name()).stream()
        .anyMatch(topic -> topic.state().fetches())) {
      // This is the periodic copy. Without it, each change of the last seconds would be a
      // difference.
      operation.synchronizer().copyTopics(source, operation.notes);
    }
    SourceWatch.check(local, source, operation.topics(), Long.MAX_VALUE);
    Inspection inspection = new Inspection(operation, Move.PROMOTE);
    List<LinkedTopic> linked = operation.topics();
    List<LinkedTopic> topics = inspection.compare(linked, false);
    List<String> names = LinkedTopic.names(topics);
    List<String> closed =
        blocksWrites && !names.isEmpty()
            ? block.planClosing(names, inspection.comparison)
            : List.of();
    operation.requireAccepted(inspection.comparison.differences());
    operation.requireTopics();
    cancel(linked.stream().filter(topic -> !names.contains(topic.name())).toList());
    ClusterAdmin admin = new ClusterAdmin(source);
    admin.transactionWarning().ifPresent(operation.notes::add);
    LinkAcls.blocks(admin.visibleAcls(), LinkedTopic.names(LinkedTopic.in(topics, State.MIRRORING)))
        .forEach(acl ->
            operation.notes.add(
                "an earlier promotion has blocked %s in the source, so another cluster may accept its writes too"
                    .formatted(acl.name())));
    return new Plan(
        names,
        closed,
        LogBound.END.read(source, source.layout(names).byLeader(LinkOperation.partitions(topics))));
  }

  /** Waits for everything that may take long while the source still accepts writes. */
  private void requireReady(List<LinkedTopic> topics, SourceLayout layout, Plan current) {
    operation.requireNearlyComplete(topics);
    LogBound.LAST_STABLE
        .read(source, layout.byLeader(LinkOperation.partitions(topics)))
        .forEach((partition, offset) -> {
          if (offset < current.initialEnds().getOrDefault(partition, 0L)) {
            throw new NotReadyException(
                "a transaction is open in %s of the source from offset %d on"
                    .formatted(partition, offset));
          }
        });
  }

  private void complete(List<LinkedTopic> topics, SourceLayout layout) {
    // A transaction without records leaves no trace in the log, but its marker would take an offset
    // that the return needs. ACLs do not block markers.
    new ClusterAdmin(source)
        .unfinishedTransaction(LinkedTopic.names(topics))
        .ifPresent(id -> {
          throw new NotReadyException(
              "a transaction is open in the source, with the transactional ID " + id);
        });
    Map<Integer, List<TopicPartition>> byLeader = layout.byLeader(LinkOperation.partitions(topics));
    Map<TopicPartition, Long> starts = LogBound.START.read(source, byLeader);
    Map<TopicPartition, Long> ends = LogBound.END.read(source, byLeader);
    ReplicaReports reports = new ReplicaReports(local, topics, true);
    ends.forEach((partition, end) -> {
      Report leader = reports.leader(partition);
      if (leader.logEndOffset() != end
          || !leader.problem().isEmpty()
          || leader.logStartOffset() < starts.getOrDefault(partition, 0L)
          || leader.leaderEpoch() < layout.leader(partition).epoch()) {
        throw LinkOperation.lagging(leader);
      }
      LinkOperation.requireStable(leader);
    });
    operation.requireAccepted(
        operation.synchronizer().offsets.copyLast(source, Move.PROMOTE, topics));
    try {
      if (!operation.compareAgain(Move.PROMOTE, topics)) {
        throw startOver("a topic has changed during the promotion");
      }
    } catch (DifferencesException recent) {
      throw startOver(recent.differences.getFirst().problem()); // The next copy may resolve it.
    }
    if (!starts.equals(LogBound.START.read(source, byLeader))
        || !ends.equals(LogBound.END.read(source, byLeader))) {
      throw new NotReadyException(
          "a client still changes the records in the source; ACLs do not block super users");
    }
    operation.promote(topics, reports);
    isPromoted = true;
    operation.notes.add("the switch took %d ms".formatted(local.nowMs() - blockedAtMs));
  }
}
