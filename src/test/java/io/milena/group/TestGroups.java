package io.milena.group;

import io.milena.group.actor.GroupCoordinator;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.image.MetadataImage;
import java.util.concurrent.CompletableFuture;

/** Creates groups for tests that need no cluster. */
public final class TestGroups {

  private TestGroups() {}

  /** Returns a coordinator type with no topics and the default group configuration. */
  public static GroupKind kind(GroupConfig config) {
    return new GroupKind(
        new GroupEnvironment(
            config,
            () -> MetadataImage.EMPTY,
            _ -> EffectiveGroupConfig.DEFAULT,
            _ -> new CompletableFuture<>()),
        GroupCoordinator.TYPES);
  }
}
