package io.milena.link.control;

import io.milena.link.LinkAcls;
import io.milena.link.LinkedTopic;
import io.milena.link.NotReadyException;
import io.milena.link.client.ClusterAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.LogBound;
import io.milena.link.client.SourceClient;
import io.milena.link.client.SourceLayout;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.image.Mirror.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/** Makes mirrors writable without losing a record or an offset commit of the source. */
final class Promotion {

  private final LinkOperation operation;
  private final LocalBrokers local;
  private final boolean blocksWrites;

  /** The end offsets of the source at the first attempt. Earlier transactions must end first. */
  private final Map<TopicPartition, Long> initialEnds = new HashMap<>();

  /** The end offsets at which the topics were promoted. */
  private Map<TopicPartition, Long> finalEnds = Map.of();

  private long blockedAtMs;

  Promotion(LinkOperation operation, boolean blocksWrites) {
    this.operation = operation;
    this.local = operation.local;
    this.blocksWrites = blocksWrites;
  }

  void attempt() {
    if (initialEnds.isEmpty() && !pending().isEmpty()) {
      // A topic that was created a moment ago would otherwise be left behind.
      operation.synchronizer().copyTopics(operation.source(), operation.notes);
    }

    List<LinkedTopic> topics = pending();
    if (!topics.isEmpty()) {
      SourceLayout layout = operation.layout(topics);
      if (blockedAtMs == 0) {
        prepare(topics, layout);
        block(local.enter(pending(), State.PROMOTING));
      }
      try {
        complete(pending(), layout);
      } catch (TopicAuthorizationException denied) {
        throw new InvalidRequestException(
            "%s. The source may still block writes, and its ACL for that ends the effect of allow.everyone.if.no.acl.found: grant the link's user READ and repeat the command, or cancel it with 'link resume'"
                .formatted(denied.getMessage()),
            denied);
      }
    }
    if (!finalEnds.isEmpty()) {
      checkSourceUnchanged();
    }
  }

  private List<LinkedTopic> pending() {
    return operation.select(
        Set.of(State.MIRRORING, State.PROMOTING), State.PROMOTED, State.RETURNING);
  }

  /** Does everything that may fail or take long while the source still accepts writes. */
  private void prepare(List<LinkedTopic> topics, SourceLayout layout) {
    SourceClient source = operation.source();
    List<String> names = LinkedTopic.names(topics);
    if (initialEnds.isEmpty()) {
      SourceTopics described =
          new SourceTopics(local, operation.link, source, layout, names, operation.notes);
      if (blocksWrites && described.acls().isEmpty()) {
        throw cannotBlock("it has no authorizer, or the link lacks ALTER on it");
      }
      if (blocksWrites) {
        warnOfEarlierPromotion(LinkedTopic.in(topics, State.MIRRORING));
      }
      new ClusterAdmin(source).transactionWarning().ifPresent(operation.notes::add);
      // Unlike in the periodic copy, a failure of one of these topics is an error.
      names.forEach(described::copyTopic);
      initialEnds.putAll(
          LogBound.END.read(source, layout.byLeader(LinkOperation.partitions(topics))));
    }
    operation.requireNearlyComplete(topics);
    ReplicaReports reports = new ReplicaReports(local, topics, false);
    LogBound.START
        .read(source, layout.byLeader(LinkOperation.partitions(topics)))
        .forEach((partition, start) ->
            operation
                .lostRecords(
                    reports.leader(partition), layout.leader(partition).broker().id(), start)
                .ifPresent(loss -> {
                  throw new InvalidRequestException(loss);
                }));
    Map<TopicPartition, Long> stable =
        LogBound.LAST_STABLE.read(source, layout.byLeader(LinkOperation.partitions(topics)));
    stable.forEach((partition, offset) -> {
      if (offset < initialEnds.getOrDefault(partition, 0L)) {
        throw new NotReadyException(
            "a transaction is open in %s of the source from offset %d on"
                .formatted(partition, offset));
      }
    });
    operation
        .synchronizer()
        .offsets
        .copy(source, local, reports.highWatermarks(), true, new ArrayList<>());
  }

  private void warnOfEarlierPromotion(List<LinkedTopic> topics) {
    LinkAcls.blocks(
            new ClusterAdmin(operation.source()).acls().orElse(Set.of()), LinkedTopic.names(topics))
        .forEach(acl ->
            operation.notes.add(
                "an earlier promotion has blocked %s in the source, so another cluster may accept its writes too"
                    .formatted(acl.name())));
  }

  private void block(List<LinkedTopic> topics) {
    long startMs = local.nowMs();
    if (blocksWrites) {
      ClusterAdmin admin = new ClusterAdmin(operation.source());
      try {
        admin.createAcls(
            LinkAcls.missingBlocks(admin.acls().orElse(Set.of()), LinkedTopic.names(topics)));
      } catch (ClusterAuthorizationException denied) {
        local.enter(topics, State.MIRRORING);
        throw cannotBlock("the link lacks ALTER on it");
      }
    }
    blockedAtMs = startMs;
  }

  private static InvalidRequestException cannotBlock(String reason) {
    return new InvalidRequestException(
        "writes to the source cluster cannot be blocked, because %s: stop the producers, and confirm that with --producers-stopped"
            .formatted(reason));
  }

  private void complete(List<LinkedTopic> topics, SourceLayout layout) {
    SourceClient source = operation.source();
    for (LinkedTopic topic : topics) {
      if (topic.state() != State.PROMOTING
          || layout.topic(topic.name()).partitions().size() != topic.partitions().size()) {
        blockedAtMs = 0;
        initialEnds.clear();
        throw new NotReadyException(
            "the topic %s has changed during the promotion".formatted(topic.name()));
      }
    }
    Map<Integer, List<TopicPartition>> byLeader = layout.byLeader(LinkOperation.partitions(topics));
    for (int broker : source.ids()) {
      if (blocksWrites
          && !LinkAcls.missingBlocks(
                  new ClusterAdmin(source).acls(broker).orElse(Set.of()), LinkedTopic.names(topics))
              .isEmpty()) {
        throw new NotReadyException(
            "broker %d of the source does not block writes yet".formatted(broker));
      }
    }
    // A transaction without records leaves no trace in the log, but its marker would take an offset
    // that the return needs. ACLs do not block markers.
    new ClusterAdmin(source)
        .unfinishedTransaction(LinkedTopic.names(topics))
        .ifPresent(id -> {
          throw new NotReadyException(
              "a transaction is open in the source, with the transactional ID " + id);
        });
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
    operation.synchronizer().offsets.copy(source, local, ends, true, operation.notes);
    if (!ends.equals(LogBound.END.read(source, byLeader))) {
      throw new NotReadyException(
          "a producer still writes to the source; ACLs do not block super users");
    }
    operation.promote(topics, reports);
    finalEnds = ends;
    operation.notes.add("the switch took %d ms".formatted(local.nowMs() - blockedAtMs));
  }

  private void checkSourceUnchanged() {
    SourceLayout layout =
        operation
            .source()
            .layout(finalEnds.keySet().stream().map(TopicPartition::topic).distinct().toList());
    LogBound.END
        .read(operation.source(), layout.byLeader(finalEnds.keySet()))
        .forEach((partition, end) -> {
          if (!end.equals(finalEnds.get(partition))) {
            throw new InvalidRequestException(
                "the topics were promoted, but a producer has written to %s of the source since: stop it, and produce its records from offset %d on again"
                    .formatted(partition, finalEnds.get(partition)));
          }
        });
  }
}
