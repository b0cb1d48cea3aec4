package io.milena.group;

import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.metadata.image.MetadataImage;
import java.util.function.Supplier;

/**
 * Everything outside a group that its state machine reads.
 *
 * @param config the coordinator's settings, which are fixed while the node runs
 * @param metadata supplies the latest cluster metadata without blocking
 * @param groupConfigs supplies the current configuration of each group without blocking
 */
public record GroupEnvironment(
    GroupConfig config, Supplier<MetadataImage> metadata, GroupConfigLookup groupConfigs) {}
