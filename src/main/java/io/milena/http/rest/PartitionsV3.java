package io.milena.http.rest;

import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.PartitionOffsets;
import io.milena.http.Responses;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** The REST v3 endpoints for partitions, their start and end offsets, and their replicas. */
public final class PartitionsV3 {

  private static final String PARTITIONS = ClusterV3.CLUSTER + "/topics/{topic_name}/partitions";
  private static final String PARTITION = PARTITIONS + "/{partition_id}";

  private final HttpNode node;

  public PartitionsV3(HttpNode node) {
    this.node = node;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", PARTITIONS, exchange -> Responses.now(partitions(exchange))),
        new Endpoint(
            "GET",
            PARTITION,
            exchange ->
                Responses.now(
                    Responses.json(200, partition(in(exchange), Partition.of(this, exchange))))),
        new Endpoint("GET", PARTITION + "/offset", this::offsets),
        new Endpoint("GET", PARTITION + "/replicas", exchange -> Responses.now(replicas(exchange))),
        new Endpoint(
            "GET",
            PARTITION + "/replicas/{broker_id}",
            exchange -> Responses.now(replica(exchange))),
        new Endpoint(
            "GET",
            ClusterV3.CLUSTER + "/brokers/{broker_id}/partition-replicas",
            exchange -> Responses.now(replicasOfBroker(exchange))));
  }

  /** A partition in the latest metadata image. */
  private record Partition(String topic, int number, ReplicaSetImage set) {

    static Partition of(MetadataImage image, TopicImage topic, PartitionImage partition) {
      return new Partition(topic.name(), partition.partition(), image.replicaSetOf(partition));
    }

    /** Returns the partition in the request path. */
    static Partition of(PartitionsV3 partitions, Exchange exchange) {
      int number = exchange.pathInt("partition_id");
      return all(partitions.node.metadata().image(), exchange).stream()
          .filter(each -> each.number == number)
          .findFirst()
          .orElseThrow(Partition::unknown);
    }

    /** Returns all partitions of the topic in the request path. */
    static List<Partition> all(MetadataImage image, Exchange exchange) {
      String name = exchange.path("topic_name");
      exchange.client().require(AclOperation.DESCRIBE, ResourceType.TOPIC, name);
      TopicImage topic = image.topic(name);
      if (topic == null) {
        throw unknown();
      }
      return topic.partitions().stream().map(each -> of(image, topic, each)).toList();
    }

    private static HttpFailure unknown() {
      return HttpFailure.of(
          Errors.UNKNOWN_TOPIC_OR_PARTITION, "This server does not host this topic-partition.");
    }

    String path() {
      return "/topics/" + topic + "/partitions/" + number;
    }

    /** Creates a resource that belongs to this partition. */
    ObjectNode resource(ResourcesV3 resources, String kind, String path, String name) {
      return resources
          .resource(kind, path() + path, "topic=" + topic + "/partition=" + number + name)
          .put("topic_name", topic)
          .put("partition_id", number);
    }
  }

  private ResourcesV3 in(Exchange exchange) {
    return ResourcesV3.inCluster(exchange, node.clusterId());
  }

  private HttpResponse partitions(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    String topic = exchange.path("topic_name");
    return resources.list(
        "KafkaPartitionList",
        "/topics/" + topic + "/partitions",
        Partition.all(node.metadata().image(), exchange).stream()
            .map(each -> partition(resources, each))
            .toList());
  }

  private static ObjectNode partition(ResourcesV3 resources, Partition partition) {
    ObjectNode response = partition.resource(resources, "KafkaPartition", "", "");
    int leader = partition.set().leader();
    if (leader == ReplicaSetImage.NO_LEADER) {
      response.putNull("leader");
    } else {
      resources.related(response, "leader", partition.path() + "/replicas/" + leader);
    }
    resources.related(response, "replicas", partition.path() + "/replicas");
    resources.related(response, "reassignment", partition.path() + "/reassignment");
    return response;
  }

  private CompletionStage<HttpResponse> offsets(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    Partition partition = Partition.of(this, exchange);
    TopicPartition requested = new TopicPartition(partition.topic(), partition.number());
    return new PartitionOffsets(exchange.apis())
        .ends(requested)
        .thenApply(ends ->
            Responses.json(
                200,
                partition
                    .resource(resources, "KafkaPartitionWithOffsets", "/offset", "/offset")
                    .put("earliest_offset", ends.first())
                    .put("latest_offset", ends.end())));
  }

  private HttpResponse replicas(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    Partition partition = Partition.of(this, exchange);
    return resources.list(
        "KafkaReplicaList",
        partition.path() + "/replicas",
        partition.set().replicas().stream()
            .map(broker -> replica(resources, partition, broker))
            .toList());
  }

  private HttpResponse replica(Exchange exchange) {
    Partition partition = Partition.of(this, exchange);
    int broker = exchange.pathInt("broker_id");
    if (!partition.set().replicas().contains(broker)) {
      throw new HttpFailure(404, 404, "broker " + broker + " has no replica of this partition");
    }
    return Responses.json(200, replica(in(exchange), partition, broker));
  }

  private HttpResponse replicasOfBroker(Exchange exchange) {
    ResourcesV3 resources = in(exchange);
    MetadataImage image = node.metadata().image();
    int broker = exchange.pathInt("broker_id");
    if (!image.nodes().containsKey(broker)) {
      throw new HttpFailure(404, 404, "there is no broker " + broker);
    }
    List<ObjectNode> all = new ArrayList<>();
    image.topicsByName().values().stream()
        .filter(topic ->
            exchange.client().allows(AclOperation.DESCRIBE, ResourceType.TOPIC, topic.name()))
        .sorted(Comparator.comparing(TopicImage::name))
        .flatMap(topic -> topic.partitions().stream().map(each -> Partition.of(image, topic, each)))
        .filter(partition -> partition.set().replicas().contains(broker))
        .forEach(partition -> all.add(replica(resources, partition, broker)));
    return resources.list("KafkaReplicaList", "/brokers/" + broker + "/partition-replicas", all);
  }

  private static ObjectNode replica(ResourcesV3 resources, Partition partition, int broker) {
    ObjectNode response =
        partition
            .resource(resources, "KafkaReplica", "/replicas/" + broker, "/replica=" + broker)
            .put("broker_id", broker)
            .put("is_leader", partition.set().leader() == broker)
            .put("is_in_sync", partition.set().isr().contains(broker));
    resources.related(response, "broker", "/brokers/" + broker);
    return response;
  }
}
