package io.milena.metadata.image;

import io.milena.common.UnreadableBytesException;

/** Thrown if metadata has a format level that this release cannot read. */
public final class UnsupportedFormatException extends UnreadableBytesException {

  private static final long serialVersionUID = 1;

  UnsupportedFormatException(int level) {
    super(
        level < MetadataRecordCodec.OLDEST
            ? "the metadata has %s %d, but this release requires at least %d: start the cluster with the release that wrote it, and copy its topics to a new cluster with a cluster link. See docs/operations/upgrade.md"
                .formatted(ClusterFeatures.FORMATS, level, MetadataRecordCodec.OLDEST)
            : "this release is too old for the cluster, which uses %s %d (this release supports up to %d): start the node with the release that raised the level, or a later one. The level cannot be lowered"
                .formatted(ClusterFeatures.FORMATS, level, MetadataRecordCodec.NEWEST));
  }
}
