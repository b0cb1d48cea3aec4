package io.milena.http.rest;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.Responses;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The REST v3 endpoints for partition reassignments. The REST Proxy only lists them; Milena adds
 * PUT and DELETE on the same resource to start and cancel one.
 */
public final class ReassignmentsV3 {

  private static final int TIMEOUT_MS = 30_000;
  private static final String TOPIC = ClusterV3.CLUSTER + "/topics/{topic_name}/partitions";
  private static final String ONE = TOPIC + "/{partition_id}/reassignment";

  private final HttpNode node;
  private final Bodies bodies;

  public ReassignmentsV3(HttpNode node, Bodies bodies) {
    this.node = node;
    this.bodies = bodies;
  }

  /**
   * Returns the endpoints. The wildcard paths must precede those that name a topic or partition.
   */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint(
            "GET",
            ClusterV3.CLUSTER + "/topics/-/partitions/-/reassignment",
            exchange ->
                Responses.now(
                    list(exchange, "-", node.metadata().image().topicsByName().values()))),
        new Endpoint(
            "GET",
            TOPIC + "/-/reassignment",
            exchange -> {
              TopicImage topic = topic(exchange);
              return Responses.now(list(exchange, topic.name(), List.of(topic)));
            }),
        new Endpoint("GET", ONE, exchange -> Responses.now(get(exchange))),
        new Endpoint("PUT", ONE, this::begin),
        new Endpoint("DELETE", ONE, exchange -> alter(exchange, null)));
  }

  private ResourcesV3 in(Exchange exchange) {
    return ResourcesV3.inCluster(exchange, node.clusterId());
  }

  private TopicImage topic(Exchange exchange) {
    exchange.client().requireOnCluster(AclOperation.DESCRIBE);
    String name = exchange.path("topic_name");
    TopicImage topic = node.metadata().image().topic(name);
    if (topic == null) {
      throw HttpFailure.of(Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no topic " + name);
    }
    return topic;
  }

  private HttpResponse list(Exchange exchange, String name, Collection<TopicImage> topics) {
    exchange.client().requireOnCluster(AclOperation.DESCRIBE);
    ResourcesV3 resources = in(exchange);
    MetadataImage image = node.metadata().image();
    List<ObjectNode> moving = new ArrayList<>();
    topics.stream()
        .sorted(Comparator.comparing(TopicImage::name))
        .forEach(topic -> {
          for (PartitionImage partition : topic.partitions()) {
            ReplicaSetImage set = image.replicaSetOf(partition);
            if (set.isReassigning()) {
              moving.add(reassignment(resources, topic.name(), partition.partition(), set));
            }
          }
        });
    return resources.list(
        "KafkaReassignmentList", "/topics/" + name + "/partitions/-/reassignment", moving);
  }

  private HttpResponse get(Exchange exchange) {
    TopicImage topic = topic(exchange);
    int partition = exchange.pathInt("partition_id");
    if (partition >= 0 && partition < topic.partitions().size()) {
      ReplicaSetImage set = node.metadata().image().replicaSetOf(topic.partitions().get(partition));
      if (set.isReassigning()) {
        return Responses.json(200, reassignment(in(exchange), topic.name(), partition, set));
      }
    }
    throw new HttpFailure(
        404, 404, "partition %s-%d is not being reassigned".formatted(topic.name(), partition));
  }

  private static ObjectNode reassignment(
      ResourcesV3 resources, String topic, int partition, ReplicaSetImage set) {
    String path = "/topics/%s/partitions/%d".formatted(topic, partition);
    ObjectNode response =
        resources
            .resource(
                "KafkaReassignment",
                path + "/reassignment",
                "topic=%s/partition=%d/reassignment".formatted(topic, partition))
            .put("topic_name", topic)
            .put("partition_id", partition);
    put(response.putArray("adding_replicas"), set.addingReplicas());
    put(response.putArray("removing_replicas"), set.removingReplicas());
    resources.related(response, "replicas", path + "/replicas");
    return response;
  }

  private static void put(ArrayNode array, List<Integer> brokers) {
    brokers.forEach(array::add);
  }

  private CompletionStage<HttpResponse> begin(Exchange exchange) {
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          List<Integer> replicas = new ArrayList<>();
          body.path("replicas").forEach(broker -> replicas.add(broker.asInt()));
          if (replicas.isEmpty()) {
            throw HttpFailure.badRequest(
                "specify the target replicas, leader first: {\"replicas\": [1, 2, 3]}");
          }
          return alter(exchange, replicas);
        });
  }

  /** Starts a reassignment, or cancels it if {@code replicas} is null. */
  private CompletionStage<HttpResponse> alter(Exchange exchange, @Nullable List<Integer> replicas) {
    var _ = in(exchange);
    AlterPartitionReassignmentsRequestData request =
        new AlterPartitionReassignmentsRequestData()
            .setTimeoutMs(TIMEOUT_MS)
            .setTopics(
                List.of(
                    new ReassignableTopic()
                        .setName(topic(exchange).name())
                        .setPartitions(
                            List.of(
                                new ReassignablePartition()
                                    .setPartitionIndex(exchange.pathInt("partition_id"))
                                    .setReplicas(replicas)))));
    return exchange
        .apis()
        .call(
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            request,
            AlterPartitionReassignmentsResponseData.class)
        .thenApply(response -> {
          ClusterV3.check(response.errorCode(), response.errorMessage());
          var result = response.responses().getFirst().partitions().getFirst();
          if (result.errorCode() == Errors.NO_REASSIGNMENT_IN_PROGRESS.code()) {
            throw new HttpFailure(404, 404, Errors.NO_REASSIGNMENT_IN_PROGRESS.message());
          }
          ClusterV3.check(result.errorCode(), result.errorMessage());
          return HttpResponse.create().withStatus(204);
        });
  }
}
