package io.milena.connect.pipeline;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/** A group of workers that share pipelines, and the topics in which they store their state. */
public record WorkerGroup(String name) {

  /** The default group name. */
  public static final String DEFAULT = "connect";

  /** The prefix of the key of a connector's status, which is null once the connector is removed. */
  public static final String CONNECTOR_STATUS = "status-connector-";

  private static final Set<String> TOPIC_SUFFIXES =
      Set.of("-configs", "-offsets", "-status", "-reports", "-requests");

  /** Returns the group that would use a topic of this name for its state. */
  public static Optional<WorkerGroup> ofTopic(String topic) {
    int hyphen = topic.lastIndexOf('-');
    return hyphen > 0 && TOPIC_SUFFIXES.contains(topic.substring(hyphen))
        ? Optional.of(new WorkerGroup(topic.substring(0, hyphen)))
        : Optional.empty();
  }

  /**
   * Returns the partition to which workers write status reports. Read access to it reveals the
   * status of all pipelines.
   */
  public TopicPartition reports() {
    return new TopicPartition(name + "-reports", 0);
  }

  /**
   * Returns the partition for requests to workers and their responses. A principal that can write
   * to it can act with the workers' permissions.
   */
  public TopicPartition requests() {
    return new TopicPartition(name + "-requests", 0);
  }

  /**
   * Returns the name that a pipeline uses in the cluster and in external systems, where other
   * groups may have pipelines of the same name.
   */
  String qualified(String pipeline) {
    return name.equals(DEFAULT) ? pipeline : name + "." + pipeline;
  }

  /** Returns the error message for a group with no running worker. */
  public String noWorkerMessage() {
    return "no worker of group '%s' is running: start one with 'bin/milena connect start --daemon'"
        .formatted(name);
  }

  /** Returns Connect's internal topics, keyed by the settings that name them. */
  public Map<String, String> storage() {
    return Map.of(
        "config.storage.topic",
        name + "-configs",
        "offset.storage.topic",
        name + "-offsets",
        "status.storage.topic",
        statusTopic());
  }

  /** Returns the topic in which Connect stores the status of connectors and tasks. */
  public String statusTopic() {
    return name + "-status";
  }
}
