package io.milena.metadata.config;

import static org.apache.kafka.common.config.TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG;
import static org.apache.kafka.common.config.TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The topic settings that affect the ISR or the elections of a replica set. Partitions share a set
 * only if their topics override these settings alike, so a changed default applies to all
 * partitions of a set or to none.
 */
public final class ReplicaSetConfigs {

  /** The fewest replicas with which two have each record while any one of them is down. */
  public static final int SAFE_REPLICAS = 3;

  private ReplicaSetConfigs() {}

  /**
   * Selects the {@linkplain ReplicaSetImage#configs() configs of a set} from the valid overrides of
   * a topic. Values with the same effect on a set become equal, which bounds the number of sets.
   *
   * @param replicas the number of replicas of the set
   */
  public static Map<String, String> select(Map<String, String> overrides, int replicas) {
    Map<String, String> selected = new HashMap<>();
    overrides.forEach((name, text) -> {
      String value = text.trim();
      String canonical =
          switch (name) {
            case MIN_IN_SYNC_REPLICAS_CONFIG ->
                replicas == 1
                    ? null
                    : Integer.toString(Math.min(Integer.parseInt(value), replicas));
            case ReplicaSetImage.INTERIM_MIN_ISR -> replicas < SAFE_REPLICAS ? value : null;
            case ConfigDefinitions.DURABILITY -> value;
            case FLUSH_MESSAGES_INTERVAL_CONFIG ->
                Long.toString(Long.parseLong(value) == 1 ? 1 : Long.MAX_VALUE);
            // A throttled partition delays the return of a follower to the ISR. Lists of replicas
            // are meant for reassignments, whose partitions have their own sets.
            case "leader.replication.throttled.replicas",
                "follower.replication.throttled.replicas" ->
                value.equals("*") ? value : null;
            default -> null;
          };
      if (canonical != null) {
        selected.put(name, canonical);
      }
    });
    return Map.copyOf(selected);
  }

  /**
   * Returns the {@code min.insync.replicas} of each non-empty set, by set ID.
   *
   * @param nodeConfig the static configuration of the calling node, keyed by Kafka's names
   */
  public static Map<Integer, Integer> minIsrBySet(
      MetadataImage image, Map<String, String> nodeConfig) {
    String inherited =
        EffectiveConfigs.effectiveNodeValue(image, nodeConfig, MIN_IN_SYNC_REPLICAS_CONFIG);
    Map<Integer, Integer> bySet = new HashMap<>();
    for (ReplicaSetImage set : image.replicaSets().values()) {
      if (!image.isEmpty(set)) {
        bySet.put(set.id(), minIsr(set, inherited));
      }
    }
    return bySet;
  }

  /** Returns the {@code min.insync.replicas} of one set, as the metadata has it. */
  public static int minIsr(MetadataImage image, ReplicaSetImage set) {
    return minIsr(
        set, EffectiveConfigs.effectiveNodeValue(image, Map.of(), MIN_IN_SYNC_REPLICAS_CONFIG));
  }

  private static int minIsr(ReplicaSetImage set, @Nullable String inherited) {
    String value = set.configs().getOrDefault(MIN_IN_SYNC_REPLICAS_CONFIG, inherited);
    int configured = value == null ? 1 : Integer.parseInt(value.trim());
    return set.configs().containsKey(ReplicaSetImage.INTERIM_MIN_ISR)
        ? set.minInSyncReplicas(configured)
        : configured;
  }
}
