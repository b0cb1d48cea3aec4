package io.milena.link.control;

import io.milena.link.LinkedTopic;
import io.milena.link.client.ClusterAdmin;
import io.milena.link.client.LocalBrokers;
import io.milena.link.client.LogBound;
import io.milena.link.client.SourceClient;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.image.Mirror.State;
import io.milena.storage.batch.LogConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.record.TimestampType;

/** Starts and finishes writing the records of promoted topics back to the source. */
final class ReturnToSource {

  private ReturnToSource() {}

  /** Starts the return, and waits until every leader has found its position in the source. */
  static void start(LinkOperation operation) {
    List<LinkedTopic> topics = operation.select(Set.of(State.PROMOTED), State.RETURNING);
    for (LinkedTopic topic : topics) {
      if (!topic.mirror().reason().isEmpty()) {
        throw new InvalidRequestException(
            "the topic %s cannot return: %s".formatted(topic.name(), topic.mirror().reason()));
      }
      if (LogConfig.of(operation.local.settings(topic.name())).timestampType()
          == TimestampType.LOG_APPEND_TIME) {
        operation.notes.add(
            topic.name() + " uses LogAppendTime, so the source assigns new timestamps");
      }
    }
    if (!topics.isEmpty()) {
      var _ = operation.layout(topics).byLeader(LinkOperation.partitions(topics));
      // An ACL that denies writes to all users applies to the link too.
      new ClusterAdmin(operation.source()).unblock(LinkedTopic.names(topics));
      operation.local.enter(topics, State.RETURNING);
    }
    ReplicaReports reports = new ReplicaReports(operation.local, operation.topics(), false);
    for (TopicPartition partition : LinkOperation.partitions(operation.topics())) {
      if (reports.leader(partition).lagOffsets() < 0) {
        throw LinkOperation.lagging(reports.leader(partition));
      }
    }
  }

  /** Rejects further writes, and waits until the source has all records and group offsets. */
  static void finish(LinkOperation operation) {
    LocalBrokers local = operation.local;
    List<LinkedTopic> topics =
        operation.select(Set.of(State.RETURNING, State.FINISHING), State.RETURNED);
    if (topics.isEmpty()) {
      return;
    }
    SourceClient source = operation.source();
    Map<TopicPartition, Long> ends =
        LogBound.LAST_STABLE.read(
            source, operation.layout(topics).byLeader(LinkOperation.partitions(topics)));
    OffsetCopier offsets = operation.synchronizer().offsets;
    operation.requireNearlyComplete(topics);
    if (!LinkedTopic.in(topics, State.RETURNING).isEmpty()) {
      offsets.copy(local, source, ends, true, new ArrayList<>());
      topics = local.enter(topics, State.FINISHING);
    }
    ReplicaReports reports = new ReplicaReports(local, topics, false);
    ends.forEach((partition, end) -> {
      Report leader = reports.leader(partition);
      LinkOperation.requireStable(leader);
      if (end > leader.logEndOffset()) {
        throw new InvalidRequestException(
            "another producer has written to %s of the source; 'bin/milena link resume' accepts writes here again"
                .formatted(partition));
      }
      if (end < leader.logEndOffset() || leader.copiedOffset() != end) {
        throw LinkOperation.lagging(leader);
      }
    });
    offsets.copy(local, source, ends, true, operation.notes);
    local.enter(topics, State.RETURNED);
  }
}
