package io.milena.broker.group;

import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.metadata.image.MetadataImage;
import io.milena.node.Features;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Creates groups for tests that need no cluster. */
public final class TestGroups {

  private TestGroups() {}

  /** Returns a coordinator type with no topics and the default group configuration. */
  public static GroupKind kind(GroupConfig config) {
    return kind(config, () -> MetadataImage.EMPTY, _ -> EffectiveGroupConfig.DEFAULT);
  }

  /** Returns a coordinator type whose topics and group configuration the test controls. */
  public static GroupKind kind(
      GroupConfig config, Supplier<MetadataImage> metadata, GroupConfigLookup groupConfigs) {
    return new GroupKind(
        new GroupEnvironment(
            config,
            metadata,
            groupConfigs,
            _ -> new CompletableFuture<>(),
            (_, _) -> {},
            (_, _) -> false),
        Features.groupTypes(Features.ALL));
  }
}
