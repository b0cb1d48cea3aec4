package io.milena.http.rest;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.operations.GroupOffsetReset;
import io.milena.broker.operations.GroupOffsetReset.Selection;
import io.milena.common.PartitionOrder;
import io.milena.common.notation.StartOffset;
import io.milena.http.Blocking;
import io.milena.http.Bodies;
import io.milena.http.Client;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import io.milena.http.group.Groups;
import io.milena.http.group.NodeGroupAccess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Extensions to REST v3, whose consumer group endpoints are read-only: deleting a group and
 * resetting its committed offsets, like {@code milena groups delete} and {@code reset-offsets}.
 */
public final class GroupAdminV3 {

  private static final String GROUP = ClusterV3.CLUSTER + "/consumer-groups/{consumer_group_id}";

  private final HttpNode node;
  private final Bodies bodies;

  public GroupAdminV3(HttpNode node, Bodies bodies) {
    this.node = node;
    this.bodies = bodies;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("DELETE", GROUP, this::delete),
        new Endpoint("POST", GROUP + "/offsets:reset", this::reset));
  }

  private CompletionStage<HttpResponse> delete(Exchange exchange) {
    var _ = ResourcesV3.inCluster(exchange, node.clusterId());
    return new Groups(exchange.apis())
        .delete(exchange.path("consumer_group_id"))
        .thenApply(_ -> HttpResponse.create().withStatus(204));
  }

  private CompletionStage<HttpResponse> reset(Exchange exchange) {
    var _ = ResourcesV3.inCluster(exchange, node.clusterId());
    String group = exchange.path("consumer_group_id");
    NodeGroupAccess access = new NodeGroupAccess(node, exchange.apis());
    return bodies
        .json(exchange)
        .thenApply(body ->
            new GroupOffsetReset(
                group,
                target(body),
                selection(exchange.client(), body),
                body.path("dry_run").asBoolean()))
        .thenCompose(reset -> Blocking.run(() -> response(reset, reset.run(access))));
  }

  private GroupOffsetReset.Target target(JsonNode body) {
    if (body.has("offsets")) {
      if (Stream.of("to", "shift_by", "topics", "partitions").anyMatch(body::has)) {
        throw HttpFailure.badRequest(
            "offsets cannot be combined with to, shift_by, topics or partitions");
      }
      Map<TopicPartition, Long> offsets = new TreeMap<>(PartitionOrder.BY_TOPIC);
      for (JsonNode each : body.path("offsets")) {
        offsets.put(
            new TopicPartition(
                each.path("topic_name").asText(), each.path("partition_id").asInt(-1)),
            each.path("offset").asLong(-1));
      }
      return new GroupOffsetReset.Exactly(offsets);
    }
    if (body.has("to") == body.has("shift_by")) {
      throw HttpFailure.badRequest(
          "specify either a position, {\"to\": \"earliest\"}, or a shift, {\"shift_by\": -100}");
    }
    return body.has("to")
        ? new GroupOffsetReset.To(
            StartOffset.parse(body.path("to").asText(), node.clock().wallClockMs()))
        : new GroupOffsetReset.Shift(body.path("shift_by").asLong());
  }

  /**
   * Returns the requested partitions, or null for all those of the topics with committed offsets.
   */
  private static @Nullable List<Selection> selection(Client client, JsonNode body) {
    List<Selection> selection = new ArrayList<>();
    body.path("topics").forEach(name -> selection.add(new Selection(name.asText(), null)));
    for (JsonNode each : body.path(body.has("offsets") ? "offsets" : "partitions")) {
      selection.add(
          new Selection(each.path("topic_name").asText(), each.path("partition_id").asInt(-1)));
    }
    // This precedes the lookup of the topics, which would reveal whether they exist.
    selection.forEach(each -> client.require(AclOperation.READ, ResourceType.TOPIC, each.topic()));
    return Stream.of("topics", "partitions", "offsets").anyMatch(body::has) ? selection : null;
  }

  private static HttpResponse response(
      GroupOffsetReset reset, List<GroupOffsetReset.Change> changes) {
    ObjectNode response = Responses.object().put("consumer_group_id", reset.group());
    if (reset.target() instanceof GroupOffsetReset.To(StartOffset.AtTime position)) {
      response.put("time", position.time());
    }
    ArrayNode rows = response.putArray("offsets");
    for (GroupOffsetReset.Change change : changes) {
      ObjectNode row =
          rows.addObject()
              .put("topic_name", change.partition().topic())
              .put("partition_id", change.partition().partition())
              .put("offset_before", change.before())
              .put("offset", change.after());
      if (change.requested() != change.after()) {
        row.put("requested_offset", change.requested());
      }
    }
    return Responses.json(200, response);
  }
}
