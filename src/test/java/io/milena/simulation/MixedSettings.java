package io.milena.simulation;

import static org.apache.kafka.common.config.TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.image.MetadataReplay;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Adds an idle topic on the same nodes as the checked topic, and changes settings during the
 * faults, so that replica sets split and merge. The effective settings of the checked topic never
 * change, and neither may its guarantees.
 */
final class MixedSettings {

  private static final String NEIGHBOR = "neighbor";

  private final ClusterSimulation cluster;

  private MixedSettings(ClusterSimulation cluster) {
    this.cluster = cluster;
  }

  static void start(ClusterSimulation cluster, List<Integer> replicas) {
    Map<String, String> configs =
        cluster.time.random.nextBoolean() ? Map.of() : Map.of(MIN_IN_SYNC_REPLICAS_CONFIG, "1");
    var topic = new MetadataCommand.NewTopic(NEIGHBOR, -1, -1, Map.of(0, replicas), configs, false);
    cluster.quorum.decide(new MetadataCommand.CreateTopics(List.of(topic), false));
    cluster.time.every(1_000, new MixedSettings(cluster)::step);
  }

  private void step() {
    Timeline time = cluster.time;
    if (time.chance(150)) {
      setOrDelete(NEIGHBOR, MIN_IN_SYNC_REPLICAS_CONFIG, time.anyOf(List.of("1", "2", "3")));
    }
    if (time.chance(50)) {
      setOrDelete(
          NEIGHBOR, ConfigDefinitions.DURABILITY, time.anyOf(List.of("fsync", "replicated")));
    }
    if (time.chance(150)) {
      setOrDelete(
          RunSettings.TOPIC,
          MIN_IN_SYNC_REPLICAS_CONFIG,
          Integer.toString(cluster.settings.minInSyncReplicas()));
    }
  }

  private void setOrDelete(String topic, String name, String value) {
    ConfigChange change =
        cluster.time.random.nextBoolean()
            ? new ConfigChange(name, ConfigChange.Operation.SET, Optional.of(value))
            : new ConfigChange(name, ConfigChange.Operation.DELETE, Optional.empty());
    var changes =
        new MetadataCommand.ConfigChanges(
            MetadataReplay.topicResource(topic), List.of(change), false);
    cluster.quorum.decide(new MetadataCommand.AlterConfigs(List.of(changes), false));
  }
}
