package io.milena.http.rest;

import static io.milena.http.rest.ResourcesV3.segment;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.group.assignor.EmbeddedProtocol;
import io.milena.broker.monitor.GroupLag;
import io.milena.broker.operations.PartitionLag;
import io.milena.http.Blocking;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import io.milena.http.group.GroupDescription;
import io.milena.http.group.Groups;
import io.milena.http.group.NodeGroupAccess;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** The REST v3 endpoints for consumer groups, their members and their lag. */
public final class GroupsV3 {

  private static final String GROUPS = ClusterV3.CLUSTER + "/consumer-groups";
  private static final String GROUP = GROUPS + "/{consumer_group_id}";

  private final HttpNode node;

  public GroupsV3(HttpNode node) {
    this.node = node;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", GROUPS, this::list),
        new Endpoint("GET", GROUP, this::describe),
        new Endpoint("GET", GROUP + "/consumers", this::consumers),
        new Endpoint("GET", GROUP + "/consumers/{consumer_id}", this::consumer),
        new Endpoint("GET", GROUP + "/consumers/{consumer_id}/assignments", this::assignments),
        new Endpoint(
            "GET",
            GROUP + "/consumers/{consumer_id}/assignments/{topic_name}/partitions/{partition_id}",
            this::assignment),
        new Endpoint("GET", GROUP + "/lag-summary", this::summary),
        new Endpoint("GET", GROUP + "/lags", this::lags),
        new Endpoint(
            "GET", GROUP + "/lags/{topic_name}/partitions/{partition_id}", this::partitionLag));
  }

  private ResourcesV3 in(Exchange exchange) {
    return ResourcesV3.inCluster(exchange, node.clusterId());
  }

  private static String groupOf(Exchange exchange) {
    return exchange.path("consumer_group_id");
  }

  private static String path(String group) {
    return "/consumer-groups/" + segment(group);
  }

  private static String path(String group, String member) {
    return path(group) + "/consumers/" + segment(member);
  }

  private CompletionStage<HttpResponse> list(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    return new Groups(exchange.apis())
        .all()
        .thenApply(all ->
            resources.list(
                "KafkaConsumerGroupList",
                "/consumer-groups",
                all.stream()
                    .filter(each -> isOfConsumers(each.description().group()))
                    .sorted(Comparator.comparing(each -> each.description().group().groupId()))
                    .map(each -> group(resources, each.description(), each.node()))
                    .toList()));
  }

  /** Returns false for groups that do not consume, such as those of Connect workers. */
  private static boolean isOfConsumers(DescribedGroup group) {
    return group.protocolType().isEmpty()
        || group.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE);
  }

  private static CompletionStage<DescribedGroup> described(Exchange exchange) {
    return new Groups(exchange.apis())
        .describe(groupOf(exchange))
        .thenApply(GroupDescription::group);
  }

  private CompletionStage<HttpResponse> describe(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    Groups groups = new Groups(exchange.apis());
    return groups
        .describe(groupOf(exchange))
        .thenCombine(
            groups.coordinator(groupOf(exchange)),
            (group, coordinator) -> Responses.json(200, group(resources, group, coordinator)));
  }

  private static ObjectNode group(
      ResourcesV3 resources, GroupDescription description, int coordinator) {
    DescribedGroup group = description.group();
    String id = group.groupId();
    ObjectNode response =
        resources
            .resource("KafkaConsumerGroup", path(id), "consumer-group=" + segment(id))
            .put("consumer_group_id", id)
            .put("is_simple", group.protocolType().isEmpty())
            .put("partition_assignor", group.protocolData())
            .put("state", GroupState.parse(group.groupState()).name())
            .put("type", description.type().name())
            .put("is_mixed_consumer_group", description.isMixed());
    if (!isOfConsumers(group)) {
      response.put("protocol_type", group.protocolType());
    }
    resources.related(response, "coordinator", "/brokers/" + coordinator);
    resources.related(response, "consumers", path(id) + "/consumers");
    resources.related(response, "lag_summary", path(id) + "/lag-summary");
    return response;
  }

  private CompletionStage<HttpResponse> consumers(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String group = groupOf(exchange);
    return described(exchange)
        .thenApply(described ->
            resources.list(
                "KafkaConsumerList",
                path(group) + "/consumers",
                described.members().stream()
                    .map(member -> consumer(resources, group, member))
                    .toList()));
  }

  private CompletionStage<HttpResponse> consumer(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String group = groupOf(exchange);
    return described(exchange)
        .thenApply(described ->
            Responses.json(200, consumer(resources, group, member(exchange, described))));
  }

  private static DescribedGroupMember member(Exchange exchange, DescribedGroup group) {
    String id = exchange.path("consumer_id");
    return group.members().stream()
        .filter(each -> each.memberId().equals(id))
        .findFirst()
        .orElseThrow(
            () -> new HttpFailure(404, 404, "group " + group.groupId() + " has no member " + id));
  }

  private static ObjectNode consumer(
      ResourcesV3 resources, String group, DescribedGroupMember member) {
    String path = path(group, member.memberId());
    ObjectNode response =
        resources
            .resource(
                "KafkaConsumer",
                path,
                "consumer-group=" + segment(group) + "/consumer=" + segment(member.memberId()))
            .put("consumer_group_id", group)
            .put("consumer_id", member.memberId())
            .put("instance_id", member.groupInstanceId())
            .put("client_id", member.clientId());
    resources.related(response, "assignments", path + "/assignments");
    return response;
  }

  private CompletionStage<HttpResponse> assignments(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String group = groupOf(exchange);
    return described(exchange)
        .thenApply(described -> {
          DescribedGroupMember member = member(exchange, described);
          String path = path(group, member.memberId()) + "/assignments";
          return resources.list(
              "KafkaConsumerAssignmentList",
              path,
              assigned(described, member).stream()
                  .map(partition -> assignment(resources, group, member.memberId(), partition))
                  .toList());
        });
  }

  private CompletionStage<HttpResponse> assignment(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String group = groupOf(exchange);
    TopicPartition partition =
        new TopicPartition(exchange.path("topic_name"), exchange.pathInt("partition_id"));
    return described(exchange)
        .thenApply(described -> {
          DescribedGroupMember member = member(exchange, described);
          if (!assigned(described, member).contains(partition)) {
            throw new HttpFailure(
                404, 404, "member " + member.memberId() + " is not assigned " + partition);
          }
          return Responses.json(200, assignment(resources, group, member.memberId(), partition));
        });
  }

  private static ObjectNode assignment(
      ResourcesV3 resources, String group, String member, TopicPartition partition) {
    String suffix = "%s/partitions/%d".formatted(segment(partition.topic()), partition.partition());
    ObjectNode response =
        resources
            .resource(
                "KafkaConsumerAssignment",
                path(group, member) + "/assignments/" + suffix,
                "consumer-group=%s/consumer=%s/assignment=%s/partition=%d"
                    .formatted(
                        segment(group), segment(member), partition.topic(), partition.partition()))
            .put("consumer_group_id", group)
            .put("consumer_id", member)
            .put("topic_name", partition.topic())
            .put("partition_id", partition.partition());
    resources.related(response, "partition", "/topics/" + suffix);
    resources.related(response, "lag", path(group) + "/lags/" + suffix);
    return response;
  }

  private static List<TopicPartition> assigned(DescribedGroup group, DescribedGroupMember member) {
    return !isOfConsumers(group) || member.memberAssignment().length == 0
        ? List.of()
        : EmbeddedProtocol.deserializeAssignment(ByteBuffer.wrap(member.memberAssignment()))
            .partitions();
  }

  /** The lag in one partition, and its assigned member or null. */
  private record Lag(PartitionLag measured, @Nullable DescribedGroupMember member) {
    TopicPartition partition() {
      return measured.partition();
    }
  }

  private CompletionStage<List<Lag>> lagsOf(Exchange exchange) {
    return described(exchange).thenCompose(group -> Blocking.run(() -> lagsOf(exchange, group)));
  }

  private List<Lag> lagsOf(Exchange exchange, DescribedGroup group) {
    Map<TopicPartition, DescribedGroupMember> readers = new HashMap<>();
    group
        .members()
        .forEach(member -> assigned(group, member).forEach(each -> readers.put(each, member)));
    readers
        .keySet()
        .removeIf(each ->
            !exchange.apis().isPartition(each)
                || !exchange
                    .client()
                    .allows(AclOperation.DESCRIBE, ResourceType.TOPIC, each.topic()));
    return PartitionLag.measure(
            new NodeGroupAccess(node, exchange.apis()),
            group.groupId(),
            group.protocolType(),
            readers.keySet())
        .stream()
        .map(each -> new Lag(each, readers.get(each.partition())))
        .toList();
  }

  private CompletionStage<HttpResponse> lags(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String group = groupOf(exchange);
    return lagsOf(exchange)
        .thenApply(lags ->
            resources.list(
                "KafkaConsumerLagList",
                path(group) + "/lags",
                lags.stream().map(each -> lag(resources, group, each)).toList()));
  }

  private CompletionStage<HttpResponse> partitionLag(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String group = groupOf(exchange);
    TopicPartition wanted =
        new TopicPartition(exchange.path("topic_name"), exchange.pathInt("partition_id"));
    return lagsOf(exchange)
        .thenApply(lags ->
            lags.stream()
                .filter(each -> each.partition().equals(wanted))
                .findFirst()
                .map(each -> Responses.json(200, lag(resources, group, each)))
                .orElseThrow(() ->
                    new HttpFailure(
                        404, 404, "group " + group + " has no committed offset for " + wanted)));
  }

  private static ObjectNode lag(ResourcesV3 resources, String group, Lag lag) {
    DescribedGroupMember member = lag.member();
    return resources
        .resource(
            "KafkaConsumerLag",
            "%s/lags/%s/partitions/%d"
                .formatted(path(group), lag.partition().topic(), lag.partition().partition()),
            "consumer-group=%s/lag=%s/partition=%d"
                .formatted(segment(group), lag.partition().topic(), lag.partition().partition()))
        .put("consumer_group_id", group)
        .put("topic_name", lag.partition().topic())
        .put("partition_id", lag.partition().partition())
        .put("consumer_id", member == null ? "" : member.memberId())
        .put("instance_id", member == null ? null : member.groupInstanceId())
        .put("client_id", member == null ? "" : member.clientId())
        .put("current_offset", lag.measured().committed())
        .put("log_end_offset", lag.measured().end())
        .put("lag", lag.measured().lag());
  }

  /** Ranks an unknown lag above zero and below any other. */
  private static double rank(Lag each) {
    Long lag = each.measured().lag();
    return lag == null ? 0.5 : lag;
  }

  private CompletionStage<HttpResponse> summary(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String group = groupOf(exchange);
    return lagsOf(exchange)
        .thenApply(lags -> {
          ObjectNode response =
              resources
                  .resource(
                      "KafkaConsumerGroupLagSummary",
                      path(group) + "/lag-summary",
                      "consumer-group=" + segment(group) + "/lag-summary")
                  .put("consumer_group_id", group);
          Lag most =
              lags.stream()
                  .max(Comparator.comparingDouble(GroupsV3::rank))
                  .orElseThrow(() ->
                      new HttpFailure(
                          404, 404, "group " + group + " has no committed offsets yet"));
          GroupLag total = PartitionLag.total(lags.stream().map(Lag::measured).toList());
          DescribedGroupMember member = most.member();
          response
              .put("max_lag_consumer_id", member == null ? "" : member.memberId())
              .put("max_lag_instance_id", member == null ? null : member.groupInstanceId())
              .put("max_lag_client_id", member == null ? "" : member.clientId())
              .put("max_lag_topic_name", most.partition().topic())
              .put("max_lag_partition_id", most.partition().partition())
              .put("max_lag", most.measured().lag())
              .put("total_lag", total.total())
              .put("known_lag", total.known())
              .put("unknown_lag_partitions", total.unknownPartitions());
          resources.related(
              response, "max_lag_consumer", path(group, member == null ? "" : member.memberId()));
          resources.related(
              response,
              "max_lag_partition",
              "/topics/%s/partitions/%d"
                  .formatted(most.partition().topic(), most.partition().partition()));
          return Responses.json(200, response);
        });
  }
}
