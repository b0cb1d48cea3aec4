package io.milena.pipeline;

import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** Workers that share their pipelines, and the topics in which they keep what they know. */
public record WorkerGroup(String name) {

  /** The name unless another is given. */
  public static final String DEFAULT = "connect";

  /** Where each worker says how its pipelines are. Who may read it sees that. */
  public TopicPartition reports() {
    return new TopicPartition(name + "-reports", 0);
  }

  /** Where workers are asked, and answer. Who may write to it acts with the workers' rights. */
  public TopicPartition requests() {
    return new TopicPartition(name + "-requests", 0);
  }

  /**
   * A pipeline's name in the cluster and in other systems, where other groups may have its
   * namesakes.
   */
  String qualified(String pipeline) {
    return name.equals(DEFAULT) ? pipeline : name + "." + pipeline;
  }

  /** What to tell who finds none of them. */
  public String absence() {
    return "no worker of group '%s' runs: 'bin/milena connect start --daemon' starts one"
        .formatted(name);
  }

  /** Connect's own topics, by the settings that name them. */
  public Map<String, String> storage() {
    return Map.of(
        "config.storage.topic",
        name + "-configs",
        "offset.storage.topic",
        name + "-offsets",
        "status.storage.topic",
        name + "-status");
  }
}
