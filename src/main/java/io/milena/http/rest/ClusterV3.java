package io.milena.http.rest;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.notation.SettingText;
import io.milena.common.protocol.KeyedLists;
import io.milena.http.Bodies;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.Responses;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** The REST v3 endpoints for clusters, brokers and topics. */
public final class ClusterV3 {

  static final String CLUSTER = "/v3/clusters/{cluster_id}";
  private static final String TOPIC = CLUSTER + "/topics/{topic_name}";
  private static final int TIMEOUT_MS = 30_000;

  private final HttpNode node;
  private final Bodies bodies;

  public ClusterV3(HttpNode node, Bodies bodies) {
    this.node = node;
    this.bodies = bodies;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", "/v3/clusters", exchange -> Responses.now(clusters(exchange))),
        new Endpoint(
            "GET", CLUSTER, exchange -> Responses.now(Responses.json(200, cluster(in(exchange))))),
        new Endpoint("GET", CLUSTER + "/brokers", exchange -> Responses.now(brokers(exchange))),
        new Endpoint(
            "GET", CLUSTER + "/brokers/{broker_id}", exchange -> Responses.now(broker(exchange))),
        new Endpoint("GET", CLUSTER + "/topics", exchange -> Responses.now(topics(exchange))),
        new Endpoint("POST", CLUSTER + "/topics", this::create),
        new Endpoint(
            "GET",
            TOPIC,
            exchange -> Responses.now(Responses.json(200, topic(in(exchange), named(exchange))))),
        new Endpoint("PATCH", TOPIC, this::grow),
        new Endpoint("DELETE", TOPIC, this::delete));
  }

  private ResourcesV3 in(Exchange exchange) {
    return ResourcesV3.inCluster(exchange, node.clusterId());
  }

  private MetadataImage image() {
    return node.metadata().image();
  }

  private TopicImage named(Exchange exchange) {
    String name = exchange.path("topic_name");
    exchange.client().require(AclOperation.DESCRIBE, ResourceType.TOPIC, name);
    return topicNamed(name);
  }

  private TopicImage topicNamed(String name) {
    TopicImage topic = image().topic(name);
    if (topic == null) {
      throw HttpFailure.of(
          Errors.UNKNOWN_TOPIC_OR_PARTITION, "This server does not host this topic-partition.");
    }
    return topic;
  }

  private HttpResponse clusters(Exchange exchange) {
    ResourcesV3 resources = ResourcesV3.of(exchange, node.clusterId());
    ObjectNode list = Responses.object().put("kind", "KafkaClusterList");
    list.putObject("metadata")
        .put("self", resources.base().substring(0, resources.base().lastIndexOf('/')))
        .putNull("next");
    list.putArray("data").add(cluster(resources));
    return Responses.json(200, list);
  }

  private ObjectNode cluster(ResourcesV3 resources) {
    ObjectNode cluster = resources.resource("KafkaCluster", "", "");
    resources.related(cluster, "controller", "/brokers/" + node.identity().nodeId());
    resources.related(cluster, "acls", "/acls");
    resources.related(cluster, "brokers", "/brokers");
    resources.related(cluster, "broker_configs", "/broker-configs");
    resources.related(cluster, "consumer_groups", "/consumer-groups");
    resources.related(cluster, "topics", "/topics");
    resources.related(cluster, "partition_reassignments", "/topics/-/partitions/-/reassignment");
    return cluster;
  }

  private HttpResponse brokers(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    List<ObjectNode> all =
        image().nodes().values().stream()
            .sorted(Comparator.comparingInt(NodeImage::id))
            .map(broker -> broker(resources, broker))
            .toList();
    return resources.list("KafkaBrokerList", "/brokers", all);
  }

  private HttpResponse broker(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    NodeImage broker = image().nodes().get(exchange.pathInt("broker_id"));
    if (broker == null) {
      throw new HttpFailure(404, 404, "there is no broker " + exchange.path("broker_id"));
    }
    return Responses.json(200, broker(resources, broker));
  }

  private ObjectNode broker(ResourcesV3 resources, NodeImage broker) {
    String path = "/brokers/" + broker.id();
    ObjectNode response =
        resources
            .resource("KafkaBroker", path, "broker=" + broker.id())
            .put("broker_id", broker.id());
    NodeImage.Endpoint endpoint = broker.endpoint(node.listener());
    response.put("host", endpoint == null ? null : endpoint.host());
    response.put("port", endpoint == null ? null : Integer.valueOf(endpoint.port()));
    response.put("rack", broker.rack().orElse(null));
    resources.related(response, "configs", path + "/configs");
    resources.related(response, "partition_replicas", path + "/partition-replicas");
    return response;
  }

  private HttpResponse topics(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    List<ObjectNode> all =
        image().topicsByName().values().stream()
            .filter(topic ->
                exchange.client().allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic.name()))
            .sorted(Comparator.comparing(TopicImage::name))
            .map(topic -> topic(resources, topic))
            .toList();
    return resources.list("KafkaTopicList", "/topics", all);
  }

  private ObjectNode topic(ResourcesV3 resources, TopicImage topic) {
    return topic(
        resources,
        topic.name(),
        topic.internal(),
        image().replicaSetOf(topic.partitions().getFirst()).targetReplicas().size(),
        topic.partitions().size());
  }

  private static ObjectNode topic(
      ResourcesV3 resources, String name, boolean internal, int replicas, int partitions) {
    String path = "/topics/" + name;
    ObjectNode response =
        resources
            .resource("KafkaTopic", path, "topic=" + name)
            .put("topic_name", name)
            .put("is_internal", internal)
            .put("replication_factor", replicas)
            .put("partitions_count", partitions);
    resources.related(response, "partitions", path + "/partitions");
    resources.related(response, "configs", path + "/configs");
    resources.related(response, "partition_reassignments", path + "/partitions/-/reassignment");
    response.putArray("authorized_operations");
    return response;
  }

  private CompletionStage<HttpResponse> create(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    return bodies.json(exchange).thenCompose(body -> create(exchange.apis(), resources, body));
  }

  private CompletionStage<HttpResponse> create(
      KafkaApis apis, ResourcesV3 resources, JsonNode body) {
    String name = body.path("topic_name").asText();
    if (name.isEmpty()) {
      throw new HttpFailure(400, 40002, "topic_name is missing");
    }
    CreateTopicsRequestData.CreatableTopic topic =
        new CreateTopicsRequestData.CreatableTopic()
            .setName(name)
            .setNumPartitions(body.path("partitions_count").asInt(-1))
            .setReplicationFactor(
                // Clamp instead of overflowing: the maximum is rejected as too large as well.
                (short) Math.min(Short.MAX_VALUE, body.path("replication_factor").asInt(-1)));
    for (Map.Entry<String, JsonNode> each : body.path("replicas_assignments").properties()) {
      KeyedLists.add(topic.assignments(), assignment(each.getKey(), each.getValue()));
    }
    for (JsonNode config : body.path("configs")) {
      KeyedLists.add(
          topic.configs(),
          new CreateTopicsRequestData.CreatableTopicConfig()
              .setName(config.path("name").asText())
              .setValue(
                  config.hasNonNull("value")
                      ? SettingText.parse(
                          config.path("name").asText(), config.path("value").asText())
                      : null));
    }
    boolean validateOnly = body.path("validate_only").asBoolean();
    CreateTopicsRequestData request =
        new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS).setValidateOnly(validateOnly);
    KeyedLists.add(request.topics(), topic);
    return apis.call(ApiKeys.CREATE_TOPICS, request, CreateTopicsResponseData.class)
        .thenApply(response -> {
          CreateTopicsResponseData.CreatableTopicResult result =
              response.topics().iterator().next();
          check(result.errorCode(), result.errorMessage());
          return validateOnly
              ? Responses.json(
                  200,
                  topic(resources, name, false, result.replicationFactor(), result.numPartitions()))
              : Responses.json(201, topic(resources, topicNamed(name)));
        });
  }

  /**
   * Parses an assignment: {@code "0": [1, 2]} places partition 0 on brokers 1 and 2, leader first.
   */
  private static CreateTopicsRequestData.CreatableReplicaAssignment assignment(
      String partition, JsonNode brokers) {
    if (!partition.matches("\\d{1,9}") || !brokers.isArray()) {
      throw HttpFailure.badRequest(
          "replicas_assignments must list the brokers of each partition: {\"0\": [1, 2], \"1\": [2,"
              + " 3]}");
    }
    List<Integer> ids = new ArrayList<>();
    brokers.forEach(id -> ids.add(id.asInt(-1)));
    return new CreateTopicsRequestData.CreatableReplicaAssignment()
        .setPartitionIndex(Integer.parseInt(partition))
        .setBrokerIds(ids);
  }

  static void check(short code, @org.jspecify.annotations.Nullable String message) {
    Errors error = Errors.forCode(code);
    if (error != Errors.NONE) {
      throw message == null || message.isEmpty()
          ? HttpFailure.of(error)
          : HttpFailure.of(error, message);
    }
  }

  private CompletionStage<HttpResponse> grow(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String name = named(exchange).name();
    return bodies
        .json(exchange)
        .thenCompose(body -> {
          CreatePartitionsRequestData request =
              new CreatePartitionsRequestData().setTimeoutMs(TIMEOUT_MS);
          KeyedLists.add(
              request.topics(),
              new CreatePartitionsRequestData.CreatePartitionsTopic()
                  .setName(name)
                  .setCount(body.path("partitions_count").asInt())
                  .setAssignments(null));
          return exchange
              .apis()
              .call(ApiKeys.CREATE_PARTITIONS, request, CreatePartitionsResponseData.class);
        })
        .thenApply(response -> {
          var result = response.results().getFirst();
          check(result.errorCode(), result.errorMessage());
          return Responses.json(200, topic(resources, topicNamed(name)));
        });
  }

  private CompletionStage<HttpResponse> delete(Exchange exchange) {
    var _ = in(exchange);
    String name = exchange.path("topic_name");
    var _ = named(exchange);
    DeleteTopicsRequestData request =
        new DeleteTopicsRequestData()
            .setTimeoutMs(TIMEOUT_MS)
            .setTopics(List.of(new DeleteTopicsRequestData.DeleteTopicState().setName(name)));
    return exchange
        .apis()
        .call(ApiKeys.DELETE_TOPICS, request, DeleteTopicsResponseData.class)
        .thenApply(response -> {
          for (DeleteTopicsResponseData.DeletableTopicResult each : response.responses()) {
            check(each.errorCode(), each.errorMessage());
          }
          return HttpResponse.create().withStatus(204);
        });
  }
}
