package io.milena.link.control;

import io.milena.link.LinkedTopic;
import io.milena.link.NotReadyException;
import io.milena.link.api.LinkStatus;
import io.milena.link.client.LocalBrokers;
import io.milena.link.control.LinkReplicasApi.Report;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.ReplicaRole;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * The reports of all nodes that respond. A report counts only if it has the leader epoch of this
 * node's metadata, which proves that the replica has applied the mirror state of that epoch.
 */
public final class ReplicaReports {

  static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final MetadataImage image;
  private final Map<TopicPartition, List<Report>> reports = new HashMap<>();
  private long oldestMetadataIndex = Long.MAX_VALUE;

  /** Requests the reports; see {@link LinkReplicasApi.Request}. */
  ReplicaReports(LocalBrokers local, List<LinkedTopic> topics, boolean withProducers) {
    image = local.image();
    var request = new LinkReplicasApi.Request(LinkedTopic.names(topics), withProducers);
    var none = new LinkReplicasApi.Response(Long.MAX_VALUE, List.of(), Map.of());
    for (var call :
        local.ids().stream()
            .map(id -> local.node().peers().call(id, LinkReplicasApi.RPC, request, TIMEOUT))
            .toList()) {
      LinkReplicasApi.Response response = local.await(call.exceptionally(_ -> none));
      oldestMetadataIndex = Math.min(oldestMetadataIndex, response.metadataIndex());
      response
          .replicas()
          .forEach(
              report -> reports.computeIfAbsent(report.id(), _ -> new ArrayList<>()).add(report));
    }
  }

  /** Returns whether every node that responded has applied the metadata up to an index. */
  boolean haveApplied(long index) {
    return oldestMetadataIndex >= index;
  }

  /** Returns the leader's report for each partition, or throws a {@link NotReadyException}. */
  List<Report> leaders(LinkedTopic topic) {
    return topic.partitions().stream().map(this::leader).toList();
  }

  /** Returns the leader's report, or throws a {@link NotReadyException}. */
  Report leader(TopicPartition partition) {
    return findLeader(partition)
        .orElseThrow(() -> new NotReadyException(partition + " has no leader in this cluster"));
  }

  /** Returns an offset of each partition whose leader has responded. */
  Map<TopicPartition, Long> offsets(Function<Report, Long> offset) {
    return reports.keySet().stream()
        .flatMap(partition -> findLeader(partition).stream())
        .collect(Collectors.toMap(Report::id, offset));
  }

  Optional<Report> findLeader(TopicPartition partition) {
    return find(partition, set(partition).leader());
  }

  /** Returns the reports of all assigned replicas, or throws a {@link NotReadyException}. */
  List<Report> replicas(TopicPartition partition) {
    return set(partition).replicas().stream()
        .map(id ->
            find(partition, id)
                .orElseThrow(() ->
                    new NotReadyException(
                        "the replica of %s on node %d is not online".formatted(partition, id))))
        .toList();
  }

  private Optional<Report> find(TopicPartition partition, int nodeId) {
    return reports.getOrDefault(partition, List.of()).stream()
        .filter(report ->
            report.nodeId() == nodeId && report.leaderEpoch() == set(partition).leaderEpoch())
        .filter(
            report -> report.role() == ReplicaRole.LEADER || report.role() == ReplicaRole.FOLLOWER)
        .findFirst();
  }

  private ReplicaSetImage set(TopicPartition partition) {
    TopicImage topic = image.topic(partition.topic());
    if (topic == null || !topic.has(partition.partition())) {
      throw new NotReadyException(partition + " was deleted");
    }
    return image.replicaSetOf(topic.partitions().get(partition.partition()));
  }

  LinkStatus.TopicStatus status(LinkedTopic topic, long nowMs) {
    List<Report> leaders =
        topic.partitions().stream().flatMap(partition -> findLeader(partition).stream()).toList();
    return status(
        topic, leaders.size() == topic.topic().partitions().size() ? leaders : List.of(), nowMs);
  }

  /** Summarizes the reports of some leaders of a topic. Without any, the lag is unknown. */
  public static LinkStatus.TopicStatus status(LinkedTopic topic, List<Report> leaders, long nowMs) {
    boolean isCopied = topic.state().fetches() || topic.state().returns();
    boolean hasLag =
        !leaders.isEmpty()
            && (isCopied || topic.state() == State.PAUSED || topic.state() == State.STOPPED);
    long completeAtMs =
        leaders.stream()
            .mapToLong(
                each -> each.completeAtMs() > 0 ? each.completeAtMs() : topic.mirror().sinceMs())
            .min()
            .orElse(0);
    String problem =
        leaders.isEmpty()
            ? "a partition has no leader in this cluster"
            : leaders.stream()
                .map(Report::problem)
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    return new LinkStatus.TopicStatus(
        topic.name(),
        topic.topic().id(),
        topic.topic().partitions().size(),
        topic.mirror(),
        hasLag && isCopied && leaders.stream().allMatch(each -> each.lagOffsets() >= 0)
            ? leaders.stream().mapToLong(Report::lagOffsets).sum()
            : -1,
        hasLag ? Math.max(0, nowMs - completeAtMs) / 1_000 : -1,
        isCopied ? problem : topic.mirror().reason());
  }
}
