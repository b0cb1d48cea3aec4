package io.milena.http.rest;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Bodies;
import io.milena.http.Client;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.PartitionOffsets;
import io.milena.http.Responses;
import io.milena.http.group.Groups;
import io.milena.http.group.Groups.Committed;
import io.milena.http.group.ShareGroups;
import io.milena.metadata.image.TopicImage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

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
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          ResetTarget target = ResetTarget.parse(body, node.clock().wallClockMs());
          return positions(exchange.apis(), group)
              .thenCompose(current -> reset(exchange, group, body, target, current));
        });
  }

  /**
   * The committed offsets of an empty group, or its start offsets if it is a share group.
   *
   * @param replace stores new offsets
   */
  private record Positions(
      Map<TopicPartition, Committed> offsets,
      Function<Map<TopicPartition, Committed>, CompletionStage<Void>> replace) {}

  private CompletionStage<Positions> positions(KafkaApis apis, String group) {
    ShareGroups shareGroups = new ShareGroups(apis);
    Groups groups = new Groups(apis);
    return shareGroups
        .memberCount(group)
        .thenCompose(workers -> {
          if (workers.isPresent()) {
            requireEmpty(group, workers.getAsInt());
            return shareGroups
                .startOffsets(group)
                .thenApply(
                    offsets -> new Positions(offsets, after -> shareGroups.reset(group, after)));
          }
          return groups
              .memberCount(group)
              .thenAccept(members -> requireEmpty(group, members))
              .thenCompose(_ -> groups.committed(group, null))
              .thenApply(offsets ->
                  offsets.isEmpty() && hasShareSettings(group)
                      ? new Positions(offsets, after -> shareGroups.reset(group, after))
                      : new Positions(offsets, after -> groups.commit(group, after)));
        });
  }

  /** Committed offsets would make a new group a consumer group, which no worker could join. */
  private boolean hasShareSettings(String group) {
    return node
        .metadata()
        .image()
        .overrides(new ConfigResource(ConfigResource.Type.GROUP, group))
        .keySet()
        .stream()
        .anyMatch(name -> name.startsWith("share."));
  }

  private static void requireEmpty(String group, int members) {
    if (members > 0) {
      throw HttpFailure.of(
          Errors.NON_EMPTY_GROUP,
          "group %s has %d members: stop them first, or their commits would overwrite the reset"
              .formatted(group, members));
    }
  }

  private CompletionStage<HttpResponse> reset(
      Exchange exchange, String group, JsonNode body, ResetTarget target, Positions current) {
    Map<TopicPartition, Committed> before = current.offsets();
    return target
        .in(
            new PartitionOffsets(exchange.apis()),
            partitions(exchange.client(), body, before.keySet()),
            before)
        .thenCompose(found -> {
          if (found.isEmpty()) {
            throw new HttpFailure(
                404,
                404,
                ("group %s has no matching committed offsets: specify topics or"
                        + " partitions, and a position in \"to\"")
                    .formatted(group));
          }
          Map<TopicPartition, Committed> after = new TreeMap<>(Groups.ORDER);
          found.forEach((partition, offset) -> after.put(partition, new Committed(offset, "")));
          return (body.path("dry_run").asBoolean()
                  ? CompletableFuture.<Void>completedFuture(null)
                  : current.replace().apply(after))
              .thenApply(_ -> response(group, before, after));
        });
  }

  /** Returns the requested partitions, or by default all those with committed offsets. */
  private Collection<TopicPartition> partitions(
      Client client, JsonNode body, Collection<TopicPartition> committed) {
    TreeSet<TopicPartition> chosen = new TreeSet<>(Groups.ORDER);
    if (!body.has("topics") && !body.has("partitions")) {
      committed.stream()
          .filter(each -> node.metadata().image().topic(each.topic()) != null)
          .forEach(chosen::add);
      return chosen;
    }
    for (JsonNode name : body.path("topics")) {
      TopicImage topic = topic(client, name.asText());
      IntStream.range(0, topic.partitions().size())
          .forEach(i -> chosen.add(new TopicPartition(topic.name(), i)));
    }
    for (JsonNode each : body.path("partitions")) {
      TopicImage topic = topic(client, each.path("topic_name").asText());
      int partition = each.path("partition_id").asInt(-1);
      if (partition < 0 || partition >= topic.partitions().size()) {
        throw HttpFailure.of(
            Errors.UNKNOWN_TOPIC_OR_PARTITION,
            "topic %s has no partition %s".formatted(topic.name(), each.path("partition_id")));
      }
      chosen.add(new TopicPartition(topic.name(), partition));
    }
    return chosen;
  }

  private TopicImage topic(Client client, String name) {
    client.require(AclOperation.READ, ResourceType.TOPIC, name);
    TopicImage topic = node.metadata().image().topic(name);
    if (topic == null) {
      throw HttpFailure.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + name);
    }
    return topic;
  }

  private static HttpResponse response(
      String group, Map<TopicPartition, Committed> before, Map<TopicPartition, Committed> after) {
    ObjectNode response = Responses.object().put("consumer_group_id", group);
    ArrayNode moved = response.putArray("offsets");
    after.forEach((partition, committed) -> {
      Committed previous = before.get(partition);
      moved
          .addObject()
          .put("topic_name", partition.topic())
          .put("partition_id", partition.partition())
          .put("offset_before", previous == null ? null : previous.offset())
          .put("offset", committed.offset());
    });
    return Responses.json(200, response);
  }
}
