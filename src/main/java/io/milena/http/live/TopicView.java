package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.ClusterSnapshot;
import io.milena.broker.monitor.NodeReport;
import io.milena.broker.monitor.Traffic;
import io.milena.http.Client;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import io.milena.metadata.ProtectedTopics;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.tier.TierImage;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The view of one topic: its partitions, the groups that read it and, for users who may describe
 * the cluster, its clients.
 */
record TopicView(Client client, String name, Paging<PartitionImage> paging) implements View {

  TopicView(Exchange exchange) {
    this(
        exchange.client(),
        exchange.path("topic"),
        Paging.of(exchange, Comparator.comparingInt(PartitionImage::partition), Map.of()));
  }

  @Override
  public ObjectNode of(ViewContext observation) {
    client.require(AclOperation.DESCRIBE, ResourceType.TOPIC, name);
    ClusterSnapshot snapshot = observation.snapshot();
    TopicImage topic = snapshot.image().topic(name);
    if (topic == null) {
      throw HttpFailure.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + name);
    }
    boolean seesOthers = client.allowsOnCluster(AclOperation.DESCRIBE);
    List<Traffic.Use> uses =
        snapshot.uses().stream().filter(use -> use.user().topic().equals(name)).toList();
    ObjectNode view = Responses.object();
    view.set("topic", TopicRow.of(snapshot, topic, uses).json(snapshot.image()));
    ProtectedTopics.contents(name).ifPresent(contents -> view.put("stores", contents));
    TierImage tier = snapshot.image().tier();
    if (!tier.ofTopic(topic.id()).isEmpty()) {
      long pointMs = tier.state().lastPointMs();
      view.putObject("tier")
          .put("remote_bytes", tier.sizeBytes(topic.id()))
          .put("restore_point_ms", pointMs < 0 ? null : pointMs);
    }
    view.set(
        "partitions",
        paging.page(topic.partitions().stream()).json(each -> partition(snapshot, each)));
    view.putArray("groups").addAll(groups(observation, topic));
    view.putArray("clients").addAll(seesOthers ? clients(snapshot, uses) : List.of());
    FindingsView.put(view, observation.findings(topic, seesOthers).stream());
    return view;
  }

  /** Returns a partition's current replicas and any reassignment in progress. */
  static ObjectNode placement(MetadataImage image, PartitionImage partition) {
    ReplicaSetImage set = image.replicaSetOf(partition);
    ObjectNode json =
        Responses.object().put("partition", partition.partition()).put("leader", set.leader());
    set.replicas().forEach(json.putArray("replicas")::add);
    set.isr().forEach(json.putArray("in_sync")::add);
    set.addingReplicas().forEach(json.putArray("adding")::add);
    set.removingReplicas().forEach(json.putArray("removing")::add);
    return json;
  }

  private ObjectNode partition(ClusterSnapshot snapshot, PartitionImage partition) {
    ObjectNode json = placement(snapshot.image(), partition);
    NodeReport.Partition led = snapshot.partition(name, partition.partition());
    return led == null
        ? json
        : json.put("start_offset", led.logStartOffset())
            .put("end_offset", led.highWatermark())
            .put("size_bytes", led.sizeBytes())
            .put("records_in", snapshot.recordsIn(List.of(led)));
  }

  private List<ObjectNode> groups(ViewContext observation, TopicImage topic) {
    List<GroupStatus> groups =
        observation
            .snapshot()
            .groups()
            .filter(group ->
                group.reads(name, topic.id())
                    && client.allows(AclOperation.DESCRIBE, ResourceType.GROUP, group.groupId()))
            .sorted(Comparator.comparing(GroupStatus::groupId))
            .limit(LISTED_MAX)
            .toList();
    List<GroupRow> rows = GroupRow.of(observation, groups, name::equals);
    return rows.stream().map(GroupRow.json(observation, rows)).toList();
  }

  /** Returns the most recently seen clients, in an order that is stable between their requests. */
  private static List<ObjectNode> clients(ClusterSnapshot snapshot, List<Traffic.Use> uses) {
    return uses.stream()
        .sorted(Comparator.comparingLong(Traffic.Use::lastMs).reversed())
        .limit(LISTED_MAX)
        .sorted(
            Comparator.comparing((Traffic.Use use) -> use.user().clientId())
                .thenComparing(use -> use.user().host().getHostAddress()))
        .map(use ->
            Responses.object()
                .put("client_id", use.user().clientId())
                .put("user", use.user().principal())
                .put("host", use.user().host().getHostAddress())
                .put("writes", use.user().writes())
                .put("bytes", snapshot.bytes(List.of(use), use.user().writes()))
                .put("rejected", use.rejected())
                .put("rejection", use.rejection())
                .put("last_ms", use.lastMs()))
        .toList();
  }
}
