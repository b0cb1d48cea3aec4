package io.milena.link.client;

import io.milena.link.NotReadyException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** The brokers, topics and leaders of the source at one time. This class is immutable. */
public final class SourceLayout {

  private final MetadataResponseData response;
  private final Map<Integer, Node> brokers = new TreeMap<>();
  private final Map<TopicPartition, MetadataResponsePartition> partitions = new HashMap<>();

  /** The leader of a partition, with its leader epoch. */
  public record Leader(Node broker, int epoch) {}

  SourceLayout(MetadataResponseData response) {
    this.response = response;
    response
        .brokers()
        .forEach(
            each -> brokers.put(each.nodeId(), new Node(each.nodeId(), each.host(), each.port())));
    for (MetadataResponseTopic topic : response.topics()) {
      topic
          .partitions()
          .forEach(each ->
              partitions.put(new TopicPartition(topic.name(), each.partitionIndex()), each));
    }
  }

  public String clusterId() {
    return String.valueOf(response.clusterId());
  }

  public Collection<Node> brokers() {
    return brokers.values();
  }

  /** Returns the sorted names of the topics that exist, except for internal ones. */
  public List<String> topics() {
    return response.topics().stream()
        .filter(topic -> !topic.isInternal() && !topic.partitions().isEmpty())
        .map(MetadataResponseTopic::name)
        .sorted()
        .toList();
  }

  /** Returns a topic, or throws its error. */
  public MetadataResponseTopic topic(String name) {
    MetadataResponseTopic topic = response.topics().find(name);
    if (topic == null || topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
      throw new NotReadyException("the topic " + name + " does not exist in the source");
    }
    Brokers.check(topic.errorCode(), "describe the topic " + name + " in the source");
    return topic;
  }

  /** Returns the leader of a partition, or throws a {@link NotReadyException}. */
  public Leader leader(TopicPartition partition) {
    MetadataResponsePartition found = partitions.get(partition);
    if (found == null) {
      throw new NotReadyException(partition + " does not exist in the source");
    }
    Node broker = brokers.get(found.leaderId());
    if (broker == null) {
      throw new NotReadyException(partition + " has no leader in the source");
    }
    return new Leader(broker, found.leaderEpoch());
  }

  /** Throws a {@link NotReadyException} if any partition has no leader. */
  public void requireLeaders() {
    partitions.keySet().forEach(this::leader);
  }

  /** Groups partitions by the ID of their leader. */
  public Map<Integer, List<TopicPartition>> byLeader(Collection<TopicPartition> some) {
    return some.stream()
        .collect(Collectors.groupingBy(partition -> leader(partition).broker().id()));
  }
}
