package io.milena.metadata.config.group;

import java.util.Map;

/**
 * The configuration of one group ID on this node. The part that applies depends on the type of the
 * group.
 */
public record EffectiveGroupConfig(
    ConsumerGroupConfig consumer, ShareGroupConfig share, StreamsGroupConfig streams) {

  /** The configuration if nothing is set for the group or the node. */
  public static final EffectiveGroupConfig DEFAULT = of(Map.of());

  /** Returns the configuration for valid overrides, on a node with the default settings. */
  public static EffectiveGroupConfig of(Map<String, String> overrides) {
    return of(overrides, Map.of());
  }

  /**
   * Returns the configuration for valid overrides.
   *
   * @param nodeSettings the settings that are set explicitly for the node
   */
  public static EffectiveGroupConfig of(
      Map<String, String> overrides, Map<String, String> nodeSettings) {
    GroupConfigValues values = new GroupConfigValues(overrides, nodeSettings);
    return new EffectiveGroupConfig(values.consumer(), values.share(), values.streams());
  }
}
