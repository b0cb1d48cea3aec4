package io.milena.metadata.config.group;

import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/**
 * Looks up group configurations in the current metadata. It parses them again only after a
 * configuration in the cluster has changed. Groups without overrides share one instance, so the
 * cache is no larger than the metadata. This class is thread-safe.
 */
public final class GroupConfigCache implements GroupConfigLookup {

  private final Supplier<MetadataImage> images;
  private final Map<String, String> staticNodeConfig;
  private volatile @Nullable Generation current;

  /** The views that were derived from one version of the cluster's configurations. */
  private record Generation(
      Map<ConfigResource, ?> source,
      Map<String, String> nodeSettings,
      EffectiveGroupConfig withoutOverrides,
      Map<String, EffectiveGroupConfig> byGroup) {}

  /**
   * Creates a cache.
   *
   * @param images supplies the node's current metadata
   * @param staticNodeConfig the settings from the node's configuration file and command line
   */
  public GroupConfigCache(Supplier<MetadataImage> images, Map<String, String> staticNodeConfig) {
    this.images = images;
    this.staticNodeConfig = staticNodeConfig;
  }

  @Override
  public EffectiveGroupConfig of(String groupId) {
    MetadataImage image = images.get();
    Generation generation = generationOf(image);
    Map<String, String> overrides =
        image.overrides(new ConfigResource(ConfigResource.Type.GROUP, groupId));
    if (overrides.isEmpty()) {
      return generation.withoutOverrides();
    }
    return generation
        .byGroup()
        .computeIfAbsent(
            groupId, _ -> EffectiveGroupConfig.of(overrides, generation.nodeSettings()));
  }

  @SuppressWarnings("ReferenceEquality") // images share their unchanged parts
  private Generation generationOf(MetadataImage image) {
    Generation generation = current;
    if (generation == null || generation.source() != image.configs()) {
      Map<String, String> nodeSettings =
          EffectiveConfigs.explicitNodeConfig(image, staticNodeConfig);
      generation =
          new Generation(
              image.configs(),
              nodeSettings,
              EffectiveGroupConfig.of(Map.of(), nodeSettings),
              new ConcurrentHashMap<>());
      current = generation;
    }
    return generation;
  }
}
