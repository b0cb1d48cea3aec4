package io.milena.metadata.image;

import io.milena.common.UnreadableBytesException;

/** Thrown if metadata has a format level that only a later release can read. */
public final class UnsupportedFormatException extends UnreadableBytesException {

  private static final long serialVersionUID = 1;

  UnsupportedFormatException(int level) {
    super(
        "this release is too old for the cluster, which uses %s %d (this release supports up to %d): start the node with the release that raised the level, or a later one. The level cannot be lowered"
            .formatted(ClusterFeatures.FORMATS, level, MetadataRecordCodec.NEWEST));
  }
}
